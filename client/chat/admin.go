package chat

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/access"
	"positivity-exchange/client/people"
	"positivity-exchange/client/refusal"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// adminPageSize is how many accounts or audit entries one request lists.
const adminPageSize = 50

// Admin runs the subcommands of /admin for all front ends. It uses only the operator's own session, so the cluster
// checks and audits every action.
type Admin struct {
	Session *client.Session
	Web     string // URL of the web client; empty: the routers are asked when a link is needed
}

// AdminResult is the outcome of a subcommand, which sets only the fields that concern it.
type AdminResult struct {
	Notice string // a confirmation, or the explanation of an empty list

	Member      *comms.Profile
	Members     []comms.Profile // a page of the member list
	Invited     []comms.Profile // the accounts that the user invited
	Invitations []comms.Invitation
	Audit       []comms.Act // newest first, reworded for display
	Policy      *Policy
	LastBackup  int64    // with Policy: see comms.StatusReport.LastBackup
	Problems    []string // with Policy: the server's lasting faults
	Reported    *ReportedMessage
	Next        string // the arguments of /admin that list the next page, if there is one
	Changed     string // the user whom the subcommand has demoted or promoted, and whose cached profile is outdated

	// A new invitation or recovery code. Servers store only its hash. Link is empty without a web client.
	Code, Link string
}

// adminCommand is a subcommand of /admin.
type adminCommand struct {
	name, args, does string
	run              func(a Admin, ctx context.Context, first, rest string) (AdminResult, error)
}

func adminCommands() []adminCommand {
	return []adminCommand{
		{"members", "[TEXT]", "list or find accounts", Admin.members},
		{"member", "NAME", "show an account, and the accounts that it invited", Admin.member},
		{"block", "NAME [REASON]", "block a user from the server", Admin.block},
		{"unblock", "NAME [REASON]", "lift a block", Admin.unblock},
		{"demote", "NAME", "make an account external", Admin.demote},
		{"promote", "NAME", "make an external account a full member", Admin.promote},
		{"invitations", "[create [COUNT], revoke ID]", "list, create or revoke invitations", Admin.invitations},
		{"policy", "[open, known, invited or closed]", "show or set the registration policy", Admin.policy},
		{"name", "[TEXT or off]", "show or set the team's name", Admin.teamName},
		{"rooms", "[ROOM ... or off]", "show or set the rooms in which new users start", Admin.defaultRooms},
		{"audit", "[NUMBER]", "list the audit log, or its entries before a number", Admin.audit},
		{"report", "[ROOM NUMBER] [delete, block [REASON]]", "show or act on a reported message", Admin.report},
		{"recover", "NAME", "create a login link for a locked-out user", Admin.recoverAccount},
	}
}

// errAdminUsage reports that a subcommand's arguments are invalid.
var errAdminUsage = errors.New("invalid arguments")

// Run runs a subcommand with its arguments.
func (a Admin) Run(ctx context.Context, line string) (AdminResult, error) {
	name, args := cutWord(line)
	all := adminCommands()
	i := slices.IndexFunc(all, func(c adminCommand) bool { return c.name == name })
	if i < 0 {
		return AdminResult{}, fmt.Errorf("/admin has no subcommand %q; /admin lists them", name)
	}
	// Room owners receive reports too. The other subcommands would partly work for any account, and mislead its user.
	if name != "report" {
		if err := a.requireOperator(ctx); err != nil {
			return AdminResult{}, err
		}
	}
	first, rest := cutWord(args)
	result, err := all[i].run(a, ctx, first, rest)
	if errors.Is(err, errAdminUsage) {
		err = fmt.Errorf("usage: /admin %s %s", name, all[i].args)
	}
	if err != nil {
		return AdminResult{}, err
	}
	return result, nil
}

// cutWord splits text after its first word.
func cutWord(text string) (word, rest string) {
	word, rest, _ = strings.Cut(strings.TrimSpace(text), " ")
	return word, strings.TrimSpace(rest)
}

// IsOperator reports whether the session's user has the operator role.
func IsOperator(ctx context.Context, s *client.Session) (bool, error) {
	if !s.Own() {
		return false, nil
	}
	list, err := s.People(ctx, comms.ListPeople{Users: []string{s.User()}})
	return len(list.People) == 1 && list.People[0].Operator, err
}

