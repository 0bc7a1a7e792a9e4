package chat

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/comms"
)

func TestOnlyOperatorsAreToldOfLastingProblemsOnceADay(t *testing.T) {
	const notice = "The server needs attention: less than 10% of the disk is free; the daily backup is overdue."
	for operator, want := range map[bool]int{true: 2, false: 0} {
		synctest.Test(t, func(t *testing.T) {
			f, _ := serveDirectory(t, comms.Profile{User: "ada", Operator: operator})
			directory, now := f.Override, noon
			f.Override = func(c comms.Command) comms.Event {
				if _, is := c.(comms.Status); !is {
					return directory(c)
				}
				return comms.StatusReport{
					Members: []comms.MemberStatus{{Name: "s1", DiskFree: 9, DiskSize: 100}},
					Faults: []comms.Fault{
						{What: "the daily backup is overdue", Since: 1},
						{What: "a shard is restarting", Since: now.UnixMilli()},
					},
				}
			}
			a := startOnDevice(t, f, t.TempDir())
			a.settle()
			a.opts.Now = func() time.Time { return now }
			a.problems = problemChecks{}
			for _, later := range []time.Duration{0, firstProblemCheck, problemCheckEvery, problemReminder} {
				now = now.Add(later)
				a.checkServerProblems()
				a.settle()
			}
			got := 0
			for _, line := range a.st.Current().Lines {
				got += strings.Count(line.DisplayText(), notice)
			}
			if got != want {
				t.Errorf("operator %v: got %d notices, want %d", operator, got, want)
			}
		})
	}
}
