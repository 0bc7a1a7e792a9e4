package chat

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/profile"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
	"positivity-exchange/resources/ctxtime"
)

// TestHistoryLoadsBeforePersonalRoomIsCreated matters because a shard handles requests in order, and creating a room
// is slow.
func TestHistoryLoadsBeforePersonalRoomIsCreated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := chattest.ServeInBubble(t, "general", "@ada")
		f.GiveNames("A", map[string]string{})
		f.Past = 60
		a := startOnDevice(t, f, t.TempDir())
		a.until(t, "the personal room is known", func() bool { return a.st.Personal.Known })
		f.Mu.Lock()
		defer f.Mu.Unlock()
		if f.Pages == 0 || !a.st.Current().Has(60) {
			t.Error("the personal room was joined before the messages were asked for")
		}
	})
}

// TestUserFlagDoesNotReplaceSavedName also checks that a name from the connect page does.
func TestUserFlagDoesNotReplaceSavedName(t *testing.T) {
	for name, c := range map[string]struct{ kept, flag, login, want string }{
		"the first name of all": {"", "ada", "ada", "ada"},
		"a second person":       {"ada", "eve", "eve", "ada"},
		"answered on the page":  {"ada", "", "eve", "eve"},
		"changed on the page":   {"ada", "eve", "mia", "mia"},
		"a guest":               {"ada", "", "", "ada"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := chattest.ServeInBubble(t, "go")
				a, until := newOfflineFrontEnd(t, "go", f.Addr())
				a.opts.Dial = f.Dial
				if c.kept != "" {
					if err := profile.SaveUser(c.kept, false); err != nil {
						t.Fatal(err)
					}
				}
				a.opts.User = c.flag
				a.logIn(f.Addr(), c.login, false)
				until("logged in", func() bool { return a.Session() != nil })
				if got := profile.LastUser(); got != c.want {
					t.Errorf("%q is kept, want %q", got, c.want)
				}
			})
		})
	}
}

// TestEditingServerCancelsLogin expects Enter to try the new address, and no result from the old one.
func TestEditingServerCancelsLogin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, until := newOfflineFrontEnd(t, "go", "")
		f := chattest.ServeInBubble(t, "general")
		a.opts.Dial = f.Dial
		a.st = state.State{Connect: state.Connect{Router: lineedit.NewInput("silent:1"), Name: lineedit.NewInput("ada"), Field: state.FieldServer}}
		a.typed("\n")
		if !a.st.Connect.Busy {
			t.Fatal("Enter does not connect")
		}
		a.typed("\n") // repeating it starts no new attempt
		first := a.login.number
		a.edit(lineedit.Input.KillLeft)
		a.typed(f.Addr())
		if a.st.Connect.Busy || a.login.number == first {
			t.Error("the first try goes on")
		}
		a.typed("\n")
		until("in the room", func() bool { r := a.st.Current(); return r != nil && r.Joined })
		if a.st.Page != state.PageChat || a.st.Connect.Error != "" {
			t.Errorf("page %d, %q", a.st.Page, a.st.Connect.Error)
		}
	})
}

// TestFirstStartWaitsForTheServer expects a login as soon as the server responds, unless the user has changed the form.
func TestFirstStartWaitsForTheServer(t *testing.T) {
	for _, edits := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			a, until := newOfflineFrontEnd(t, "general", "")
			f := chattest.ServeInBubble(t, "general")
			var isUp atomic.Bool
			a.opts.Dial = func(ctx context.Context, addr string) (net.Conn, error) {
				if !isUp.Load() {
					return nil, syscall.ECONNREFUSED
				}
				return f.Dial(ctx, addr)
			}
			a.st, a.opts.Routers, a.opts.User = state.State{Now: noon}, []string{f.Addr()}, "ada"
			a.Start()
			until("the error", func() bool { return a.st.Connect.Error != "" })
			if edits {
				a.typed("bob")
			}
			isUp.Store(true)
			time.Sleep(time.Minute)
			a.settle()
			if loggedIn := a.Session() != nil; loggedIn == edits || a.st.Connect.Waiting {
				t.Errorf("after edits %t: logged in %t, waiting %t", edits, loggedIn, a.st.Connect.Waiting)
			}
		})
	}
}

