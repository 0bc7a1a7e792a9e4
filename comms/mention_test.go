package comms

import (
	"strings"
	"testing"
)

func TestMentions(t *testing.T) {
	for _, c := range []struct {
		user string
		yes  []string
		no   []string
	}{
		{
			"ada",
			[]string{
				"ada", "Ada: look", "@ada", "hi,ada!", "(ada)", `"ada"`, "'ada'", "“ada”", "«ada»", "*ada*", "_ada_", "thanks ada.", "hm...ada?", "ada/bob: lunch?", "cc:ada", "> ada said so",
				"ada's turn", "ada’s turn", "ada'll do it", "Ada'ya sor", "l'ada", "le tour d’ada", "dell'ada", "ada #12: yes", "/me waves at ada",
				"_@ada look_", "_@ada_", "+@ada", "-@ada", "thanks...@ada", "ok.@ada", "@bob+@ada", "bob@example.org,@ada", "`ls`@ada",
				"@adaさん", "请@ada看一下main.go", "＠adaさん", "_@ada_さん", "@ada님", "привет@ada", "ל-@ada", "ขอบคุณนี้@adaครับ",
				"https://example.org/x、@ada", "见 /tmp/x，ada", "bob@example.org请@ada",
				"see https://example.org/x, ada", "ada https://example.org/ada/project", "`make` fails, ada", "main.go,ada: look", "a `ada` and ada", "```\nx\n```\nada?", "```x``` ada?", "```\nx\n``` ada?",
			},
			[]string{
				"", "adam", "canada", "ada-2", "ada_test", "test_ada", "x-ada", "ada2",
				"https://example.org/ada/project/issues", "http://ada/", "(https://example.org/ada)", "ssh://ada@example.org", "www.ada.org", "ada.example.org", "example.org/ada", "example.org/?user=ada", "mailto:ada@example.org",
				"ada@example.org", "bob@ada", "git@example.org:ada/x.git", "/home/ada/x", "~/ada", "see ./ada", "src/ada/main.go", "ada.go:12", "ada/project#12", "HOME=/home/ada",
				"@adaé", "@adamさん", "ada_@example.org", "bob+@ada.org", "用户@ada.org", "ada@例子.com", "https://example.org/请@ada", "`请@ada`",
				"`ada`", "`user := ada` fails", "```\nada: 1\n```", "```\nada", "```ada``` fails", "<https://example.org/ada>",
			},
		},
		{"t", []string{"t, really", "and t?", "t's turn"}, []string{"I don't know", "I don’t", "can't", "'t is", "t'inquiète pas", "t-shirt"}},
		{"s", []string{"s: look"}, []string{"it's", "ada's", "s'il vous plaît"}},
		{"don", []string{"don, look", "don's turn", "don'll"}, []string{"I don't know", "DON’T"}},
		{"o", []string{"ask o"}, []string{"five o'clock", "O’Brien"}},
		{"n", []string{"n?"}, []string{"rock'n'roll", "rock 'n' roll", "rock 'n roll"}},
		{"em", []string{"em: look"}, []string{"get 'em"}},
		{"all", []string{"all"}, []string{"y'all"}},
		{"hui", nil, []string{"aujourd'hui"}},
		{"status.example.org", []string{"https://status.example.org/now", "status.example.org is down"}, []string{"example.org"}},
		{"c++", []string{"C++ or Go"}, []string{"c"}},
		{"сон", []string{"сон: да", "СОН?"}, []string{"сонный"}},
	} {
		for want, texts := range map[bool][]string{true: c.yes, false: c.no} {
			for _, text := range texts {
				if Mentions(text, c.user) != want {
					t.Errorf("%q mentions %s: %v", text, c.user, !want)
				}
			}
		}
	}
}

func TestMentionsHere(t *testing.T) {
	for want, texts := range map[bool][]string{
		true: {
			"_@here_", "+@here", "-@here", "ok...@here", "请@here看", "> lunch?\n@here yes", "a > b @here", "ada #12: @here",
			">_< @here", "```\n> a```\n@here", "type ``` and ask @here", "＠here",
		},
		false: {
			"> @here", "a\n> b _@here_", ">@here", " >> @here", "ada #12: > @here", "me@here", "me_@here.org", "@hereford",
			"``a ` @here``", "ada #12: ```\n@here\n```", "> ＠here",
		},
	} {
		for _, text := range texts {
			if MentionsHere(text) != want {
				t.Errorf("%q: %v, want %v", text, !want, want)
			}
			if err := checkHere(SendMessage{Content: text, Here: want}); err != nil {
				t.Errorf("%q is rejected: %v", text, err)
			}
			for _, word := range []string{"channel", "Everyone"} {
				if text := strings.ReplaceAll(text, "here", word); MentionsEveryone(text) != want {
					t.Errorf("%q: %v, want %v", text, !want, want)
				}
			}
		}
	}
	if err := checkHere(SendMessage{Content: "> @here", Here: true}); err != nil {
		t.Errorf("the quoted @here of an older client is rejected: %v", err)
	}
}

func TestEditKeepsEveryoneWhileTheTextHasIt(t *testing.T) {
	before := Record{Content: "@channel lnch", Fields: Fields("").WithEveryone()}
	for text, want := range map[string]bool{"@channel lunch": true, "lunch": false, "": false} {
		if got := before.WithText(text).Fields.Everyone(); got != want {
			t.Errorf("edited to %q: got %v, want %v", text, got, want)
		}
	}
	if (Record{Content: "lunch"}).WithText("@channel lunch").Fields.Everyone() {
		t.Error("an edit has added the field")
	}
}
