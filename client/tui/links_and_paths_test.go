package tui

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

func TestKeyCopiesTheSelectedMessagesLinks(t *testing.T) {
	const text = "see [the plan](https://example.org/plan), and https://example.org/a_(b). `https://code.example` https://example.org/plan"
	a, s := newTestApp(t, 80, 24, room(1, 3))
	defer s.Fini()
	a.st = a.st.Apply(client.Message{Room: a.st.Active, Record: comms.Record{Kind: comms.KindMessage, Seq: 4, User: "bob", Content: text}})
	a.chat.Selection().Select(4)
	a.copyLinks()
	if got, want := string(s.GetClipboardData()), "https://example.org/plan\nhttps://example.org/a_(b)\nhttps://code.example"; got != want {
		t.Errorf("copied %q, want %q", got, want)
	}
}

func TestTabCompletesOnlyLocalPaths(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"My shots/one.png", "My shots/two.png", "My shots/.hidden"} {
		path := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, nil, 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct {
		isRemote bool
		tabs     int
		want     string
	}{
		{false, 1, "My shots/"}, {false, 2, "My shots/one.png"}, {false, 3, "My shots/two.png"}, {false, 4, "My shots/one.png"},
		{true, 1, "My s"},
	} {
		a, s := newTestApp(t, 80, 24, room(1, 3))
		a.opts.Remote = c.isRemote
		a.typed("/upload #2 " + dir + "/My s")
		for range c.tabs {
			completeAction(1)(a)
		}
		if got, want := a.st.Draft().String(), "/upload #2 "+dir+"/"+c.want; got != want {
			t.Errorf("%+v: got %q, want %q", c, got, want)
		}
		s.Fini()
	}
}