// TestLoginSkipsUnresponsiveRouters has three routers, of which the first two accept connections and never respond.
func TestLoginSkipsUnresponsiveRouters(t *testing.T) {
	for name, forever := range map[string]bool{"behind the chat page": true, "from the connect page": false} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := chattest.ServeInBubble(t, "go")
				routers := "silent:1,silent:2," + f.Addr()
				a, until := newOfflineFrontEnd(t, "go", routers)
				a.opts.Dial = f.Dial
				a.logIn(routers, "ada", forever)
				until("in the room", func() bool { return a.st.Room("go").Joined })
			})
		})
	}
}

// TestInvalidInitialRoomFallsBack expects the last room or else general, and a notice with the reason.
func TestInvalidInitialRoomFallsBack(t *testing.T) {
	for name, c := range map[string]struct{ ask, last, want, notice string }{
		"no such name":           {"Bad Room", "tea", "tea", `"Bad Room" is not a valid room name; use 1 to 64 characters: a-z, 0-9 and '-'`},
		"no such name, no visit": {"Bad Room", "", "general", `"Bad Room" is not a valid room name; use 1 to 64 characters: a-z, 0-9 and '-'`},
		"no such room":           {"nowhere", "tea", "tea", "room #nowhere does not exist; /create nowhere creates it"},
		"no such room, no visit": {"nowhere", "", "general", "room #nowhere does not exist; /create nowhere creates it"},
	} {
		t.Run(name, func(t *testing.T) {
			f := chattest.Serve(t, "books", "general", "tea")
			a, until := newOfflineFrontEnd(t, "tea", f.Addr())
			a.st = a.st.WithRooms([]comms.Room{{Name: "books"}})
			if a.opts.Room, a.st.Active = c.ask, c.last; c.last == "" {
				a.st = a.st.Apply(client.Left{Room: "tea"})
			}
			a.openInitialRoom()
			a.logIn(f.Addr(), "ada", true)
			until("in a room", func() bool { r := a.st.Current(); return r != nil && r.Joined && a.st.Notice != "" })
			if a.st.Active != c.want || a.st.Notice != c.notice || a.st.Room("books").Joined {
				t.Errorf("in #%s, with %q", a.st.Active, a.st.Notice)
			}
		})
	}
}

// TestFallbackServerIsSuggested applies if it responds and the last server does not.
func TestFallbackServerIsSuggested(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		last, f := chattest.ServeInBubble(t, "general"), chattest.ServeInBubble(t, "general")
		home := t.TempDir()
		a := startOnDevice(t, last, home)
		a.leave(t)
		a, _ = newOfflineFrontEnd(t, "general", "")
		for _, v := range []string{"XDG_STATE_HOME", "XDG_CACHE_HOME", "XDG_CONFIG_HOME"} {
			t.Setenv(v, home)
		}
		a.persist.name, a.opts.Routers, a.opts.Dial, a.opts.FallbackRouter = "", []string{last.Addr()}, f.Dial, f.Addr()
		a.st = state.State{Now: noon, Connect: state.Connect{Router: lineedit.NewInput(last.Addr()), Name: lineedit.NewInput("ada")}}
		a.restoreAndLogIn(last.Addr(), "ada")
		isNamed := func() bool {
			return slices.ContainsFunc(a.st.Current().Lines, func(l *state.Line) bool { return strings.Contains(l.DisplayText(), "use /connect "+f.Addr()) })
		}
		a.until(t, "it is named", isNamed)
		a.st.Page = state.PageConnect // as for a new user
		a.handleLoginFailure(&client.UnreachableError{Routers: a.opts.Routers, Err: syscall.ECONNREFUSED})
		a.until(t, "the page names it, too", func() bool { return a.st.Connect.Router.String() == f.Addr() })
		a.st.Page = state.PageChat
		a.typed("/connect " + f.Addr() + "\n\n")
		a.until(t, "there", func() bool { return a.Session() != nil && a.st.Current().Joined })
		a.leave(t)
	})
}

