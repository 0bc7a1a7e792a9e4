package chat

import (
	"sync/atomic"
	"testing"
	"testing/synctest"

	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// A shard that has just been restored is busy, so the first check of a position may time out.
func TestKeptMarkIsCheckedAgainAfterATimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := chattest.ServeInBubble(t, "go")
		f.Past = 2
		var isBusy atomic.Bool
		f.Override = func(c comms.Command) comms.Event {
			q, isHistory := c.(comms.History)
			switch {
			case !isHistory:
				return nil
			case isBusy.Load():
				return comms.Error{Code: comms.CodeNotReady, Room: q.Room, Tag: q.Tag}
			}
			page := f.History(q)
			for i := range page.Records {
				page.Records[i].Epoch = page.Records[i].Seq // The second record was written after the restore.
			}
			return page
		}
		a, until := inRooms(t, f, "go")
		a.settle()
		a.st = a.st.Focus(false).Update("go", func(r *state.Room) { r.SetKept(comms.Position{Seq: 2, Epoch: 1}) })
		a.effects.MinTimeout = 0

		isBusy.Store(true)
		a.checkKeptMark("go")
		handleTimeout := <-a.effects.Results
		isBusy.Store(false)
		handleTimeout()
		until("checked", func() bool { return a.st.Current().Kept().Epoch == 0 })
		if got := a.st.Current().Unread(); got != 1 {
			t.Errorf("got %d unread messages, want 1", got)
		}
	})
}
