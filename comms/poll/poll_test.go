package poll

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"positivity-exchange/comms"
)

const lunch = "📊 Poll: Lunch?\n1️⃣ Pizza\n2️⃣ Sushi"

func withAnswers(n int) string { return Poll{"?", slices.Repeat([]string{"a"}, n)}.String() }

func TestOnlyTheExactFormIsAPoll(t *testing.T) {
	for text, want := range map[string]int{
		lunch:                                 2,
		lunch + "\n":                          2,
		strings.ReplaceAll(lunch, colour, ""): 2,
		withAnswers(10):                       10,
		withAnswers(11):                       0,
		withAnswers(1):                        0,
		"📊 Top sellers\n1️⃣ Pizza\n2️⃣ Sushi": 0,
		"📊 Poll: Lunch?\n1. Pizza\n2. Sushi":  0,
		"📊 Poll: \n1️⃣ Pizza\n2️⃣ Sushi":      0,
		"> " + lunch:                          0,
		lunch + "\nThanks":                    0,
		lunch + "\n3️⃣ ":                      0,
		lunch + "\n4️⃣ Soup":                  0,
		lunch + strings.Repeat("i", maxBytes): 0,
	} {
		if p, ok := Parse(text); len(p.Answers) != want || ok != (want > 0) {
			t.Errorf("%q: got %q, %t, want %d answers", text, p, ok, want)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add(lunch)
	f.Add(withAnswers(10))
	f.Fuzz(func(t *testing.T, text string) {
		p, _ := Parse(text)
		if again, _ := Parse(p.String()); !reflect.DeepEqual(again, p) {
			t.Errorf("got %q, want %q", again, p)
		}
		for i := range p.Answers {
			if err := comms.CheckFact(comms.Reaction{Seq: 1, Emoji: Emoji(i)}.Fact()); err != nil {
				t.Error(err)
			}
		}
	})
}
