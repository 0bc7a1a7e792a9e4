package chat

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/registration"
)

// Policy is a registration policy.
type Policy struct {
	Name  string // one of Policies
	Until int64  // when the policy ends, in Unix milliseconds; 0 if never
	Then  string // the Name of the policy that returns at Until

	MinAge time.Duration // how long an account counts as new; 0 for the default, a day
}

// Effect describes who can join and who can post under the policy.
func (p Policy) Effect(private bool) string {
	newAccounts := "Accounts younger than " + comms.InWords(cmp.Or(p.MinAge, registration.DefaultMinAge))
	switch {
	case p.Name == registration.Known:
		return newAccounts + " can read but cannot post, including those that have already joined"
	case p.Name == closedPolicy && private:
		return "Nobody can join, even with an invitation. Members can still post"
	case p.Name == closedPolicy:
		return "Nobody can join, even with an invitation. " + newAccounts + " cannot post"
	case private:
		return "Invited users can join and post"
	case p.Name == registration.Invited:
		return "Only invited users can register. Guests can still read. " + newAccounts + " can post only if invited"
	}
	return "Anyone can join and post"
}

// Policies returns the names of the registration policies.
func Policies() []string {
	return []string{registration.Open, registration.Known, registration.Invited, closedPolicy}
}

// closedPolicy is the name that users see for registration.Closed.
const closedPolicy = "closed"

func (a Admin) policy(ctx context.Context, name, rest string) (r AdminResult, err error) {
	if name == "" {
		report, err := a.Session.Status(ctx)
		problems := serverProblems(report, time.Now())
		return AdminResult{Policy: parsePolicy(report.Door), LastBackup: report.LastBackup(), Problems: problems}, err
	}
	if !slices.Contains(Policies(), name) || rest != "" {
		return r, errAdminUsage
	}
	stored := strings.Replace(name, closedPolicy, registration.Closed, 1)
	r.Policy = &Policy{Name: name}
	return r, a.Session.ChangeName(ctx, comms.ChangeName{User: a.Session.User(), Do: comms.SetDoor, Value: stored})
}

// parsePolicy parses comms.StatusReport.Door.
func parsePolicy(text string) *Policy {
	stored, _ := registration.Parse(text) // An empty or unknown policy counts as open.
	name := strings.Replace(cmp.Or(stored.State, registration.Open), registration.Closed, closedPolicy, 1)
	policy := &Policy{Name: name, MinAge: stored.MinAge}
	if !stored.Until.IsZero() {
		policy.Until = stored.Until.UnixMilli()
		policy.Then = strings.Replace(stored.Next().State, registration.Closed, closedPolicy, 1)
	}
	return policy
}

func (a Admin) callURL(ctx context.Context, first, rest string) (AdminResult, error) {
	template, err := a.changeSetting(ctx, comms.SetCallURL, a.Session.Server().CallURL, first+" "+rest)
	if template == "" {
		return AdminResult{Notice: "Calls are off."}, err
	}
	return AdminResult{Notice: "Calls use " + template + "."}, err
}
