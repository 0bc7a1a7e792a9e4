package comms

import (
	"os"
	"strings"
	"testing"
)

// Each encoding must also appear in PROTOCOL.md.
func TestRelayedCommandCarriesUser(t *testing.T) {
	page, err := os.ReadFile("PROTOCOL.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		command Command
		person  Person
		tag     string
		line    string
	}{
		{JoinRoom{Room: "go"}, Person{User: "ada", Client: "c"}, "t", `{"_ct":"join_room","r":"go","u":"ada","client":"c","tag":"t"}`},
		{SendMessage{Room: "go", Content: "a \"b\"", ID: "x.1"}, Person{Seat: 17}, "", `{"_ct":"send_message","r":"go","c":"a \"b\"","id":"x.1","seat":17}`},
		{LeaveRoom{Room: "go"}, Person{Seat: 17}, "", `{"_ct":"leave_room","r":"go","seat":17}`},
		{History{Room: "go", Limit: 50}, Person{User: "ada"}, "", `{"_ct":"history","r":"go","n":50,"u":"ada"}`},
		{SetFact{Room: "go", Key: "guests", Value: "no"}, Person{User: "ada", Key: "K"}, "", `{"_ct":"set","r":"go","key":"guests","val":"no","u":"ada","ukey":"K"}`},
		{JoinRoom{Room: "go"}, Person{}, "", `{"_ct":"join_room","r":"go"}`},
	} {
		line := strings.TrimSpace(string(AppendCommandFor(nil, c.command, c.person, c.tag)))
		if line != c.line {
			t.Errorf("got  %s\nwant %s", line, c.line)
		}
		if !strings.Contains(string(page), line+"\n") {
			t.Errorf("%s is not on the page", line)
		}
		command, person, tag, err := DecodeRequestFor([]byte(line))
		if err != nil || command != c.command || person != c.person || tag != c.tag {
			t.Errorf("%s is read as %+v of %+v, tag %q: %v", line, command, person, tag, err)
		}
	}
	if _, _, _, err := DecodeRequestFor([]byte(`{"_ct":"join_room","r":"go","u":"No Name"}`)); err == nil || AsError(err).Code != CodeBadUser {
		t.Errorf("a bad name is answered %v", err)
	}
	if v, ok := ViewSend([]byte(`{"_ct":"send_message","r":"go","c":"hi","id":"x.1","seat":17}`)); !ok || v.Seat != 17 {
		t.Errorf("the short cut reads seat %d, %t", v.Seat, ok)
	}
}
