package chat

import (
	"context"
	"slices"
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/command"
	"positivity-exchange/client/markup"
	"positivity-exchange/client/state"
	"positivity-exchange/client/textio"
	"positivity-exchange/comms"
)

// Admin runs /admin, and prints the result. Without arguments, it lists the subcommands.
func (c *commands) Admin(args string) {
	web, zone := c.opts.Web, c.Location()
	if args == "" {
		for _, sub := range adminCommands() {
			if sub.name != "email" || c.State().Server.SendsEmail {
				c.Tell(c.State().ListItem("/admin " + sub.name + " " + sub.args + ": " + sub.does))
			}
		}
		return
	}
	st := c.State()
	args = completeReport(&st, args)
	c.Query(command.QueryOptions{Moderates: true}, func(ctx context.Context, s *client.Session) (command.Lines, error) {
		result, err := Admin{Session: s, Web: web}.Run(ctx, args)
		if result.Changed != "" {
			_, _ = st.Profiles.Fetch(ctx, s, result.Changed) // After an error, the mark follows within a minute.
		}
		return func(st state.State) []string { return result.lines(st, zone) }, err
	})
}

// lines returns the result as sanitized text.
func (r AdminResult) lines(st state.State, zone *time.Location) (lines []string) {
	add := func(parts ...string) { lines = append(lines, textio.OneLine(strings.Join(parts, ""))) }
	addItem := func(parts ...string) { add(st.ListItem(strings.Join(parts, ""))) }
	date := func(at time.Time) string { return at.In(zone).Format(time.DateOnly) }
	clock := func(ms int64) string { return time.UnixMilli(ms).In(zone).Format("2006-01-02 15:04") }
	addAccounts := func(accounts ...comms.Profile) {
		for _, p := range accounts {
			addItem(strings.TrimSuffix(p.User+": "+strings.Join(DescribeAccount(p, date), ", "), ": "))
		}
	}
	if r.Notice != "" {
		add(r.Notice)
	}
	if r.Code != "" {
		add("Code: ", r.Code)
	}
	if r.Link != "" {
		add("Link: ", r.Link)
	}
	if r.Member != nil {
		addAccounts(*r.Member)
	}
	addAccounts(r.Members...)
	for _, list := range r.Access {
		addItem(list.String())
	}
	if len(r.Invited) > 0 {
		add("Accounts that this user invited:")
		addAccounts(r.Invited...)
	}
	for _, i := range r.Invitations[:min(len(r.Invitations), maxInvitationsShown)] {
		addItem(describeInvitation(st, i, zone))
	}
	if len(r.Invitations) > maxInvitationsShown {
		add(olderInvitationsText(st, len(r.Invitations)))
	}
	for _, d := range r.Webhooks {
		addItem(d.Account, " ", d.Name, ": ", DescribeWebhook(st, d, date))
	}
	for _, row := range slices.Backward(r.Space) { // The sums and the largest rooms must not scroll away.
		addItem(row.Label, " · ", row.Detail())
	}
	for _, act := range r.Audit {
		addItem(clock(act.Time), " ", act.By, inParentheses(act.Device), " ", act.Did, inParentheses(act.Why))
	}
	if p := r.Policy; p != nil && p.Until != 0 {
		add("The registration policy is ", p.Name, " until ", clock(p.Until), ", and then ", p.Then, ".")
	} else if p != nil {
		add("The registration policy is ", p.Name, ".")
	}
	if r.Policy != nil {
		add(r.Policy.Effect(st.Server.Private), ".")
	}
	if m := r.Reported; m != nil {
		text := markup.Excerpt(m.Record, comms.MaxContent)
		if m.Deleted {
			text = "(deleted)"
		}
		add("Stored in ", st.Label(m.Room), " at ", clock(m.Time), inParentheses(m.Link), ", from ", m.User, ": ", text)
		args := Report{Room: m.Room, Seq: m.Seq}.Args()
		add("/admin ", args, " delete deletes the message, and /admin ", args, " block blocks ", m.User, ".")
	}
	if r.Next != "" {
		add("/admin ", r.Next, " lists more.")
	}
	return lines
}

// inParentheses returns a space and text in parentheses, or "" if text is empty.
func inParentheses(text string) string {
	if text == "" {
		return ""
	}
	return " (" + text + ")"
}
