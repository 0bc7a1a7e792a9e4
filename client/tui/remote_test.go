package tui

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/chat"
	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/tui/term"
	"positivity-exchange/comms"
	"positivity-exchange/resources/contain"
	"positivity-exchange/resources/testkit/testwait"
)

// TestClientsShareAProcess checks that each client has its own terminal and does not affect the other, and that
// neither uses the process's environment or home.
func TestClientsShareAProcess(t *testing.T) {
	home := tempHome(t)
	for variable, value := range map[string]string{"LC_ALL": "C", "NO_COLOR": "1", "COLORTERM": "truecolor", "TERM": "linux", "TMUX": "/tmp/x", "EDITOR": "false"} {
		t.Setenv(variable, value)
	}
	terminals := term.ServeTerminals()
	before := os.Environ()
	f := chattest.Serve(t, "general")
	f.GiveNames("C", map[string]string{})
	f.Past, f.Heads["general"] = 1, 1
	adas := withKey(t)
	opts := Options{Routers: []string{f.Addr()}, User: "ada", LogIn: adas}
	ada := connectRemoteUser(t, terminals, map[string]string{"TERM": "xterm-256color", "TZ": "Asia/Tokyo"}, opts)
	opts.User, opts.LogIn = "bob", client.Connect
	bob := connectRemoteUser(t, terminals, map[string]string{"TERM": "-x /etc/passwd", "NO_COLOR": "1"}, opts)
	tokyo, err := time.LoadLocation("Asia/Tokyo")
	if err != nil {
		t.Fatal(err)
	}
	written := time.UnixMilli(testMessage("general", "bob", "", 1).Time)
	ada.awaitText(" · " + written.In(tokyo).Format("15:04"))
	bob.awaitText(" · " + written.Format("15:04"))
	ada.types("\x1a\x1b[101;3u") // Ctrl-Z, Alt-E
	ada.post(f, "héllo")
	bob.post(f, "so what")
	for p, want := range map[*remoteUser]bool{ada: true, bob: false} {
		p.mu.Lock()
		if coloured := strings.Contains(p.drawn.String(), "\x1b[38;5;"); coloured != want {
			t.Errorf("it is %v that there are colours", coloured)
		}
		p.mu.Unlock()
	}
	bob.conn.Close()
	if err := <-bob.ended; err == nil || err.Error() != "the terminal was disconnected" {
		t.Errorf("bob's client ended with %v", err)
	}
	ada.types("/set clock 12h\r")
	ada.awaitText("clock is set and saved")
	ada.terminal.Resize(44, 22)
	ada.post(f, "again")
	ada.types("a draft\x11") // Ctrl-Q
	if err := <-ada.ended; err != nil {
		t.Error(err)
	}
	if after := os.Environ(); strings.Join(after, "\n") != strings.Join(before, "\n") {
		t.Errorf("the environment has changed:\n%q\n%q", before, after)
	}
	if files, _ := os.ReadDir(home); len(files) > 0 {
		t.Errorf("files at home: %v", files)
	}
	f.Mu.Lock()
	for _, fact := range f.Facts {
		if fact.Key == comms.FactVisit {
			f.Known = []comms.Fact{{Key: fact.Key, Value: comms.Visit{Seq: 1, Text: fact.Value}.String()}}
		}
	}
	if saved := f.Known[0].Value; strings.Contains(saved, "héllo") { // The last one may be unacknowledged.
		t.Errorf("the saved state has a copy of a sent message: %s", saved)
	}
	f.Mu.Unlock()
	opts.User, opts.LogIn = "ada", adas
	again := connectRemoteUser(t, terminals, map[string]string{"TERM": "xterm"}, opts)
	again.awaitText("a draft")
	again.types("\x15/set clock\r")
	again.awaitText("/set clock 12h")
}

// withKey returns a login function for a user with a key.
func withKey(t *testing.T) chat.LogInFunc {
	_, key, err := ed25519.GenerateKey(nil)
	if err != nil {
		t.Fatal(err)
	}
	return func(ctx context.Context, opts client.Options) (*client.Session, error) {
		opts.Key = key
		return client.Connect(ctx, opts)
	}
}

// TestRemoteUsersCannotDialOtherServers matters because the process may reach more hosts than they can.
func TestRemoteUsersCannotDialOtherServers(t *testing.T) {
	home := tempHome(t)
	t.Setenv("LC_ALL", "") // ServeTerminals sets it
	f := chattest.Serve(t, "general")
	f.GiveNames("C", map[string]string{"ada": "her key"})
	f.Code = "k7m2-9qxe-hz3t"
	var dialled sync.Map
	opts := Options{
		Routers: []string{f.Addr()}, SSH: "chat.example.org", LogIn: withKey(t),
		Dial: func(ctx context.Context, addr string) (net.Conn, error) {
			dialled.Store(addr, true)
			return new(net.Dialer).DialContext(ctx, "tcp", addr)
		},
	}
	guest := connectRemoteUser(t, term.ServeTerminals(), map[string]string{"TERM": "xterm"}, opts)
	guest.awaitText("ssh NAME@chat.example.org")
	guest.post(f, "as a guest")
	const elsewhere = "127.0.0.1:9"
	guest.types("/connect " + elsewhere + "\r")
	guest.awaitText("cannot switch servers")
	guest.types("\x15/set theme mono\r") // Ctrl-U
	guest.awaitText("is set for this session")
	guest.types("/connect\r")
	guest.awaitText("Which name")
	for _, field := range []string{elsewhere + "\r", "\t" + elsewhere + "\r", "\x1b[A" + elsewhere + "\r"} {
		guest.types(field)
		guest.awaitText("use 1 to")
	}
	guest.types("\x15ada\r")
	guest.awaitText("Choose another username")
	guest.types("\x15ada k7m2-9qxe-hz3t\r")
	guest.awaitText("on this device")
	guest.post(f, "as ada")
	dialled.Range(func(addr, _ any) bool {
		if addr != f.Addr() {
			t.Errorf("%s was dialled", addr)
		}
		return true
	})
	if files, _ := os.ReadDir(home); len(files) > 0 {
		t.Errorf("files at home: %v", files)
	}
}

