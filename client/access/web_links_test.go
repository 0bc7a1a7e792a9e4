package access

import (
	"testing"

	"positivity-exchange/comms"
)

const linkedServer, linkedCode = "https://chat.example.org", "k7m2-9qxe-hz3t"

var parsedLinks = map[string]Link{
	linkedServer:                                 {Server: linkedServer},
	InvitationLink(linkedServer, linkedCode):     {Server: linkedServer, Code: linkedCode},
	SetupLink(linkedServer, linkedCode) + ".":    {Server: linkedServer, Code: linkedCode},
	DeviceLink(linkedServer, "ada", linkedCode):  {Server: linkedServer, Code: linkedCode, User: "ada"},
	linkedServer + "/#go":                        {Server: linkedServer, Room: "go"},
	linkedServer + "/#board%7Ek3f9q2x7/12":       {Server: linkedServer, Room: "board~k3f9q2x7", Seq: 12},
	linkedServer + "/#go/99999999999999999999":   {Server: linkedServer, Room: "go"},
	linkedServer + "/#sso=terminal":              {Server: linkedServer},
	linkedServer + "/path/#invite=" + linkedCode: {},
	"chat.example.org:8080":                      {},
}

func TestParseLink(t *testing.T) {
	for text, want := range parsedLinks {
		if got, err := ParseLink(text); got != want || (err != nil) != (want == Link{}) {
			t.Errorf("%s: got %+v, %v; want %+v", text, got, err, want)
		}
	}
}

func FuzzParseLink(f *testing.F) {
	for text := range parsedLinks {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		link, err := ParseLink(text)
		if err != nil {
			return
		}
		if bare, err := ParseLink(link.Server); err != nil || bare != (Link{Server: link.Server}) {
			t.Errorf("%q: its server %q parses as %+v, %v", text, link.Server, bare, err)
		}
		if link.Seq > 0 && comms.CheckRoomName(link.Room) != nil {
			t.Errorf("%q: got a message in the room %q", text, link.Room)
		}
	})
}
