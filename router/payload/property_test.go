package payload

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"positivity-exchange/resources/testkit/testlevel"
)

// generator builds JSON bodies and records what their sender expects to be displayed.
type generator struct {
	*rand.Rand
	want map[string]int // how often each text must appear
	next int
}

func (g *generator) pick(options ...string) string { return options[g.IntN(len(options))] }

// show records a text and returns it as JSON.
func (g *generator) show(text string) string {
	g.want[text]++
	return strings.ReplaceAll(strconv.Quote(text), "ü", `\u00fc`)
}

// A field generates a JSON value on demand.
type field = func() string

func (g *generator) word() string {
	g.next++
	return g.show(fmt.Sprintf(g.pick("w%d.", "-%d °C", "Grüße %d!", `say "%d"`, `C:\dir%d\`, "a < %d & b", "100%% of %d."), g.next))
}

func (g *generator) url() string {
	g.next++
	return g.show(fmt.Sprintf("https://example.com/%d?a=b&title=c_d", g.next))
}

// text generates prose, often with code that looks like markup.
func (g *generator) text() string {
	g.next++
	code := g.pick("x**2 + y**2", "f(**a, **b)", "**kwargs**", "[i](https://a.example)", "a :fire: b", "&lt;b&gt;", "<@U1> <https://a|b>", "<t:1766393000>")
	return g.show(fmt.Sprintf(g.pick("%d: `%s`", "%d:``%s``.", "```\n%d\n\n\n\n  %s  \n%[2]s\n```", "%d failed: ```%s\nend```", "```py\n%d %s\n```", "line %d\nline%.0s two"), g.next, code))
}

// cell generates a table value. Equal values are deliberately common.
func (g *generator) cell() string { return g.show(g.pick("DOWN", "twelve", "✅", "❌")) }

func literal(raw string) field { return func() string { return raw } }

// object generates the members in random order. Members whose name ends in "?" are optional.
func (g *generator) object(members ...member) field {
	return func() string {
		var chosen []string
		for _, i := range g.Perm(len(members)) {
			if name, optional := strings.CutSuffix(members[i].name, "?"); !optional || g.IntN(2) == 0 {
				chosen = append(chosen, fmt.Sprintf("%q:%s", name, members[i].value()))
			}
		}
		return "{" + strings.Join(chosen, ",") + "}"
	}
}

type member struct {
	name  string
	value field
}

// list generates one to three elements, each of a random kind.
func (g *generator) list(kinds ...field) field {
	return func() string {
		elements := make([]string, 1+g.IntN(3))
		for i := range elements {
			elements[i] = kinds[g.IntN(len(kinds))]()
		}
		return "[" + strings.Join(elements, ",") + "]"
	}
}

func (g *generator) typed(name string, members ...member) field {
	return g.object(append(members, member{"type", literal(`"` + name + `"`)})...)
}

func (g *generator) slack() field {
	plain, mrkdwn := g.typed("plain_text", member{"text", g.word}), g.typed("mrkdwn", member{"text", g.text})
	button := g.typed("button", member{"text", plain}, member{"url?", g.url}, member{"value?", literal(`"v"`)})
	image := g.typed("image", member{"image_url", g.url}, member{"alt_text", g.word}, member{"title?", plain})
	menu := g.typed("static_select", member{"placeholder", plain}, member{"options", g.list(g.object(member{"text", plain}, member{"value", literal(`"v"`)}))})
	inline := g.list(g.typed("text", member{"text", g.text}), g.typed("link", member{"url", g.url}, member{"text?", g.word}))
	section := g.typed("rich_text_section", member{"elements", inline})
	blocks := g.list(image, g.typed("divider"), g.typed("header", member{"text", plain}), g.typed("markdown", member{"text", g.text}),
		g.typed("section", member{"text?", mrkdwn}, member{"fields?", g.list(mrkdwn, g.typed("mrkdwn", member{"text", g.cell}))}, member{"accessory?", button}),
		g.typed("context", member{"elements", g.list(mrkdwn, image)}), g.typed("actions", member{"elements", g.list(button, menu)}),
		g.typed("video", member{"title", plain}, member{"title_url?", g.url}, member{"video_url", g.url}, member{"description?", plain}, member{"author_name?", g.word}),
		g.typed("table", member{"rows", g.list(g.list(g.typed("raw_text", member{"text", g.cell})))}),
		g.typed("rich_text", member{"elements", g.list(section, g.typed("rich_text_list", member{"elements", g.list(section)}), g.typed("rich_text_preformatted", member{"elements", inline}))}))
	attachment := g.object(member{"pretext?", g.text}, member{"author_name?", g.word}, member{"author_link?", g.url}, member{"title?", g.word},
		member{"title_link?", g.url}, member{"text?", g.text}, member{"image_url?", g.url}, member{"footer?", g.word}, member{"blocks?", blocks},
		member{"color?", literal(`"good"`)}, member{"fields?", g.list(g.object(member{"title?", g.word}, member{"value?", g.cell}))})
	return g.object(member{"text?", g.text}, member{"blocks?", blocks}, member{"attachments?", g.list(attachment)}, member{"extra?", g.unknown(2)})
}

func (g *generator) discord() field {
	media := g.object(member{"url", g.url})
	embed := g.object(member{"title?", g.word}, member{"url?", g.url}, member{"description?", g.text}, member{"image?", media}, member{"thumbnail?", media},
		member{"author?", g.object(member{"name", g.word}, member{"url?", g.url})}, member{"footer?", g.object(member{"text", g.word})},
		member{"fields?", g.list(g.object(member{"name", g.word}, member{"value", g.cell}), g.object(member{"name", g.word}, member{"value", g.text}))})
	button := g.object(member{"type", literal("2")}, member{"label", g.word}, member{"url?", g.url})
	row := g.object(member{"type", literal("17")}, member{"components", g.list(button, g.object(member{"type", literal("10")}, member{"content", g.text}))})
	poll := g.object(member{"question", g.object(member{"text", g.word})})
	return g.object(member{"content?", g.text}, member{"embeds?", g.list(embed)}, member{"components?", g.list(row)}, member{"thread_name?", g.word}, member{"poll?", poll})
}

func (g *generator) ntfy() field {
	action := g.object(member{"action", literal(`"view"`)}, member{"label", g.word}, member{"url", g.url})
	return g.object(member{"topic", literal(`"` + secret + `"`)}, member{"title?", g.word}, member{"message?", g.text}, member{"tags?", g.list(g.word)},
		member{"click?", g.url}, member{"attach?", g.url}, member{"filename?", g.word}, member{"actions?", g.list(action)}, member{"priority?", literal("5")})
}

func (g *generator) gotify() field {
	notification := g.object(member{"click?", g.object(member{"url", g.url})}, member{"bigImageUrl?", g.url})
	return g.object(member{"title?", g.word}, member{"message", g.text}, member{"extras?", g.object(member{"client::notification?", notification}, member{"app::x?", g.unknown(1)})})
}

// unknown generates JSON in no known format, which may reuse known field names with other types.
func (g *generator) unknown(depth int) field {
	return func() string {
		kinds := []field{g.word, g.url, g.text}
		if depth > 0 {
			kinds = append(kinds, g.unknown(depth-1), g.list(g.word, g.object(member{"host", g.word}, member{"state", g.cell})))
		}
		var members []member
		for name := range strings.FieldsSeq("title message text body status error url description priority data items fields actions") {
			if g.IntN(4) == 0 {
				members = append(members, member{name, kinds[g.IntN(len(kinds))]})
			}
		}
		return g.object(members...)()
	}
}

func TestEveryDisplayedValueAppears(t *testing.T) {
	testlevel.Sequential(t)
	for name, format := range map[string]func(*generator) field{
		"Slack": (*generator).slack, "Discord": (*generator).discord, "ntfy": (*generator).ntfy, "Gotify": (*generator).gotify,
		"unknown": func(g *generator) field { return g.unknown(3) },
	} {
		t.Run(name, func(t *testing.T) {
			for seed := range uint64(500) {
				g := &generator{Rand: rand.New(rand.NewPCG(seed, 0)), want: map[string]int{}}
				body := format(g)()
				got := read(t, post("/hook/S"), []byte(body)).Text
				for text, times := range g.want {
					if strings.Count(got, text) < times {
						t.Fatalf("seed %d: want %q %d times\nbody: %s\ntext:\n%s", seed, text, times, body, got)
					}
				}
			}
		})
	}
}
