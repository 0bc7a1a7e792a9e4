package comms

import (
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestCheckFactValidatesEditsAndDeletions(t *testing.T) {
	for fact, code := range map[Fact]string{
		ChangeOf(7, "tea"):        "",
		ChangeOf(7, ""):           "",
		DeletionOf(1, 5, MaxSeq):  "",
		ChangeOf(0, "tea"):        CodeBadField,
		ChangeOf(MaxSeq+1, "tea"): CodeBadField,
		DeletionOf():              CodeBadField,
		DeletionOf(5, 5):          CodeBadField,
		DeletionOf(5, 4):          CodeBadField,
		{"m.1,2", "tea"}:          CodeBadField,
		{"m.x", ""}:               CodeBadField,
		{"m.+1", ""}:              CodeBadField,
		{"m.01", ""}:              CodeBadField,
		{"m.1,", ""}:              CodeBadField,
		ChangeOf(7, " "):          CodeBadContent,
		ChangeOf(7, "\x00"):       CodeBadContent,
		ChangeOf(7, "\xff"):       CodeNotUTF8,
		ChangeOf(7, strings.Repeat("x", MaxContent+1)): CodeTooLong,
	} {
		got := ""
		if err := CheckFact(fact); err != nil {
			got = AsError(err).Code
		}
		if got != code {
			t.Errorf("%.40q to %.40q: got %q, want %q", fact.Key, fact.Value, got, code)
		}
	}
}

func TestDeletionFactRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		want := rapid.SliceOfNDistinct(rapid.Uint64Range(1, MaxSeq), 1, MaxChanged, rapid.ID).Draw(t, "sequences")
		slices.Sort(want)
		if got, ok := DeletionOf(want...).Messages(); !ok || !slices.Equal(got, want) {
			t.Fatalf("got %v, %v", got, ok)
		}
	})
}

func FuzzFactMessages(f *testing.F) {
	f.Add("m.1,2")
	f.Fuzz(func(t *testing.T, key string) {
		if seqs, ok := (Fact{Key: key}).Messages(); ok && DeletionOf(seqs...).Key != key {
			t.Errorf("%q names %v", key, seqs)
		}
	})
}

func TestLiteralMessageTakesFastPathAndSurvivesEdits(t *testing.T) {
	line := AppendCommand(nil, SendMessage{Room: "go", ID: "x", Content: "*a*", Again: true, Seen: 3, Literal: true})
	if view, ok := ViewSend(line); !ok || !view.Literal {
		t.Errorf("ViewSend(%s) = %+v, %t", line, view, ok)
	}
	message := Record{Content: "*a*", Fields: Fields("").WithLiteral(true)}
	if edited := message.WithText("*b*").WithText("*c*"); edited.Fields != `"changed":"edited","literal":true` {
		t.Errorf("an edited message has the fields %s", edited.Fields)
	}
	if deleted := message.WithText(""); deleted.Fields.Literal() {
		t.Errorf("a deleted message has the fields %s", deleted.Fields)
	}
}