// shown is a screen of a fixed size that keeps its last frame.
type shown struct {
	tcell.SimulationScreen
	columns, rows int
	text          atomic.Value
}

func (s *shown) Init() error {
	defer s.SetSize(s.columns, s.rows)
	return s.SimulationScreen.Init()
}

func (s *shown) Show() {
	s.SimulationScreen.Show()
	s.text.Store(dump(s))
}

// TestRemoteTerminalMatchesLocalRendering covers several sizes.
func TestRemoteTerminalMatchesLocalRendering(t *testing.T) {
	tempHome(t)
	t.Setenv("LC_ALL", "") // ServeTerminals sets it
	terminals := term.ServeTerminals()
	f := chattest.Serve(t, "general", "日本")
	f.Past = 40
	for _, c := range []struct {
		columns, rows int
		vars          map[string]string
	}{
		{80, 24, map[string]string{"TERM": "xterm-256color"}},
		{44, 22, map[string]string{"TERM": "xterm", "NO_COLOR": "1"}},
		{70, 12, map[string]string{"TERM": "tmux-256color"}},
	} {
		opts := Options{Routers: []string{f.Addr()}, User: "ada"}
		p := connectRemoteUser(t, terminals, c.vars, opts)
		p.terminal.Resize(c.columns, c.rows)
		own := &shown{SimulationScreen: tcell.NewSimulationScreen("UTF-8"), columns: c.columns, rows: c.rows}
		opts.Screen = own
		ctx, quit := context.WithCancel(t.Context())
		ended := make(chan error, 1)
		go func() { ended <- Run(ctx, opts) }()
		deadline := time.After(time.Minute)
		for got, want := "", ""; !strings.Contains(want, "message 40") || strings.TrimSpace(got) != strings.TrimSpace(want); {
			select {
			case <-p.more:
			case <-time.After(5 * time.Millisecond):
			case <-deadline:
				t.Fatalf("%+v: there is\n%s\npx client draws\n%s", c, got, want)
			}
			got = p.screen()
			want, _ = own.text.Load().(string)
		}
		quit()
		<-ended
	}
}

// TestKeysAreDrawnFirst checks that in a shared process other users' messages may wait for a frame, but typing does
// not.
func TestKeysAreDrawnFirst(t *testing.T) {
	tempHome(t)
	t.Setenv("LC_ALL", "") // ServeTerminals sets it
	synctest.Test(t, func(t *testing.T) {
		terminals := term.ServeTerminals()
		other, err := terminals.Open(nil, map[string]string{"TERM": "xterm"})
		if err != nil {
			t.Fatal(err)
		}
		for range 500 {
			other.Attach()
		}
		f := chattest.ServeInBubble(t, "general")
		p := connectRemoteUser(t, terminals, map[string]string{"TERM": "xterm"}, Options{Routers: []string{f.Addr()}, User: "ada", Dial: f.Dial})
		p.awaitText("ada ▸")
		f.Mu.Lock()
		shard := f.Open[len(f.Open)-1]
		f.Mu.Unlock()
		for i := range 20 {
			// An event more than a second after a key does not count as a response to it.
			time.Sleep(2 * time.Second)
			shard.WriteEvent(comms.UserMessage{Room: "general", User: "bob", Content: "hello", ID: fmt.Sprint(i), Seq: uint64(i + 1), Epoch: 1, Time: time.Now().UnixMilli()})
			time.Sleep(frameTime)
			letter := string(rune('а' + i))
			p.types(letter)
			time.Sleep(frameTime)
			synctest.Wait()
			if !strings.Contains(p.screen(), letter) {
				t.Errorf("%s is not on the screen", letter)
			}
		}
		p.awaitText("hello")
	})
}

func TestClientEndsDespiteUnreadInput(t *testing.T) {
	tempHome(t)
	t.Setenv("LC_ALL", "") // ServeTerminals sets it
	f := chattest.Serve(t, "general")
	opts := Options{Routers: []string{f.Addr()}, User: "ada", LogIn: client.Connect}
	ada := connectRemoteUser(t, term.ServeTerminals(), map[string]string{"TERM": "xterm"}, opts)
	ada.awaitText("#general")
	go ada.conn.Write([]byte("panic-in-event" + strings.Repeat("x", 10_000)))
	select {
	case err := <-ada.ended:
		if !errors.Is(err, contain.ErrPanic) {
			t.Errorf("got %v, want ErrPanic", err)
		}
	case <-testwait.Context(t).Done():
		t.Error("the client has not ended")
	}
}
