package web

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"positivity-exchange/client/access"
	"positivity-exchange/client/chat"
	"positivity-exchange/client/markup"
	"positivity-exchange/comms"
)

// adminDialog is the state of the dialogs "admin" and "report". Their controls send the arguments of /admin: those that
// only read select the view, and the others run an action, after which the view is loaded again.
type adminDialog struct {
	view     string            // the arguments that load the view
	loaded   *chat.AdminResult // nil while the view is loading, or if that failed
	done     chat.AdminResult  // the result of the last action in this view
	acting   bool              // an action is running
	requests int               // identifies the newest request
}

// isAdminView reports whether the arguments of /admin change nothing.
func isAdminView(args string) bool {
	words := strings.Fields(args)
	if len(words) == 0 {
		return true
	}
	switch words[0] {
	case "members", "member", "audit", "space":
		return true
	case "invitations":
		return len(words) == 1 || words[1] == chat.ExternalFilter
	case "webhooks":
		return len(words) == 1 || words[1] != "revoke"
	case "policy":
		return len(words) == 1
	}
	return words[0] == "report" && len(words) == 3
}

// administer runs the arguments of /admin for the open dialog.
func (s *session) administer(args string) {
	d := s.panel.admin
	// Ignoring clicks during an action prevents a second one, and the loss of a link that is shown only once.
	if d == nil || d.acting {
		return
	}
	action := ""
	args = strings.TrimSpace(args)
	if isAdminView(args) {
		d.view, d.loaded = cmp.Or(args, "members"), nil
	} else {
		action = args
	}
	d.requests++
	d.done, d.acting, s.panel.err = chat.AdminResult{}, action != "", ""
	admin, view, request := chat.Admin{Session: s.chat.Session(), Web: s.opts.Web}, d.view, d.requests
	s.effects.RequestWithTimeout(chat.PageTimeout, func(ctx context.Context) func() {
		acting, cancel := context.WithTimeout(ctx, chat.PageTimeout-chat.RequestTimeout) // Loading the view needs the rest.
		defer cancel()
		done, failure := runAdminLines(acting, admin, action)
		loaded, err := admin.Run(ctx, view)
		if err == nil && view == "invitations" && admin.Session.Server().SendsEmail {
			loaded.Unsent, err = admin.Session.UsersAwaitingEmail(ctx)
		}
		if done.Changed != "" {
			s.handler.profiles.Fetch(ctx, admin.Session, done.Changed) //nolint:errcheck // the cache also refreshes itself
		}
		return func() {
			if s.panel.admin != d || d.requests != request {
				return
			}
			d.done, d.acting = done, false
			if err == nil {
				loaded.Policy = cmp.Or(done.Policy, loaded.Policy) // The router may not have read the change yet.
				if loaded.Member != nil && loaded.Member.User == done.Changed {
					loaded.Member.External = strings.HasPrefix(action, "demote")
				}
				d.loaded = &loaded
			}
			if err := cmp.Or(failure, err); err != nil {
				s.panel.err = errorText(err)
			}
		}
	})
}

// runAdminLines runs one subcommand per line until one fails. It returns the last result, with the notices of all.
func runAdminLines(ctx context.Context, admin chat.Admin, lines string) (done chat.AdminResult, err error) {
	for line := range strings.Lines(lines) {
		result, err := admin.Run(ctx, line)
		if err != nil {
			return done, err
		}
		result.Notice = strings.TrimSpace(done.Notice + " " + result.Notice)
		done = result
	}
	return done, nil
}

// adminPanel is the data of the templates in admin.html.
type adminPanel struct {
	Section  string // the view's subcommand
	Query    string // of the member list
	External bool   // the list has only external accounts or invitations
	Loaded   bool
	Notice   string     // confirms the last action
	Code     *codePanel // a new invitation or recovery link
	Empty    string     // explains an empty list
	Next     string
	Server   comms.ServerInfo

	BlockWarning, FirstLinkWarning string

	Acting bool     // an action is running
	Unsent []string // see chat.AdminResult

	Member           *adminAccount
	Members, Invited []adminAccount
	Access           []chat.AccessList
	Invitations      []adminEntry
	Webhooks         []adminEntry
	Audit            []adminEntry
	Space            []chat.SpaceRow
	Policies         []policyChoice
	PolicyEnds       string // when a temporary registration policy ends
	NextPolicy       string // the title of the policy that returns then
	LastBackup       string // empty if there is none
	Problems         []string
	Reported         *reportedMessage
}

// adminAccount is an account in the member list.
type adminAccount struct {
	comms.Profile
	Notes           string
	RecoveryWarning string
	DemotionWarning string
}

// adminEntry is an invitation, a webhook or an audit entry.
type adminEntry struct{ ID, Title, Detail string }

// policyChoice is the button for a registration policy.
type policyChoice struct {
	Name, Title, Effect string
	Selected            bool
}

// policyChoices returns the buttons for the policies. On a private server, open is the same as invited, and has none.
func policyChoices(current chat.Policy, private bool) (choices []policyChoice) {
	titles := map[string]string{"open": "Open", "known": "Waiting period", "invited": "By invitation", "closed": "Closed"}
	names := chat.Policies()
	if private {
		names = []string{"invited", "known", "closed"}
		current.Name = strings.Replace(current.Name, "open", "invited", 1)
	}
	for _, name := range names {
		policy := chat.Policy{Name: name}
		if name == current.Name {
			policy = current
		}
		choices = append(choices, policyChoice{name, titles[name], policy.Effect(private), name == current.Name})
	}
	return choices
}

