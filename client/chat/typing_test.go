package chat

import (
	"slices"
	"testing"
	"testing/synctest"

	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/client/internal/lineedit"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

func TestTypingIsReportedOnlyToRecipientsWhoMaySeeTheUser(t *testing.T) {
	for _, c := range []struct {
		room, draft string
		personal    comms.Fact
		want        int
	}{
		{room: "ada+bob", draft: "hello", want: 1},
		{room: "ada+bob", draft: "/whois bob"},
		{room: "general", draft: "hello"},
		{room: "ada+bob", draft: "hello", personal: comms.Fact{Key: comms.FactHidden, Value: "yes"}},
		{room: "ada+bob", draft: "hello", personal: comms.Fact{Key: comms.FactIgnored + "bob", Value: "yes"}},
	} {
		synctest.Test(t, func(t *testing.T) {
			f := chattest.ServeInBubble(t, c.room)
			a, _ := inRooms(t, f, c.room)
			a.st = a.st.WithPersonal([]comms.Fact{c.personal}).Update(c.room, func(r *state.Room) { r.Count = 2 })
			a.reportDraftChange()
			for _, key := range c.draft {
				a.st = a.st.Edit(func(in lineedit.Input) lineedit.Input { return in.Insert(string(key)) })
				a.reportDraftChange()
			}
			synctest.Wait()
			f.Mu.Lock()
			defer f.Mu.Unlock()
			reports := slices.DeleteFunc(slices.Clone(f.Facts), func(set comms.SetFact) bool { return set.Key != comms.FactTyping })
			if len(reports) != c.want {
				t.Errorf("%+v: %d reports", c, len(reports))
			}
		})
	}
}