func (a Admin) requireOperator(ctx context.Context) error {
	is, err := IsOperator(ctx, a.Session)
	if refusal.Code(err) == comms.CodeUnknownType {
		return errors.New("administration requires a newer version of px on the server")
	}
	if err == nil && !is {
		return &client.RefusedError{Code: comms.CodeNotAllowed, Message: "only operators can administer this server"}
	}
	return err
}

// username returns the username that a user has typed, or errAdminUsage.
func username(typed string) (string, error) {
	name := strings.ToLower(strings.TrimPrefix(typed, "@"))
	if comms.CheckUserName(name) != nil {
		return "", errAdminUsage
	}
	return name, nil
}

// members lists a page of accounts. The first argument "after:NAME" continues a list.
func (a Admin) members(ctx context.Context, first, rest string) (r AdminResult, err error) {
	query := comms.ListPeople{Query: strings.TrimSpace(first + " " + rest), Limit: adminPageSize}
	if after, continues := strings.CutPrefix(first, "after:"); continues {
		query.After, query.Query = after, rest
	}
	list, err := a.Session.People(ctx, query)
	r.Members = list.People
	if list.Next != "" {
		r.Next = strings.TrimSpace("members after:" + list.Next + " " + query.Query)
	}
	if len(r.Members) == 0 {
		r.Notice = "No account matches."
	}
	return r, err
}

// account returns a user's profile, or nil if the name is not registered.
func (a Admin) account(ctx context.Context, user string) (*comms.Profile, error) {
	list, err := a.Session.People(ctx, comms.ListPeople{Users: []string{user}})
	if err != nil || len(list.People) == 0 {
		return nil, err
	}
	return &list.People[0], nil
}

func errNoAccount(user string) error { return errors.New("no account is registered as " + user) }

func (a Admin) member(ctx context.Context, typed, rest string) (r AdminResult, err error) {
	user, err := username(typed)
	if err != nil || rest != "" {
		return r, errAdminUsage
	}
	r.Member, err = a.account(ctx, user)
	if r.Member == nil {
		return r, cmp.Or(err, errNoAccount(user))
	}
	invited, err := a.Session.People(ctx, comms.ListPeople{InvitedBy: user})
	r.Invited = invited.People
	return r, err
}

// block blocks a user, and lists the accounts that the user invited, which may belong to the same person.
func (a Admin) block(ctx context.Context, typed, reason string) (r AdminResult, err error) {
	user, err := username(typed)
	if err != nil {
		return r, err
	}
	if user == a.Session.User() {
		return r, errors.New("you cannot block your own account")
	}
	account, err := a.account(ctx, user)
	if err != nil || account == nil && a.Session.Server().Private { // A private server has no guests to block.
		return r, cmp.Or(err, errNoAccount(user))
	}
	err = a.Session.ChangeName(ctx, comms.ChangeName{User: user, Do: comms.BlockName, Why: reason})
	switch {
	case refusal.Code(err) == comms.CodeNotAllowed && account != nil && account.Operator:
		return r, &client.RefusedError{Code: comms.CodeNotAllowed, Message: user + " is an operator, and blocking one requires the cluster secret"}
	case err != nil:
		return r, err
	case account == nil:
		return AdminResult{Notice: user + " is blocked. No account has this name, so the block affects only a guest."}, nil
	}
	invited, _ := a.Session.People(ctx, comms.ListPeople{InvitedBy: user}) // The block has succeeded in any case.
	notice := user + " is blocked."
	if bots, _ := people.BotsOf(ctx, a.Session, user); bots != nil {
		notice += " Their bots have stopped: " + strings.Join(bots, ", ") + ". An operator can adopt them."
	}
	return AdminResult{Notice: notice + a.rejoinWarning(ctx, account), Invited: invited.People}, nil
}

// rejoinWarning returns a sentence to append if the invitation that a blocked user has used may still work. Profiles
// name only the inviter, so any used invitation from that inviter counts.
func (a Admin) rejoinWarning(ctx context.Context, blocked *comms.Profile) string {
	active, _ := a.Session.Invitations(ctx) // After an error, only the warning is missing.
	mayHaveUsed := func(i comms.Invitation) bool { return i.By == blocked.InvitedBy && i.Used > 0 && i.Suspended == "" }
	if !slices.ContainsFunc(active, mayHaveUsed) {
		return ""
	}
	return " An invitation from " + blocked.InvitedBy + " is still active, so " + blocked.User +
		" may be able to join under another name. To prevent that, revoke the invitation."
}

