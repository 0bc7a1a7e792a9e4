package chat

import (
	"slices"
	"time"

	"positivity-exchange/client/textio"
	"positivity-exchange/comms"
)

// problemMinAge hides the faults that a restart or a failover causes briefly.
const problemMinAge = 5 * time.Minute

// serverProblems describes the lasting problems in a status report, for operators.
func serverProblems(report comms.StatusReport, now time.Time) (problems []string) {
	for _, f := range report.Faults {
		if now.Sub(time.UnixMilli(f.Since)) >= problemMinAge {
			problems = append(problems, textio.OneLine(f.What))
		}
	}
	if slices.ContainsFunc(report.Members, func(m comms.MemberStatus) bool { return m.DiskFree < m.DiskSize/10 }) {
		problems = append(problems, "less than 10% of the disk is free")
	}
	slices.Sort(problems)
	return slices.Compact(problems)
}