// TestRespondingServerIsNotCalledUnreachable lets the last server reject a login while the fallback server runs.
func TestRespondingServerIsNotCalledUnreachable(t *testing.T) {
	const cause = "the real cause"
	failures := map[string]error{
		"rejection": &client.RefusedError{Code: comms.CodeNameTaken, Message: cause},
		"TLS":       &comms.Error{Code: comms.CodeTLS, Message: cause},
	}
	for name, failure := range failures {
		for _, user := range []string{"ada", "new-user"} {
			// With the delay, the failure arrives while the client tries the fallback server.
			for _, delay := range []time.Duration{0, ConnectTimeout + time.Second/2} {
				t.Run(fmt.Sprint(name, "/", user, "/", delay), func(t *testing.T) {
					synctest.Test(t, func(t *testing.T) {
						got := screenAfterFailedLogin(t, user, failure, delay)
						if strings.Count(got, cause) != 1 || strings.Contains(got, "Cannot reach") {
							t.Errorf("got %q, want only %q, once", got, cause)
						}
					})
				})
			}
		}
	}
}

// screenAfterFailedLogin returns the errors that are displayed once all timeouts have passed. Only ada has saved rooms.
func screenAfterFailedLogin(t *testing.T, user string, failure error, delay time.Duration) string {
	const last = "last:1"
	fallback := chattest.ServeInBubble(t, "general")
	a, _ := newOfflineFrontEnd(t, "general", "")
	chattest.SaveProfile(t, last, "A")
	a.persist.name, a.st = "", state.State{Now: noon}
	a.opts.User, a.opts.Routers, a.opts.FallbackRouter = user, []string{last}, fallback.Addr()
	a.opts.Dial = func(ctx context.Context, addr string) (net.Conn, error) {
		if err := ctxtime.Sleep(ctx, time.Second); err != nil {
			return nil, err
		}
		return fallback.Dial(ctx, addr)
	}
	respondsAt := time.Now().Add(delay)
	a.opts.LogIn = func(ctx context.Context, opts client.Options) (*client.Session, error) {
		if err := ctxtime.Sleep(ctx, time.Until(respondsAt)); err != nil {
			return nil, &client.UnreachableError{Routers: opts.Routers, Err: err}
		}
		return nil, failure
	}
	a.Start()
	defer a.leave(t)
	hasEnded := false
	a.effects.After(4*ConnectTimeout, func() { hasEnded = true })
	a.until(t, "the timeouts", func() bool { return hasEnded })
	if a.st.Page == state.PageConnect {
		return a.st.Connect.Error
	}
	var lines []string
	for _, line := range a.st.Current().Lines {
		lines = append(lines, line.DisplayText())
	}
	return strings.Join(lines, "\n")
}

func TestGuestDoesNotSendPreviousUsersMessages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := chattest.ServeInBubble(t, "general", "go")
		f.Name = "A"
		a, until := newOfflineFrontEnd(t, "go", "")
		a.opts.Dial = f.Dial
		chattest.SaveProfile(t, f.Addr(), "A")
		a.persist.openProfile(f.Addr(), "ada")
		a.st.Page = state.PageConnect // her name was rejected
		a.logIn(f.Addr(), "", false)
		until("in a room", func() bool { r := a.st.Current(); return r != nil && r.Joined })
		if a.st.Active != "general" || a.persist.profile != nil || len(f.Texts()) > 0 {
			t.Errorf("in #%s, %q was said", a.st.Active, f.Texts())
		}
	})
}

// foreign returns the events of a session with two routers: one belongs to another cluster, and the other is down.
func foreign() []client.Event {
	other, dead := client.RouterLink{Addr: "r:1", Err: client.ErrAnotherCluster}, client.RouterLink{Addr: "r:2", Err: errors.New("refused")}
	return []client.Event{client.RouterLink{Addr: "r:1", Up: true}, dead, dead, other, other, dead, other, dead, client.RouterLink{Addr: "r:2", Up: true}, other}
}

