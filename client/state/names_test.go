package state

import (
	"maps"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

func TestNamesBehaveLikeASetThatIsNeverChangedInPlace(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var set Names
		model := map[string]bool{}
		for range 20 {
			names := rapid.SliceOf(rapid.StringMatching("[a-d]{1,2}")).Draw(t, "names")
			before, copied, adds := set, slices.Clone(set), rapid.Bool().Draw(t, "adds")
			if adds {
				set = set.With(names...)
			} else {
				set = set.Without(names...)
			}
			for _, name := range names {
				model[name] = adds
			}
			maps.DeleteFunc(model, func(_ string, has bool) bool { return !has })
			if want := slices.Sorted(maps.Keys(model)); !slices.Equal(set, want) {
				t.Fatalf("got %v, want %v", set, want)
			}
			if !slices.Equal(before, copied) {
				t.Fatalf("the previous set changed from %v to %v", copied, before)
			}
		}
	})
}
