package comms

import "testing"

func TestFindPartAcceptsOnlyPartIDs(t *testing.T) {
	for id, want := range map[string]Part{
		"x.7..2of5": {"x.7", 2, 5}, "a..1of2": {"a", 1, 2}, "a..17of18": {"a", 17, 18}, "a..1of2..2of3": {"a..1of2", 2, 3},
		"x.7": {}, "": {}, "..1of2": {}, "build-1of2": {}, "build.1of2": {}, "a..0of2": {}, "a..3of2": {}, "a..1of1": {}, "a..01of2": {}, "a..1of65": {}, "a..+1of2": {}, "a..": {}, "proof": {},
	} {
		if got, ok := FindPart(id); ok != (want != Part{}) || ok && (got != want || got.ID() != id) {
			t.Errorf("%q is part %+v, %t", id, got, ok)
		}
	}
}
