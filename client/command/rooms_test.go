package command

import (
	"regexp"
	"testing"

	"positivity-exchange/comms"
)

func TestRoomNamesForTitles(t *testing.T) {
	seen := map[string]bool{}
	for _, test := range []struct{ typed, name, title string }{
		{"launch", "launch", ""},
		{" #Café  Launch ", "cafe-launch", "Café Launch"},
		{"", "", ""},
		{"a--b", "a--b", ""},
		{"Straße_2!", "strasse-2", "Straße_2!"},
		{"board~abcdefgh", "board-abcdefgh", "board~abcdefgh"},
		{"ada+bob", "ada-bob-[0-9a-f]{6}", "ada+bob"},
		{"C++", "c-[0-9a-f]{6}", "C++"},
		{"C#", "c-[0-9a-f]{6}", "C#"},
		{"営業-2024", "2024-[0-9a-f]{6}", "営業-2024"},
		{"開発-2024", "2024-[0-9a-f]{6}", "開発-2024"},
		{"🎉", "room-[0-9a-f]{6}", "🎉"},
	} {
		room := RoomFor(test.typed)
		if !regexp.MustCompile("^"+test.name+"$").MatchString(room.Name) || room.Title != test.title || seen[room.Name] {
			t.Errorf("%q: got %+v, want the new name %s and the title %q", test.typed, room, test.name, test.title)
		}
		seen[room.Name] = true
	}
}

func FuzzRoomFor(f *testing.F) {
	f.Add("A title that is much longer than the name of a room can be, with café")
	f.Fuzz(func(t *testing.T, typed string) {
		room := RoomFor(typed)
		if room.Title == "" {
			return
		}
		for _, name := range []string{room.Name, comms.NewPrivateRoom(room.Name)} {
			if err := comms.CheckRoomName(name); err != nil {
				t.Errorf("%q: %v", typed, err)
			}
		}
	})
}
