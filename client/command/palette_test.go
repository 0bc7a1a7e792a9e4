package command

import (
	"slices"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/comms"
)

func TestPaletteFindsRoomsUsersAndCommands(t *testing.T) {
	s := stateInRoom("general").WithRooms([]comms.Room{{Name: "rust", Description: "Crabs"}, {Name: "go"}})
	s = s.Apply(client.Presence{Room: "general", Joined: []string{"ruslan"}}).Apply(textMessage("go", "bob", "ada!", 1))
	if c := Choices(OpenPalette(s)); c[0].Name != "#go" || c[0].Badge != "@1" {
		t.Errorf("without a query: %+v", c)
	}
	s.Palette.Query = lineedit.NewInput("rus")
	c := Choices(s)
	if len(c) < 2 || c[0].Name != "#rust" && c[0].Name != "ruslan" {
		t.Errorf("rus: %+v", c)
	}
	s.Palette.Query = lineedit.NewInput("/top")
	if c := Choices(s); len(c) != 1 || c[0].Name != "/topic" {
		t.Errorf("/top: %+v", c)
	}
	// A prefix alone lists everything of that kind, in its natural order.
	s = s.Apply(client.Joined{Room: "zoo-and-more"})
	for query, want := range map[string][]string{"#": {"#general", "#zoo-and-more", "#go", "#rust"}, "/": {"/me", "/reply", "/edit", "/delete"}} {
		s.Palette.Query = lineedit.NewInput(query)
		var names []string
		for _, c := range Choices(s) {
			names = append(names, c.Name)
		}
		if len(names) < 4 || !slices.Equal(names[:4], want) {
			t.Errorf("%s: %v", query, names)
		}
	}
}