func (a Admin) unblock(ctx context.Context, typed, reason string) (r AdminResult, err error) {
	user, err := username(typed)
	if err != nil {
		return r, err
	}
	account, err := a.account(ctx, user)
	if err != nil {
		return r, err
	}
	r.Notice = user + " is unblocked."
	if account == nil {
		r.Notice += " No account has this name."
	}
	return r, a.Session.ChangeName(ctx, comms.ChangeName{User: user, Do: comms.UnblockName, Why: reason})
}

// DemotionWarning describes what making an account external does, for a confirmation.
func DemotionWarning(user string) string {
	return "This removes " + user + " from all public rooms, permanently revokes the account's webhooks and tokens, " +
		"and stops its bots. " + user + " stays in private rooms and conversations."
}

func (a Admin) demote(ctx context.Context, typed, confirmed string) (r AdminResult, err error) {
	user, err := username(typed)
	if err != nil {
		return r, err
	}
	if confirmed == "yes" {
		r.Notice, r.Changed = user+" is now external.", user
		return r, a.Session.ChangeName(ctx, comms.ChangeName{User: user, Do: comms.MakeExternal})
	}
	account, err := a.account(ctx, user)
	if account == nil {
		return r, cmp.Or(err, errNoAccount(user))
	}
	return AdminResult{Notice: DemotionWarning(user) + " To confirm, use /admin demote " + user + " yes"}, nil
}

func (a Admin) promote(ctx context.Context, typed, rest string) (r AdminResult, err error) {
	user, err := username(typed)
	if err != nil || rest != "" {
		return r, errAdminUsage
	}
	r.Notice, r.Changed = user+" is now a full member, and can read all public rooms.", user
	return r, a.Session.ChangeName(ctx, comms.ChangeName{User: user, Do: comms.MakeInternal})
}

func (a Admin) invitations(ctx context.Context, do, arg string) (r AdminResult, err error) {
	uses, notNumber := strconv.Atoi(cmp.Or(arg, "1"))
	switch {
	case do == "" || do == "list" && arg == "":
		r.Invitations, err = a.Session.Invitations(ctx)
		slices.Reverse(r.Invitations)
		if len(r.Invitations) == 0 {
			r.Notice = "No active invitations."
		}
	case do == "create" && notNumber == nil:
		r.Code, err = a.Session.NewInvitation(ctx, uses)
		r.Notice = fmt.Sprintf("This invitation is shown only once, and expires in a week. Maximum uses: %d.", uses)
		if web := WebURL(ctx, a.Session, a.Web); web != "" {
			r.Link = access.InvitationLink(web, r.Code)
		}
	case do == "revoke" && arg != "":
		r.Notice = "The invitation is revoked."
		err = a.Session.ChangeName(ctx, Revocation(a.Session.User(), arg))
	default:
		err = errAdminUsage
	}
	return r, err
}

func (a Admin) teamName(ctx context.Context, first, rest string) (r AdminResult, err error) {
	name := strings.TrimSpace(first + " " + rest)
	if name == "" {
		name = a.Session.Server().Name
	} else {
		if name == "off" {
			name = ""
		}
		err = a.Session.ChangeName(ctx, comms.ChangeName{User: a.Session.User(), Do: comms.SetTeamName, Value: name})
	}
	if name == "" {
		return AdminResult{Notice: "The team has no name."}, err
	}
	return AdminResult{Notice: "The team is named " + name + "."}, err
}

func (a Admin) defaultRooms(ctx context.Context, first, rest string) (r AdminResult, err error) {
	rooms := strings.Fields(strings.NewReplacer("#", " ", ",", " ").Replace(strings.ToLower(first + " " + rest)))
	if len(rooms) == 0 {
		rooms = strings.Fields(a.Session.Server().DefaultRooms)
	} else {
		if slices.Equal(rooms, []string{"off"}) {
			rooms = nil
		}
		err = a.setDefaultRooms(ctx, rooms)
	}
	if len(rooms) == 0 {
		return AdminResult{Notice: "New users start in #" + state.General + " only."}, err
	}
	return AdminResult{Notice: "New users also start in #" + strings.Join(rooms, ", #") + "."}, err
}