// reportedMessage is the stored message that a report refers to.
type reportedMessage struct {
	Args                    string // of /admin, without an action
	Author, Where, Text     string
	Claimed                 string // the author according to the report, if that is wrong
	Deleted, CanBlockAuthor bool
}

func (s *session) adminPanel() adminPanel {
	d := s.panel.admin
	p := adminPanel{Notice: oneLine(d.done.Notice), Server: s.st.Server, Loaded: d.loaded != nil, BlockWarning: chat.BlockWarning}
	p.FirstLinkWarning, p.Acting = chat.FirstLinkWarning, d.acting
	p.Section, p.Query, _ = strings.Cut(d.view, " ")
	if strings.HasPrefix(p.Query, "after:") {
		_, p.Query, _ = strings.Cut(p.Query, " ")
	}
	p.Query, p.External = strings.CutPrefix(p.Query, chat.ExternalFilter)
	p.Query = strings.TrimSpace(p.Query)
	if d.done.Link != "" {
		qr := access.NewQRCode(d.done.Link)
		p.Code = &codePanel{Link: d.done.Link, QR: qr, Size: len(qr) + 8}
	}
	r := d.loaded
	if r == nil {
		return p
	}
	p.Empty, p.Next, p.Access, p.Unsent = r.Notice, r.Next, r.Access, r.Unsent
	p.Members, p.Invited = s.adminAccounts(r.Members...), s.adminAccounts(r.Invited...)
	if r.Member != nil {
		p.Member = &s.adminAccounts(*r.Member)[0]
	}
	for _, i := range r.Invitations[:min(len(r.Invitations), maxListed)] {
		detail := "Created by " + i.By + " · expires " + s.dateAndTime(i.Expires)
		if i.Suspended != "" {
			detail += " · suspended: " + i.Suspended
		}
		title := fmt.Sprintf("%d of %d used", i.Used, i.Uses)
		if i.Room != "" {
			title += " · external, for " + s.st.Label(i.Room)
		} else if i.External {
			title += " · external"
		}
		p.Invitations = append(p.Invitations, adminEntry{i.ID, oneLine(title), oneLine(detail)})
	}
	for _, hook := range r.Webhooks {
		detail := chat.DescribeWebhook(s.st, hook, func(at time.Time) string { return s.date(at, "2 Jan") })
		title := oneLine(hook.Name + " of " + hook.Account)
		p.Webhooks = append(p.Webhooks, adminEntry{oneLine(hook.Account + " " + hook.Name), title, oneLine(detail)})
	}
	for _, act := range r.Audit {
		detail := s.dateAndTime(act.Time)
		if act.Device != "" {
			detail += " · from " + act.Device
		}
		if act.Why != "" {
			detail += " · reason: " + act.Why
		}
		p.Audit = append(p.Audit, adminEntry{oneLine(act.By), oneLine(act.Did), oneLine(detail)})
	}
	if r.Policy != nil {
		p.Policies = policyChoices(*r.Policy, p.Server.Private)
		if r.Policy.Until != 0 {
			p.PolicyEnds = s.dateAndTime(r.Policy.Until)
			next := policyChoices(chat.Policy{Name: r.Policy.Then}, p.Server.Private)
			p.NextPolicy = next[slices.IndexFunc(next, func(c policyChoice) bool { return c.Selected })].Title
		}
	}
	p.Problems, p.Space = r.Problems, r.Space
	if r.LastBackup != 0 {
		p.LastBackup = s.dateAndTime(r.LastBackup)
	}
	if r.Reported != nil {
		p.Reported, p.Invited = s.reportedMessage(r.Reported), s.adminAccounts(d.done.Invited...)
	}
	return p
}

func (s *session) dateAndTime(ms int64) string {
	return s.date(time.UnixMilli(ms), "2 Jan") + ", " + s.clock(time.UnixMilli(ms))
}

func (s *session) adminAccounts(profiles ...comms.Profile) (accounts []adminAccount) {
	for _, p := range profiles {
		notes := chat.DescribeAccount(p, func(at time.Time) string { return s.date(at, "2 Jan") })
		accounts = append(accounts, adminAccount{
			p, oneLine(strings.Join(notes, " · ")), chat.RecoveryWarning(p.User), chat.DemotionWarning(p.User),
		})
	}
	return accounts
}

func (s *session) reportedMessage(m *chat.ReportedMessage) *reportedMessage {
	shown := &reportedMessage{
		Args: s.panel.admin.view, Author: oneLine(m.User), Text: markup.Excerpt(m.Record, comms.MaxContent),
		Where: s.st.Label(m.Room) + " · " + s.dateAndTime(m.Time), Deleted: m.Deleted,
		CanBlockAuthor: s.st.Server.Operator && !m.Taken && m.User != s.st.User && !s.st.Profiles.Get(m.User).Operator,
	}
	if l, loaded := s.st.Current().MessageOf(s.panel.Seq); loaded {
		if report, ok := chat.ParseReport(&s.st, l); ok && report.Author != m.User {
			shown.Claimed = report.Author
		}
	}
	return shown
}
