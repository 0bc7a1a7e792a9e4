package systemtest

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// TestRelayedClientsSupportAllOperations uses several routers, while rooms move and a router is killed.
func TestRelayedClientsSupportAllOperations(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	startShard(t, dir, "s1")
	public := func() (*process, string) {
		addr := freeAddr(t)
		return start(t, "router", "--data", dir, "--listen", addr, "--http", "", "--gossip", "127.0.0.1:0", "--public", addr), addr
	}
	first, firstAddr := public()
	_, secondAddr := public()
	inner := startRouter(t, dir).addr("client")
	inside := connectTo(t, "eve", inner) // connects to shards directly
	ada, bob := connectRestricted(t, "ada", firstAddr, secondAddr), connectRestricted(t, "bob", secondAddr, firstAddr)
	if err := ada.Create(t.Context(), "den", "for friends"); err != nil {
		t.Fatal(err)
	}
	everybody := []*client.Session{inside, ada, bob}
	for _, s := range everybody {
		if err := s.Join(t.Context(), "den", client.FromStart); err != nil {
			t.Fatal(err)
		}
	}
	awaitEvent(t, inside, func(e client.Presence) bool { return e.Count == 3 })
	said := 0
	talk := func() {
		t.Helper()
		for n, speaker := range everybody {
			text := fmt.Sprintf("%d of %d", said, n)
			if _, err := speaker.Post("den", text); err != nil {
				t.Fatal(err)
			}
			said++
			for _, listener := range everybody {
				awaitEvent(t, listener, func(m client.Message) bool {
					if m.Content != text && m.Seq >= uint64(said) {
						t.Fatalf("got %q as %d, want %q", m.Content, m.Seq, text)
					}
					return m.Content == text && m.Mine == (listener == speaker)
				})
			}
		}
	}
	talk()
	if _, err := ada.PostTopic("den", "for everybody"); err != nil {
		t.Fatal(err)
	}
	said++
	awaitEvent(t, bob, func(m client.Message) bool { return m.Kind == comms.KindTopic && m.Content == "for everybody" })
	page, err := bob.History(t.Context(), comms.History{Room: "den", From: 1, Limit: 10})
	if err != nil || len(page.Records) != said {
		t.Errorf("history has %d records, want %d: %v", len(page.Records), said, err)
	}
	if found, err := bob.Search(t.Context(), comms.SearchRoom{Room: "den", Text: "FOR EVERY", Limit: 10}); err != nil || len(found.Records) != 1 {
		t.Errorf("found %+v: %v", found, err)
	}
	byWords := comms.SearchRoom{Room: "den", Text: "ignored", Words: comms.WordQuery{Terms: "every for"}, Limit: 10}
	if found, err := bob.Search(t.Context(), byWords); err != nil || len(found.Records) != 1 {
		t.Errorf("a word search found %+v: %v", found, err)
	}
	unread := comms.ListUnread{
		Room: "den", Rooms: []comms.UnreadQuery{{Room: "den", Ranges: comms.Spans{{1, 3}}}}, Words: []string{"1 of 1"},
	}
	list, err := bob.Unread(t.Context(), unread)
	if err != nil {
		t.Fatal(err)
	}
	if got := list.Rooms[0]; !slices.Equal(got.News, comms.Spans{{1, 2}}) || len(got.Items) != 1 {
		t.Errorf("got %+v, want the messages of the two other users, and one item", got)
	}
	if at, err := ada.Where(t.Context(), "den"); err != nil || at.Shard != "s1" || !slices.Contains([]string{firstAddr, secondAddr}, at.Addr) {
		t.Errorf("the room is at %+v, %v", at, err)
	}
	startShard(t, dir, "s2")
	if out, errs, code := px("drain", "--router", firstAddr, "--data", dir, "s1"); code != 0 {
		t.Fatalf("drain: %s%s", out, errs)
	}
	talk()
	first.kill()
	talk()
	if err := ada.Leave(t.Context(), "den"); err != nil {
		t.Fatal(err)
	}
	awaitEvent(t, bob, func(e client.Presence) bool { return slices.Contains(e.Left, "ada") })

	key := newKey(t)
	mia := connectWithKey(t, "mia", key, secondAddr)
	again, err := client.Connect(t.Context(), client.Options{Routers: []string{inner}, User: "mia", Key: key})
	if err != nil || !again.Own() {
		t.Fatalf("another router does not know yet to whom the name belongs: %v", err)
	}
	again.Close()
	var refused *client.RefusedError
	if _, err := client.Connect(t.Context(), client.Options{Routers: []string{startRouter(t, dir).addr("client")}, User: "mia"}); !errors.As(err, &refused) || refused.Code != comms.CodeNameTaken {
		t.Errorf("a router that has just started takes a guest for mia: %v", err)
	}
	if err := errors.Join(mia.Create(t.Context(), "nest", ""), mia.SetFact(t.Context(), "nest", comms.Fact{Key: "role.bob", Value: comms.RoleBanned})); err != nil {
		t.Errorf("mia does not own the room that she has made: %v", err)
	}
	if err := bob.Join(t.Context(), "nest", nil); !errors.Is(err, client.ErrNotAllowed) {
		t.Errorf("bob joins: %v", err)
	}
	if err := mia.Join(t.Context(), "den", nil); err != nil {
		t.Fatal(err)
	}
	if _, err := mia.Post("den", "hi"); err != nil {
		t.Fatal(err)
	}
	awaitEvent(t, bob, func(m client.Message) bool { return m.User == "mia" && m.Own })
	if out, errs, code := px("room", "--router", secondAddr, "--data", dir, "den", "owner", "mia"); code != 0 {
		t.Fatalf("room: %s%s", out, errs)
	}
	if facts, err := bob.Facts(t.Context(), "den"); err != nil || !slices.Equal(facts, []comms.Fact{{Key: "role.mia", Value: comms.RoleOwner}}) {
		t.Errorf("bob reads %+v, %v", facts, err)
	}
	if err := mia.SetFact(t.Context(), "den", comms.Fact{Key: "role.bob", Value: comms.RoleBanned}); err != nil {
		t.Error(err)
	}
	awaitEvent(t, bob, func(e client.Left) bool { return e.Room == "den" && errors.Is(e.Err, client.ErrNotAllowed) })
}

