package docs

import (
	"slices"
	"testing"
)

func TestHeadingsExcludeCodeAndText(t *testing.T) {
	page := "# Title\n#general is a room\n\n ```sh\n# a comment\n ```\n### `ping` and `pong`\n indented\n"
	want := []section{{"Title", "#general is a room\n\n ```sh\n# a comment\n ```\n"}, {"ping and pong", " indented\n"}}
	if got := sectionsOf(page); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestWordsInTheTextAreFound(t *testing.T) {
	for _, word := range []string{"offboard", "gdpr"} {
		if got := Search(word); !slices.ContainsFunc(got, func(h Heading) bool { return h.Topic == "operations" }) {
			t.Errorf("%s: got %v, want a section of the page operations", word, got)
		}
	}
}

func TestFormsOfAWordHaveOneStem(t *testing.T) {
	for _, forms := range []string{"upgrade Upgrading upgrades", "delete deleted deletion", "ban Bans", "setting settings"} {
		if got := slices.Compact(stems(wordsOf(forms))); len(got) != 1 {
			t.Errorf("%s: got the stems %q", forms, got)
		}
	}
}

func TestEveryHeadingIsFound(t *testing.T) {
	page, _ := Page("backup")
	for _, s := range sectionsOf(page) {
		if got := Search(s.heading); !slices.Contains(got, Heading{"backup", s.heading}) {
			t.Errorf("%s: got %v", s.heading, got)
		}
	}
	if got := Search("?"); got != nil {
		t.Errorf("a query without words: got %v", got)
	}
}
