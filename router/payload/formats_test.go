package payload

import (
	"errors"
	"fmt"
	"runtime"
	"strings"
	"testing"
)

const multipartForm = "\nContent-Type: multipart/form-data; boundary=x"

// formParts returns a multipart body. Each part begins with the parameters of its Content-Disposition.
func formParts(parts ...string) string {
	return "--x\r\nContent-Disposition: form-data; " + strings.Join(parts, "\r\n--x\r\nContent-Disposition: form-data; ") + "\r\n--x--\r\n"
}

func TestNothingIsDroppedOrAltered(t *testing.T) {
	for _, test := range []struct{ about, head, body, want string }{
		{"equal values", "", `{"attachments":[{"fields":[{"title":"Passed","value":"12"},{"title":"Failed","value":12}]}]}`, "Passed: 12\nFailed: 12"},
		{"values that equal the text", "", `{"content":"DOWN","embeds":[{"fields":[{"name":"db1","value":"DOWN"},{"name":"db2","value":"DOWN"}]}]}`, "DOWN\ndb1: DOWN\ndb2: DOWN"},
		{"a row that equals the text", "", `{"text":"full","attachments":[{"title":"db1","text":"full"},{"title":"db2","text":"fine"}]}`, "full\n*db1*\nfull\n*db2*\nfine"},
		{"only signs differ", "", `{"text":"✅ backup","attachments":[{"text":"✅ backup"},{"text":"❌ backup"}]}`, "✅ backup\n❌ backup"},
		{"repeated lines", "", `{"text":"retry\nretry","blocks":[{"type":"header","text":{"type":"plain_text","text":"retry"}}]}`, "retry\nretry"},
		{"a field without a value", "", `{"embeds":[{"fields":[{"name":"db1 is down","value":""}]}]}`, "db1 is down"},

		{"unknown fields", "", `{"title":"Backup","status":"FAILED","ok":false,"username":"bob","topic":"db","hosts":["a",{"name":"b","free":0}],"token":"t"}`,
			"*Backup*\nstatus: FAILED\nok: false\nusername: bob\ntopic: db\nhosts:\n  a\n  -\n    name: b\n    free: 0\ntoken: …"},
		{"several texts", "", `{"message":21.5,"body":"rising","msg":{"unit":"°C"}}`, "21.5\nrising\nmsg:\n  unit: °C"},
		{"escapes in unknown JSON", "", `{"who":"J\u00fcrgen","said":"\"no\""}`, "who: Jürgen\nsaid: \"no\""},
		{"Slack's attachment", "", `{"attachments":[{"color":"danger","footer":"CI","ts":1766393000,"author_name":"ada","author_link":"http://a","author_icon":"http://i","image_url":"http://p","actions":[{"type":"button","name":"n","text":"Log","value":"v","url":"http://l"}]}]}`,
			"ada (http://a)\nhttp://p\nLog (http://l)\nCI · 22 Dec 08:43 UTC"},
		{"Slack's blocks", "", `{"blocks":[{"type":"section","block_id":"b","fields":[{"type":"mrkdwn","text":"*Branch:*\nmain"}],"accessory":{"type":"image","image_url":"http://p","alt_text":"graph"}},{"type":"divider"},{"type":"table","rows":[[{"type":"raw_text","text":"a"},{"type":"raw_text","text":"1"}]]},{"type":"task_card","status":"error"}]}`,
			"Branch: main\nhttp://p\ngraph\na | 1\nstatus: error"},
		{"Discord's embed", "", `{"embeds":[{"footer":{"text":"CI","icon_url":"http://i"},"author":{"name":"Build 18","url":"http://b"},"title":"Cart","image":{"url":"http://p"},"color":1}],"components":[{"type":1,"components":[{"type":2,"style":5,"label":"Log","url":"http://l"}]}]}`,
			"Build 18 (http://b)\n*Cart*\nCI\nhttp://p\nLog (http://l)"},
		{"ntfy's links", "/", `{"topic":"S","message":"m","click":"http://c","attach":"http://f","filename":"f.jpg","actions":[{"action":"view","label":"A","url":"http://a"},{"action":"http","label":"B","url":"http://b","headers":{"Authorization":"x"}}]}`,
			"m\nhttp://c\nf.jpg (http://f)\nA (http://a)\nB (http://b)"},
		{"ntfy's headers with JSON", "/S\nTitle: Cellar\nAttach: http://f\nActions: view, \"A, B\", http://a?x=1, clear=true; action=http, label=C, url=http://c, headers.Authorization=x", `{"text":"21"}`,
			"*Cellar*\n21\nhttp://f\nA, B (http://a?x=1)\nC (http://c)"},
		{"Gotify's links", "/message", `{"message":"m","priority":8,"extras":{"client::display":{"contentType":"text/markdown"},"client::notification":{"click":{"url":"http://c"},"bigImageUrl":"http://p"}}}`, "m\nhttp://c\nhttp://p"},
		{"Forgejo Actions, failure", "/\nX-Forgejo-Event: action_run_failure", `{"action":"failure","prior_status":"running","run":{"title":"Fix","workflow_id":"ci.yml","status":"failure","prettyref":"main","html_url":"http://f/1","trigger_user":{"login":"ada","email":"a@b"},"event_payload":"{}","repository":{"full_name":"o/app"}}}`, "*o/app* ❌ ci.yml failed on main http://f/1"},
		{"Forgejo Actions, cancelled", "/\nX-Forgejo-Event: action_run_failure", `{"action":"failure","run":{"workflow_id":"ci.yml","status":"cancelled","repository":{"full_name":"o/app"}}}`, "*o/app* ci.yml was cancelled"},
		{"Forgejo Actions, recovery without headers", "", `{"action":"recover","prior_status":"running","run":{"workflow_id":"ci.yml","status":"success","repository":{"full_name":"o/app"}}}`, "*o/app* ✅ ci.yml recovered"},

		{"a fence", "", `{"text":"**a**\n` + "```" + `\n**b** :fire: &lt; <@x> \n\n\n\nc\n` + "```" + `\n:fire:"}`, "*a*\n```\n**b** :fire: &lt; <@x> \n\n\n\nc\n```\n🔥"},
		{"a fence within a line", "", `{"text":"see ` + "```a\\n**b**```" + `"}`, "see ```a\n**b**```"},
		{"code in bold and in a link", "", "{\"content\":\"**use `**a**`** [`[b](http://b)`](http://c)\"}", "*use `**a**`* `[b](http://b)` (http://c)"},
		{"code in a field", "", `{"embeds":[{"fields":[{"name":"Trace","value":"` + "```\\n**a**\\n```" + `"}]}]}`, "Trace:\n```\n**a**\n```"},
		{"code in rich text", "", `{"blocks":[{"type":"rich_text","elements":[{"type":"rich_text_preformatted","elements":[{"type":"text","text":"**a**"}]}]}]}`, "```\n**a**\n```"},
		{"code in a comment", "/\nX-GitHub-Event: issue_comment", `{"action":"created","comment":{"body":"` + "```\\n**a**\\n```" + `"},"repository":{"full_name":"o/a"}}`, "*o/a* commented on\n> ```\n> **a**\n> ```"},
		{"unmarked code", "", `{"message":"x**2+y**2 src/**/a/** f[i](http://a) <!--c--> &amp;"}`, "x**2+y**2 src/**/a/** f[i](http://a) <!--c--> &amp;"},
		{"inline code across lines", "", "{\"content\":\"`a\\n**b**` **c**\"}", "`a\n**b**` *c*"},
		{"carriage returns", "", `{"title":"T","message":"a\rb","state":"10%\rdone\n"}`, "*T*\na\nb\nstate:\ndone"},

		{"an unencoded payload", "/" + form, `payload={"text": "100% C++ &title=x"}`, "100% C++ &title=x"},
		{"credentials without a text", "", `{"event":"order","token":"t","db":[{"Client_Secret":"s","private-key":{"pem":"k"}}]}`,
			"event: order\ntoken: …\ndb:\n  -\n    Client_Secret: …\n    private-key: …"},
		{"credentials in an array", "", `[{"id":1,"password":"p"}]`, "id: 1\npassword: …"},
		{"credentials in a form without a text", "/" + form, "event=order&api_key=k", "event=order&api_key=…"},
		{"credentials in a nested form field", "/" + form, "first+name=ada&user%5Bpassword%5D=p&submit", "first+name=ada&user%5Bpassword%5D=…&submit"},
		{"a sentence that begins like a credential", "/" + form, "secret=rotated on db1 & db2", "secret=rotated on db1 & db2"},
		{"a word after a credential's name", "/" + form, "password=reset", "password=reset"},
		{"credentials in an unencoded form", "/" + form, "status=deploy failed&token=t&call +4930123", "status=deploy failed&token=…&call +4930123"},
		{"a URL with a token", "/" + form, "https://ci/?id=7&token=t", "https://ci/?id=7&token=t"},
		{"a payload among fields", "/" + form, `token=t&payload={"text":"a&b=c"}&host=db1`, "a&b=c\nhost: db1"},
		{"a payload without a type", "", "payload={\"text\":\"a\nb\"}", "a\nb"},
		{"an unencoded form", "/" + form, "title=Q&A&message=50% done & rising&host=db%201", "*Q&A*\n50% done & rising\nhost: db 1"},
		{"a URL in a form", "/" + form, "message=see https://ci/?id=7&title=x", "see https://ci/?id=7&title=x"},
		{"a URL", "/" + form, "https://ci/?id=7&title=a%20b", "https://ci/?id=7&title=a%20b"},
		{"text with a field name", "/" + form, "try a&text=b", "try a&text=b"},
		{"log lines", "/" + form, "msg=done level=info", "msg=done level=info"},
		{"text that begins like a payload", "/" + form, "data=5 rows copied", "data=5 rows copied"},
		{"a form in Latin-1", "/" + form + "; charset=iso-8859-1", "text=Gr%FC%DFe", "Grüße"},
		{"a text file", "/" + multipartForm, formParts("name=f; filename=a.log\r\nContent-Type: text/plain; charset=latin1\r\n\r\n**\xfc**\n"), "a.log:\n```\n**ü**\n```"},
		{"a file in UTF-16", "/" + multipartForm, formParts("name=f; filename=a\r\n\r\n\xff\xfeo\x00k\x00"), "a:\n```\nok\n```"},
		{"a payload with a picture", "/" + multipartForm, formParts("name=payload_json\r\n\r\n{\"content\":\"down\"}", "name=f; filename=a.png\r\n\r\n\x89PNG\x00"), "down\na.png (not stored: px accepts only text)"},
		{"unknown multipart fields", "/" + multipartForm, formParts("name=status\r\n\r\nFAILED"), "status: FAILED"},
	} {
		t.Run(test.about, func(t *testing.T) {
			if test.head == "" {
				test.head = "/hook/S"
			}
			if n := read(t, post(test.head), []byte(test.body)); n.Text != test.want {
				t.Errorf("got\n%s\nwant\n%s", n.Text, test.want)
			}
		})
	}
}