func TestPublicAddressMustBeDialable(t *testing.T) {
	t.Parallel()
	for _, addr := range []string{"chat.example.org", ":8080", "h:0"} {
		if _, errs, code := px("router", "--data", t.TempDir(), "--public", addr); code != 2 || !strings.Contains(errs, "--public") {
			t.Errorf("--public %s exited with %d: %s", addr, code, errs)
		}
	}
}

// TestWildcardListenWithPublicAddress runs px up as in a container: it listens on all interfaces, and clients reach one port.
func TestWildcardListenWithPublicAddress(t *testing.T) {
	t.Parallel()
	public := freeAddr(t)
	_, port, err := net.SplitHostPort(public)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	start(t, "up", "--no-client", "--shards", "1", "--data", dir, "--listen", "0.0.0.0:"+port, "--http", "", "--gossip", "127.0.0.1:0", "--public", public)
	ada := connectRestricted(t, "ada", public)
	if err := ada.Join(t.Context(), "go", nil); err != nil {
		t.Fatal(err)
	}
	if _, err := ada.Send(t.Context(), "go", "hello"); err != nil {
		t.Error(err)
	}
	second := freeAddr(t)
	if _, port, err = net.SplitHostPort(second); err != nil {
		t.Fatal(err)
	}
	start(t, "router", "--data", dir, "--listen", "0.0.0.0:"+port, "--http", "", "--gossip", "127.0.0.1:0", "--public", second)
	if err := connectRestricted(t, "bob", second, public).Join(t.Context(), "go", nil); err != nil { // Both routers serve the same users.
		t.Error(err)
	}
	if _, errs, code := px("router", "--data", dir, "--listen", "0.0.0.0:0", "--http", ""); code != exitFailed || !strings.Contains(errs, "add --advertise HOST") {
		t.Errorf("without --public: %d, %s", code, errs)
	}
}