func (a Admin) setDefaultRooms(ctx context.Context, rooms []string) error {
	for _, room := range rooms {
		if _, err := a.Session.Facts(ctx, room); err != nil {
			return fmt.Errorf("#%s cannot be a default room: %w", room, err)
		}
	}
	change := comms.ChangeName{User: a.Session.User(), Do: comms.SetDefaultRooms, Value: strings.Join(rooms, " ")}
	return a.Session.ChangeName(ctx, change)
}

func (a Admin) audit(ctx context.Context, number, rest string) (r AdminResult, err error) {
	before, err := strconv.ParseUint(cmp.Or(number, "0"), 10, 53)
	if err != nil || rest != "" {
		return r, errAdminUsage
	}
	acts, err := a.Session.Acts(ctx, before, adminPageSize+1)
	slices.Reverse(acts)
	if len(acts) > adminPageSize {
		acts = acts[:adminPageSize]
		r.Next = fmt.Sprint("audit ", acts[adminPageSize-1].Seq)
	}
	for _, act := range acts {
		act.Did = RewordAudit(act.Did)
		r.Audit = append(r.Audit, act)
	}
	if len(acts) == 0 {
		r.Notice = "The audit log has no entries."
	}
	return r, err
}

// RecoveryWarning describes what the recovery of a user's account does, for a confirmation.
func RecoveryWarning(user string) string {
	return "This signs " + user + " out on all devices. Your name appears on the profile of " + user +
		", and in every private conversation that the account opens."
}

// checkRecoverable returns why the cluster would reject a recovery, so that the operator is not asked to confirm it.
func (a Admin) checkRecoverable(ctx context.Context, user string) error {
	account, err := a.account(ctx, user)
	switch {
	case account == nil:
		return cmp.Or(err, errNoAccount(user))
	case account.Operator:
		return errors.New(user + " is an operator, and recovering one requires the cluster secret")
	case !a.Session.Server().Recovery:
		return errors.New("recovering accounts on this server requires the cluster secret; " +
			"to let operators do it, run px access --recovery operators")
	case account.Blocked:
		return errors.New(user + " is blocked, and cannot be recovered")
	case account.Owner != "":
		return errors.New(user + " is a bot, and cannot be recovered; its owner creates its tokens")
	case account.Bot:
		return errors.New(user + " exists only for webhooks, and cannot be recovered")
	}
	return nil
}

func (a Admin) recoverAccount(ctx context.Context, typed, confirmed string) (r AdminResult, err error) {
	user, err := username(typed)
	if err != nil {
		return r, err
	}
	if confirmed != "yes" {
		r.Notice = RecoveryWarning(user) + " To confirm, use /admin recover " + user + " yes"
		return r, a.checkRecoverable(ctx, user)
	}
	r.Code = comms.NewDeviceCode()
	change := comms.ChangeName{User: user, Do: comms.RecoverCode, Code: comms.HashDeviceCode(user, r.Code)}
	if err := a.Session.ChangeName(ctx, change); err != nil {
		return r, err
	}
	r.Notice = "Give this to " + user + " and nobody else. It signs in once, and expires in 4 hours."
	if web := WebURL(ctx, a.Session, a.Web); web != "" {
		r.Link = access.DeviceLink(web, user, r.Code)
	}
	return r, nil
}

// DescribeAccount returns an account's role and status, for a member list. date formats a day.
func DescribeAccount(p comms.Profile, date func(time.Time) string) (notes []string) {
	add := func(applies bool, note string) {
		if applies {
			notes = append(notes, note)
		}
	}
	add(p.Operator, "operator")
	add(p.External, "external")
	add(p.Bot && p.Owner == "", "bot")
	add(p.Owner != "", "bot of "+p.Owner)
	add(p.Blocked, "blocked")
	add(p.DeletionRequested != 0, "requested deletion on "+date(time.UnixMilli(p.DeletionRequested)))
	add(p.RecoveredBy != "", "recovered by "+p.RecoveredBy+" on "+date(time.UnixMilli(p.Recovered)))
	add(p.Registered != 0, "registered "+date(time.UnixMilli(p.Registered)))
	add(p.InvitedBy != "", "invited by "+p.InvitedBy)
	return notes
}