func TestRejectedBodies(t *testing.T) {
	row := `[` + strings.Repeat("0,", 999) + `0],`
	for _, test := range []struct {
		about, head, body, want string
		tooLarge                bool
	}{
		{"many alerts", "/", `{"groupKey":"k","alerts":[` + strings.Repeat("{},", 340_000) + `{}]}`, "more than 5000 items", true},
		{"many values", "/", `{"a":[` + strings.Repeat(row, 400) + `0]}`, "more than 100000 values", true},
		{"nested blocks", "/", `{"blocks":[` + strings.Repeat(`{"elements":[`, 2000) + strings.Repeat("]}", 2000) + `]}`, "more than 32 levels", true},
		{"many form fields", "/" + form, "text=a" + strings.Repeat("&a=b", 250_000), "more than 200 fields", true},
		{"many multipart fields", "/" + multipartForm, formParts(strings.Split(strings.Repeat("name=a\r\n\r\nb|", 300), "|")...), "more than 200 fields", true},
		{"an uploaded picture", "/" + multipartForm, formParts("name=f; filename=a.png\r\n\r\n\x89PNG\x00"), "does not store files", false},
		{"a truncated form", "/" + multipartForm, "--x\r\nContent-Disposition: form-data; name=text\r\n\r\nhalf", "cannot read the multipart form", false},
	} {
		t.Run(test.about, func(t *testing.T) {
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			_, err := Read(post(test.head), []byte(test.body))
			runtime.ReadMemStats(&after)
			if !strings.Contains(fmt.Sprint(err), test.want) || errors.Is(err, ErrTooLarge) != test.tooLarge {
				t.Errorf("got %v, want %q", err, test.want)
			}
			if mib := (after.TotalAlloc - before.TotalAlloc) >> 20; mib > 40 {
				t.Errorf("allocated %d MiB", mib)
			}
		})
	}
}
