package chat

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/comms"
)

// Policy is a registration policy.
type Policy struct {
	Name  string // one of Policies
	Until int64  // when the policy reverts to open, in Unix milliseconds; 0 if never

	MinAge time.Duration // how long an account counts as new; 0 for the default, a day
}

// Effect describes who can join and who can post under the policy.
func (p Policy) Effect(private bool) string {
	newAccounts := "Accounts younger than " + comms.InWords(cmp.Or(p.MinAge, 24*time.Hour))
	switch {
	case p.Name == "known":
		return newAccounts + " can read but cannot post, including those that have already joined"
	case p.Name == "closed" && private:
		return "Nobody can join, even with an invitation. Members can still post"
	case p.Name == "closed":
		return "Nobody can join, even with an invitation. " + newAccounts + " cannot post"
	case private:
		return "Invited users can join and post"
	case p.Name == "invited":
		return "Only invited users can register. Guests can still read. " + newAccounts + " can post only if invited"
	}
	return "Anyone can join and post"
}

// Policies returns the names of the registration policies.
func Policies() []string { return []string{"open", "known", "invited", "closed"} }

// storedClosed is the protocol's name for the policy "closed".
const storedClosed = "shut"

func (a Admin) policy(ctx context.Context, name, rest string) (r AdminResult, err error) {
	if name == "" {
		report, err := a.Session.Status(ctx)
		return AdminResult{Policy: parsePolicy(report.Door)}, err
	}
	if !slices.Contains(Policies(), name) || rest != "" {
		return r, errAdminUsage
	}
	stored := strings.Replace(name, "closed", storedClosed, 1)
	r.Policy = &Policy{Name: name}
	return r, a.Session.ChangeName(ctx, comms.ChangeName{User: a.Session.User(), Do: comms.SetDoor, Value: stored})
}

// parsePolicy parses comms.StatusReport.Door.
func parsePolicy(text string) *Policy {
	name, options := cutWord(text)
	policy := &Policy{Name: strings.Replace(cmp.Or(name, "open"), storedClosed, "closed", 1)}
	for _, option := range strings.Fields(options) {
		if until, is := strings.CutPrefix(option, "until:"); is {
			policy.Until, _ = strconv.ParseInt(until, 10, 64) // An invalid time is not shown.
		}
		if age, is := strings.CutPrefix(option, "young:"); is {
			ms, _ := strconv.ParseInt(age, 10, 64) // An invalid age is shown as the default.
			policy.MinAge = time.Duration(ms) * time.Millisecond
		}
	}
	return policy
}
