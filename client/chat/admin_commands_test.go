package chat

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/comms"
)

// serveDirectory starts a server with the given accounts. The channel receives the changes that clients request.
func serveDirectory(t *testing.T, accounts ...comms.Profile) (*chattest.Server, chan comms.ChangeName) {
	f := chattest.ServeInBubble(t, "general", comms.PersonalRoom("ada"))
	f.GiveNames("team", map[string]string{})
	changes := make(chan comms.ChangeName, 10)
	f.Override = func(c comms.Command) comms.Event {
		switch c := c.(type) {
		case comms.ChangeName:
			changes <- c
			return comms.Done{Tag: c.Tag}
		case comms.ListDevices:
			return comms.DeviceList{Tag: c.Tag, Access: comms.AccountAccess{Bots: []string{"helper"}}}
		case comms.ListPeople:
			list := comms.PeopleList{Tag: c.Tag}
			for _, p := range accounts {
				isNamed := c.Users == nil || slices.Contains(c.Users, p.User)
				isInvited := c.InvitedBy == "" || c.InvitedBy == p.InvitedBy
				if isNamed && isInvited && p.User > c.After && strings.HasPrefix(p.User, c.Query) {
					list.People = append(list.People, p)
				}
			}
			return list
		}
		return nil
	}
	return f, changes
}

// outputOf runs a slash command, and returns its notice and the lines that it prints. It requires a synctest bubble.
func (a *frontEnd) outputOf(line string) string {
	before := len(a.st.Current().Lines)
	a.typed(line + "\n")
	a.settle()
	output := []string{a.st.Notice}
	for _, l := range a.st.Current().Lines[before:] {
		output = append(output, l.DisplayText())
	}
	return strings.TrimSpace(strings.Join(output, "\n"))
}

func TestAdminRequestsOnlyValidAndConfirmedChanges(t *testing.T) {
	accounts := []comms.Profile{
		{User: "ada", Operator: true},
		{User: "bob", InvitedBy: "ada"},
		{User: "eve", InvitedBy: "bob", Blocked: true},
	}
	for _, test := range []struct{ args, prints, change string }{
		{"", "/admin block NAME [REASON]", ""},
		{"frobnicate", "has no subcommand", ""},
		{"members", "ada: operator\n  bob: invited by ada\n  eve: blocked, invited by bob", ""},
		{"members after:bob b", "No account matches.", ""},
		{"member @Bob", "Bots: helper\nAccounts that this user invited:\n  eve:", ""},
		{"member zed", "no account is registered as zed", ""},
		{"member bob eve", "usage: /admin member NAME", ""},
		{"block", "usage: /admin block", ""},
		{"block ada", "cannot block your own account", ""},
		{"block zed for spam", "affects only a guest", comms.BlockName + " zed for spam"},
		{"unblock eve appealed", "eve is unblocked.", comms.UnblockName + " eve appealed"},
		{"invitations create many", "usage: /admin invitations", ""},
		{"invitations revoke", "usage: /admin invitations", ""},
		{"name", "The team has no name.", ""},
		{"name Tea Club", "The team is named Tea Club.", comms.SetTeamName + " ada Tea Club"},
		{"name off", "The team has no name.", comms.SetTeamName + " ada"},
		{"audit yesterday", "usage: /admin audit", ""},
		{"recover ada", "ada is an operator", ""},
		{"recover bob", "requires the cluster secret", ""},
		{"recover bob yes", "Link: https://chat.example.org/#link=bob.", comms.RecoverCode + " bob"},
	} {
		t.Run(test.args, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f, changes := serveDirectory(t, accounts...)
				a := startOnDevice(t, f, t.TempDir())
				a.opts.Web = "https://chat.example.org"
				if got := a.outputOf("/admin " + test.args); !strings.Contains(got, test.prints) {
					t.Errorf("printed %q, want %q", got, test.prints)
				}
				requested := ""
				for len(changes) > 0 {
					c := <-changes
					requested += strings.TrimSpace(c.Do + " " + c.User + " " + c.Why + c.Value)
				}
				if requested != test.change {
					t.Errorf("requested %q, want %q", requested, test.change)
				}
			})
		})
	}
}

func TestAdminRequiresTheOperatorRole(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, _ := serveDirectory(t, comms.Profile{User: "ada"})
		const want = "only operators"
		if got := startOnDevice(t, f, t.TempDir()).outputOf("/admin members"); !strings.Contains(got, want) {
			t.Errorf("printed %q, want %q", got, want)
		}
	})
}
