package lineedit

import (
	"testing"

	"pgregory.net/rapid"
)

// The cursor stays within the text after any sequence of edits, and undo reverts edits one at a time.
func TestRandomEditsKeepCursorValid(t *testing.T) {
	moves := []func(Input) Input{
		Input.Home, Input.End, Input.WordLeft, Input.WordRight, Input.KillLeft, Input.KillRight, Input.KillWord, Input.KillWordLeft, Input.KillWordRight, Input.Yank, Input.Swap, Input.Undo,
		func(in Input) Input { return in.Move(-1) }, func(in Input) Input { return in.Move(1) },
		func(in Input) Input { return in.Delete(-1) }, func(in Input) Input { return in.Delete(1) },
		func(in Input) Input { in, _ = in.Vertical(-1); return in }, func(in Input) Input { in, _ = in.Vertical(1); return in },
		func(in Input) Input { return in.Command("/me ") },
		func(in Input) Input { return in.Recall([]string{"one", "two"}, 1) }, func(in Input) Input { return in.Recall([]string{"one", "two"}, -1) },
	}
	rapid.Check(t, func(t *rapid.T) {
		in := Input{}
		for range rapid.IntRange(1, 60).Draw(t, "steps") {
			if rapid.Bool().Draw(t, "write") {
				in = in.Insert(rapid.SampledFrom([]string{"a", " ", "\n", "é", "👩‍👩‍👧", "日本", "e\u0301", "word"}).Draw(t, "text"))
			} else {
				in = rapid.SampledFrom(moves).Draw(t, "move")(in)
			}
			if in.text == "" && in.aside != "" {
				t.Fatalf("the line is empty but %q is set aside", in.aside)
			}
			if in.cursor < 0 || in.cursor > len(in.text) || in.Before()+in.text[in.cursor:] != in.text {
				t.Fatalf("cursor %d in %q", in.cursor, in.text)
			}
		}
	})
	in := NewInput("")
	for _, w := range []string{"one ", "two ", "three"} {
		in = in.Insert(w)
	}
	in = in.KillWord().Undo().Undo().Undo()
	if in.String() != "one " {
		t.Errorf("undone to %q", in.String())
	}
}
