package roomlog

import (
	"slices"
	"testing"
)

func TestBanSurvivesAPanicOfTheScanner(t *testing.T) {
	ban := RoleChange{User: "eve", Role: "banned", Status: "banned member", Until: "17"}
	healthy := Record{Kind: KindSet, Content: ban.Content("banned eve")}
	broken := Record{Kind: KindSet, Content: ban.Content(`banned "eve" for panic-in-json`)}
	if got, want := broken.RoomFacts(), healthy.RoomFacts(); len(want) != 3 || !slices.Equal(got, want) {
		t.Errorf("got %v, want the three settings %v", got, want)
	}
}
