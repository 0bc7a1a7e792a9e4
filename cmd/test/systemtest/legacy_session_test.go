package systemtest

import (
	"bufio"
	"io"
	"regexp"
	"strings"
	"testing"
	"time"
)

// TestLegacyClientSession checks the legacy protocol byte for byte, with a px client in the same room.
func TestLegacyClientSession(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	startShard(t, dir, "s1")
	router := startRouter(t, dir).addr("client")
	nc := dialPlain(t, router)
	in := bufio.NewReader(nc)
	read := func() string {
		line, err := in.ReadString('\n')
		if err != nil {
			t.Fatal(err)
		}
		return line
	}
	login := regexp.MustCompile(`^\{"_et":"login_successful","s":"[A-Za-z0-9_-]{21}","u":"(guest-[a-z0-9]{5})","rs":\[\{"n":"general","d":"[^"]*"\}(,\{"n":"[a-z0-9-]+","d":"[^"]*"\}){23}\]\}` + "\r\n$")
	m := login.FindStringSubmatch(read())
	if m == nil {
		t.Fatal("the greeting is not the ancestor's")
	}
	me := m[1]
	say := func(line string) {
		if _, err := io.WriteString(nc, line+"\n"); err != nil {
			t.Fatal(err)
		}
	}
	expect := func(want string) {
		t.Helper()
		if got := read(); got != want+"\r\n" {
			t.Fatalf("got  %q\nwant %q", got, want+"\r\n")
		}
	}
	say(`{"_ct":"join_room","r":"general"}`)
	expect(`{"_et":"user_joined_room","r":"general","us":["` + me + `"]}`)
	expect(`{"_et":"room_participation","r":"general","u":"` + me + `","s":"joined"}`)
	ada := connectTo(t, "ada", router)
	if err := ada.Join(t.Context(), "general", nil); err != nil {
		t.Fatal(err)
	}
	expect(`{"_et":"room_participation","r":"general","u":"ada","s":"joined"}`)
	if _, err := ada.Send(t.Context(), "general", "hello <you>"); err != nil {
		t.Fatal(err)
	}
	expect(`{"_et":"user_message","r":"general","u":"ada","c":"hello <you>"}`)
	say(`{"_ct":"send_message","r":"general","c":"hello"}`)
	expect(`{"_et":"user_message","r":"general","u":"` + me + `","c":"hello"}`)
	// The room moves. That is invisible, unless the machine is so slow that users are absent for ten seconds.
	startShard(t, dir, "s2")
	began := time.Now()
	if out, errs, code := px("drain", "--router", router, "--data", dir, "s1"); code != 0 {
		t.Fatalf("drain: %s%s", out, errs)
	}
	if _, err := ada.Send(t.Context(), "general", "moved"); err != nil {
		t.Fatal(err)
	}
	got := read()
	for time.Since(began) > 10*time.Second && strings.Contains(got, `"_et":"room_participation"`) {
		got = read()
	}
	if want := `{"_et":"user_message","r":"general","u":"ada","c":"moved"}` + "\r\n"; got != want {
		t.Fatalf("got  %q\nwant %q", got, want)
	}
	say(`{"_ct":"join_room","r":"general"}`)
	if got := read(); !strings.Contains(got, `"code":"already_joined"`) {
		t.Errorf("a second join: %s", got)
	}
	say(`{"_ct":"leave_room","r":"general"}`)
	say(`{"_ct":"quit"}`)
	if rest, err := io.ReadAll(in); err != nil || len(rest) > 0 {
		t.Errorf("then %q, %v", rest, err)
	}
}
