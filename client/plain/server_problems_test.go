package plain

import (
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/comms"
)

func TestLineModeTellsOperatorsOfProblemsExceptInScripts(t *testing.T) {
	for script, want := range map[bool]int{false: 1, true: 0} {
		synctest.Test(t, func(t *testing.T) {
			f := chattest.ServeInBubble(t, "go", "@ada")
			f.Override = func(c comms.Command) comms.Event {
				switch c := c.(type) {
				case comms.ListPeople:
					return comms.PeopleList{Tag: c.Tag, People: []comms.Profile{{User: "ada", Operator: true}}}
				case comms.Status:
					return comms.StatusReport{Faults: []comms.Fault{{What: "the daily backup is overdue", Since: 1}}}
				}
				return nil
			}
			s := accountSession(t, f)
			in, typing := io.Pipe()
			time.AfterFunc(time.Hour, func() { typing.Close() })
			var out strings.Builder
			if err := Run(t.Context(), Options{Session: s, Room: "go", In: in, Out: &out, Script: script}); err != nil {
				t.Fatal(err)
			}
			if got := strings.Count(out.String(), "* The server needs attention: the daily backup is overdue."); got != want {
				t.Errorf("script %t: got %d notices, want %d:\n%s", script, got, want, &out)
			}
		})
	}
}
