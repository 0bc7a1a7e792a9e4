package main

import (
	"strings"
	"testing"

	"positivity-exchange/comms"
)

func TestOnlyOlderTokensForPrivateRoomsAreMarked(t *testing.T) {
	const private = "board~k3f9q2x7"
	for device, want := range map[comms.Device]bool{
		{Room: private, Reads: true}:                         true,
		{Room: comms.HidePrivateRooms(private), Reads: true}: true,
		{Room: private, Reads: true, Creator: "ada"}:         false,
		{Room: "general", Reads: true}:                       false,
		{Room: private}:                                      false,
		{Name: "laptop"}:                                     false,
	} {
		var warning strings.Builder
		warnOfOlderTokens(&warning, []comms.Device{device})
		if got := warning.Len() > 0; got != want {
			t.Errorf("%+v is marked: got %t, want %t", device, got, want)
		}
	}
}