// TestForeignClusterIsReportedOnce also checks that it stays in the status line.
func TestForeignClusterIsReportedOnce(t *testing.T) {
	a := newFrontEnd(t, chatState())
	said := 0
	for i, e := range foreign() {
		a.st.Notice = ""
		if a.Apply(e); a.st.Notice != "" {
			said++
		}
		status := a.st.Status(a.st.Current(), 80, false)
		if away := i >= 3 && i != 8; strings.Contains(status, "different cluster at r:1") != away || away && strings.Contains(status, "no router") {
			t.Errorf("behind the %d. event: %q", i, status)
		}
	}
	if said != 2 {
		t.Errorf("it was said %d times", said)
	}
}

// TestRevokedDeviceForgetsPrivateRooms matters because someone else may have the device. Other rejections, or another
// cluster, remove nothing.
func TestRevokedDeviceForgetsPrivateRooms(t *testing.T) {
	refusal := func(code string) *client.RefusedError { return &client.RefusedError{Code: code, Message: "no"} }
	for name, c := range map[string]struct {
		why     error
		forgets bool
	}{
		"in the middle of a talk":       {refusal(comms.CodeNameTaken), true},
		"at the start":                  {&client.LoginError{Cluster: "A", Refused: refusal(comms.CodeNameTaken)}, true},
		"by another cluster":            {&client.LoginError{Cluster: "B", Refused: refusal(comms.CodeNameTaken)}, false},
		"by one that does not say":      {&client.LoginError{Refused: refusal(comms.CodeNameTaken)}, false},
		"an operator blocks the name":   {refusal(comms.CodeNameBlocked), false},
		"the client is of a wrong time": {&client.LoginError{Cluster: "A", Refused: refusal(comms.CodeVersion)}, false},
	} {
		t.Run(name, func(t *testing.T) {
			a, _ := newOfflineFrontEnd(t, "go", "host:1")
			if _, err := profile.MakeKey("ada", []string{"host:1"}); err != nil {
				t.Fatal(err)
			}
			a.persist.name = ""
			chattest.SaveProfile(t, "host:1", "A")
			a.st.Connect = state.Connect{Router: lineedit.NewInput("host:1"), Name: lineedit.NewInput("ada")}
			a.persist.openProfile("host:1", "ada")
			for _, room := range []string{board, "ada+bob"} {
				a.st = a.st.Apply(client.Joined{Room: room}).Apply(testMessage(room, "bob", "a secret in "+room, 1)).Open(room)
				a.typed("a secret of mine\n")
				a.typed("half a secret")
			}
			a.persist.save(true) //nolint:errcheck // the test checks what was saved
			a.handleLoginFailure(c.why)
			a.persist.save(false) //nolint:errcheck // as above
			saved, err := a.persist.profile.Load()
			if err != nil {
				t.Fatal(err)
			}
			kept := fmt.Sprintf("%+v %q", saved, a.persist.profile.Rooms())
			if strings.Contains(kept, "secret") == c.forgets || strings.Contains(kept, board) == c.forgets || !strings.Contains(kept, "so ") || !strings.Contains(kept, "meant for A") {
				t.Errorf("on the disk is %s", kept)
			}
		})
	}
}

func TestWelcomeEndsWithWhatToDoFirst(t *testing.T) {
	st := state.State{Page: state.PageChat, User: "ada", Now: noon, Login: state.Login{HowIn: "how to connect"}}
	st = st.Apply(client.Joined{Room: "general"}).WithRooms([]comms.Room{{Name: "go"}, {Name: "music"}})
	a := newFrontEnd(t, st.Open("general"))
	a.login = loginAttempt{accountNotice: "ada is now registered to you", showWelcome: true, roomsListed: true}
	a.printAccountNotice()
	var got []string
	for _, l := range a.st.Current().Lines {
		got = append(got, l.DisplayText())
	}
	want := []string{
		"ada is now registered to you", "how to connect",
		"Alt-K finds users and 2 other rooms.", "Type here and press Enter to post to #general.",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
