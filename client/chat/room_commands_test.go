package chat

import (
	"context"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/command"
	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

func TestQueryShowsItsResultAsItsOptionsRequire(t *testing.T) {
	denied := &client.RefusedError{Code: comms.CodeNotAllowed, Message: "owners only"}
	for name, c := range map[string]struct {
		opts          command.QueryOptions
		firstErr      error // of the first attempt; a second one succeeds
		notice        string
		printed       bool
		operatorRoles int
	}{
		"output":                 {printed: true},
		"a notice":               {opts: command.QueryOptions{Notice: true}, notice: "done"},
		"denied":                 {firstErr: denied, notice: denied.Error()},
		"denied moderation":      {opts: command.QueryOptions{Moderates: true}, firstErr: denied, printed: true, operatorRoles: 1},
		"permitted moderation":   {opts: command.QueryOptions{Moderates: true}, printed: true},
		"moderation that failed": {opts: command.QueryOptions{Moderates: true}, firstErr: io.EOF, notice: "EOF"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				_, a, _ := newAccountFrontEnd(t)
				granted, next := 0, c.firstErr
				a.opts.BecomeOperator = func(context.Context, *client.Session) error {
					granted++
					return nil
				}
				(&commands{Controller: a.Controller}).Query(c.opts, func(context.Context, *client.Session) (command.Lines, error) {
					err := next
					next = nil
					return func(state.State) []string { return []string{"done"} }, err
				})
				a.st = a.st.Open("tea") // output belongs to the room in which the command was typed
				a.settle()
				if a.st.Notice != c.notice {
					t.Errorf("the notice is %q, want %q", a.st.Notice, c.notice)
				}
				if got := a.hasLocalLine("go", "done"); got != c.printed {
					t.Errorf("printed is %t, want %t", got, c.printed)
				}
				if granted != c.operatorRoles {
					t.Errorf("the operator role was granted %d times, want %d", granted, c.operatorRoles)
				}
			})
		})
	}
}

// TestPurgeOutlastsOtherRequests matters because the shard's rate limit delays the deletion of many messages.
func TestPurgeOutlastsOtherRequests(t *testing.T) {
	for line, want := range map[string]time.Duration{
		"/purge @bob":  command.RewriteTimeout,
		"/report spam": RequestTimeout,
		"/pins":        PageTimeout,
		"/create new":  PageTimeout,
	} {
		synctest.Test(t, func(t *testing.T) {
			f, a, _ := newAccountFrontEnd(t)
			a.Apply(testMessage("go", "bob", "buy now", 1))
			a.settle()
			a.effects.MinTimeout = 0
			f.Kill() // the controller has not seen the connection fail, so it starts the request
			start := time.Now()
			a.typed(line + "\n")
			for a.st.Notice == "" {
				(<-a.effects.Results)()
			}
			if took := time.Since(start); took != want {
				t.Errorf("%s ended after %s with %q, want a timeout after %s", line, took, a.st.Notice, want)
			}
		})
	}
}

func TestReportAndPurgeConfirmWithANotice(t *testing.T) {
	for line, want := range map[string]string{
		"/report #3 spam":   "reported privately to mia",
		"/purge @Bob 9999d": "messages from bob deleted: 3",
		"/purge eve":        "eve has no recent messages in this room",
	} {
		synctest.Test(t, func(t *testing.T) {
			f := chattest.ServeInBubble(t, "go", "ada+mia")
			f.Past, f.Settings = 3, []comms.Fact{{Key: comms.FactRole + "mia", Value: comms.RoleOwner}}
			f.Heads["ada+mia"] = f.Past
			a, until := inRooms(t, f, "go")
			until("loaded", func() bool { return a.st.Current().Has(3) })
			a.typed(line + "\n")
			until("a notice", func() bool { return a.st.Notice != "" })
			if a.st.Notice != want {
				t.Errorf("%s: the notice is %q, want %q", line, a.st.Notice, want)
			}
		})
	}
}

func TestDeletingADeletedRoomSucceeds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, f := startWithAccount(t)
		directory := f.Override
		f.Override = func(c comms.Command) comms.Event {
			if set, is := c.(comms.SetFact); is && set.Key == comms.FactClosed {
				return comms.Error{Code: comms.CodeNotAllowed, Reason: comms.ReasonClosed, Message: "rejected", Room: set.Room, Tag: set.Tag}
			}
			return directory(c)
		}
		if got := a.outputOf("/delete-room " + a.st.Active); strings.Contains(got, "rejected") {
			t.Errorf("/delete-room printed %q", got)
		}
	})
}
