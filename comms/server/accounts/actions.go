package accounts

import (
	"net"
	"slices"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/limits"
)

// callers is the set of clients from which a router accepts an action. Shards accept actions only from nodes and from
// holders of the cluster secret.
type callers uint16

const (
	owner            callers = 1 << iota // the account's owner
	operator                             // an operator, unless the account is another operator's
	webhookOperator                      // an operator, if the name is unregistered or has only webhooks
	recoveryOperator                     // an operator; the handler checks the account
	gateway                              // a gateway, which has the cluster secret
	anyAccount                           // any account except a bot, for any name; the handler decides
	botOwner                             // the owner of the bot
	botOperator                          // an operator, if the account is a bot
	bot                                  // the bot itself, which is otherwise denied what an account's owner may do
	external                             // the owner of an external account, which is denied every other action

	nobody callers = 0
)

// action describes one value of comms.ChangeName.Do.
type action struct {
	callers callers
	quota   *limits.Quota                 // what a router charges to the caller; nil for nothing
	audit   func(comms.ChangeName) string // text for the audit log; nil for the action and the name, as in "block eve"

	// An action has one of these two handlers, unless the shard builds its record. Both run with Directory.mu held, and
	// their error is a *comms.Error.
	account accountHandler                                                    // changes a copy of the entry of ChangeName.User
	setting func(*Directory, comms.ChangeName, time.Time) (comms.Fact, error) // returns any other record to store

	ignoredIfDeleted bool // on a deleted account, the action succeeds and changes nothing
}

type accountHandler func(*Directory, *Entry, comms.ChangeName, time.Time) error

// onEntry adapts a handler that needs only the entry.
func onEntry(handle func(*Entry, comms.ChangeName, time.Time) error) accountHandler {
	return func(_ *Directory, e *Entry, c comms.ChangeName, now time.Time) error { return handle(e, c, now) }
}

// actionTable returns all account actions. A new action needs a constant and a case of checkAccountAction in package
// comms, a handler, and a row here. cmd/internal/app/testdata/account_actions.txt shows the result for each caller.
func actionTable() map[string]action {
	pushes := new(limits.PushQuota)
	devices := onEntry((*Entry).changeDevices)
	webhook := (*Directory).addWebhook
	profile := (*Directory).changeProfile
	settings := (*Directory).changeSettings
	return map[string]action{
		// Registration and deletion
		comms.ClaimName:   {callers: nobody, account: (*Directory).register},
		comms.UseName:     {callers: nobody, account: onEntry((*Entry).makePermanent)},
		comms.UnclaimName: {callers: owner, account: (*Directory).unregister},
		comms.LeaveName:   {callers: owner | external, account: onEntry((*Entry).requestDeletion)},
		comms.StayName:    {callers: owner | external, account: onEntry((*Entry).requestDeletion)},
		comms.DeleteName:  {callers: nobody, account: (*Directory).delete, ignoredIfDeleted: true},

		// Devices and codes
		comms.AddKey:      {callers: nobody, account: devices},
		comms.AdmitKey:    {callers: gateway, account: devices},
		comms.SignOutKey:  {callers: gateway, account: onEntry((*Entry).signOut)},
		comms.ReplaceKey:  {callers: gateway, account: onEntry((*Entry).replaceKey)},
		comms.RemoveKey:   {callers: owner | external | webhookOperator | botOwner | botOperator, account: devices},
		comms.AddCode:     {callers: owner | external, quota: new(limits.DeviceCodeQuota), account: devices},
		comms.FirstCode:   {callers: nobody, audit: describeFirstCode, account: (*Directory).setFirstCode},
		comms.RecoverCode: {callers: recoveryOperator, account: (*Directory).recoverAccount},
		comms.AddPasskey:  {callers: owner | external, quota: new(limits.PasskeyQuota), account: onEntry((*Entry).addPasskey)},
		comms.UsePasskey:  {callers: gateway, account: onEntry((*Entry).usePasskey)},
		comms.AddHook:     {callers: owner | webhookOperator | botOwner, audit: describeWebhook, account: webhook},
		comms.AddReader:   {callers: owner | webhookOperator, audit: describeWebhook, account: webhook},

		// Bots
		comms.AddBot:         {callers: anyAccount, quota: new(limits.AccountQuota), audit: describeBot, account: (*Directory).addBot},
		comms.RetireBot:      {callers: botOwner | botOperator, audit: describeBot, account: onEntry((*Entry).retireBot)},
		comms.AdoptBot:       {callers: anyAccount, audit: describeBot, account: (*Directory).adoptBot},
		comms.SetBotCreators: {callers: operator, audit: describeBot, setting: (*Directory).setBotCreators},
		comms.StampPosts:     {callers: owner | bot, setting: (*Directory).stampPosts},

		// Single sign-on
		comms.SignOn:        {callers: gateway, account: (*Directory).signOn},
		comms.SignOnInvited: {callers: gateway, account: (*Directory).signOn},
		comms.OfferSignOn:   {callers: gateway, setting: (*Directory).changeLinkedExpiry},
		comms.SetSignOnAge:  {callers: nobody, audit: describeSignOnSetting, setting: (*Directory).changeLinkedExpiry},
		comms.ExemptName:    {callers: nobody, audit: describeSignOnSetting, account: onEntry((*Entry).exempt)},
		comms.RequireSignOn: {callers: nobody, audit: describeSignOnSetting, setting: (*Directory).requireSignOn},

		// Profiles
		comms.SetDisplayName: {callers: owner | external | botOwner | bot, account: profile},
		comms.SetPicture:     {callers: owner | external | bot, account: profile},
		comms.MovePicture:    {callers: nobody, account: onEntry((*Entry).movePicture), ignoredIfDeleted: true},
		comms.ClearProfile:   {callers: operator, audit: describeClearProfile, account: profile},

		// Push notifications
		comms.SetPhone:         {callers: owner | external, quota: pushes, account: onEntry((*Entry).setPushTarget)},
		comms.SetSubscription:  {callers: owner | external, quota: pushes, account: (*Directory).subscribe},
		comms.NotePush:         {callers: nobody, account: onEntry((*Entry).notePush)},
		comms.DropSubscription: {callers: nobody, account: onEntry((*Entry).notePush)},
		comms.CreatePushKey:    {callers: gateway, setting: (*Directory).changePushKey},
		comms.ResetPushKey:     {callers: nobody, audit: describePushReset, setting: (*Directory).changePushKey},

		// Email. Package shard/mail limits the actions that send one.
		comms.SetEmail:        {callers: owner | external, account: onEntry((*Entry).setEmail)},
		comms.VerifyEmail:     {callers: owner | external, account: onEntry((*Entry).verifyEmail)},
		comms.ConfigureEmail:  {callers: owner | external, quota: pushes, account: onEntry((*Entry).configureEmail)},
		comms.Unsubscribe:     {callers: gateway, account: onEntry((*Entry).unsubscribe)},
		comms.EmailFirstCode:  {callers: operator, audit: describeEmail, account: (*Directory).emailFirstCode},
		comms.EmailInvitation: {callers: owner, audit: describeEmail, setting: (*Directory).emailInvitation},
		comms.TestEmail:       {callers: nobody, setting: (*Directory).testEmail},
		comms.NoteEmailed:     {callers: nobody, account: onEntry((*Entry).noteDelivery), ignoredIfDeleted: true},
		comms.SuspendEmail:    {callers: nobody, account: onEntry((*Entry).noteDelivery), ignoredIfDeleted: true},

		// Moderation
		comms.KeepName:    {callers: operator, account: onEntry((*Entry).reserve)},
		comms.UnkeepName:  {callers: operator, account: onEntry((*Entry).unreserve)},
		comms.BlockName:   {callers: operator, account: onEntry((*Entry).block), ignoredIfDeleted: true},
		comms.UnblockName: {callers: operator, account: onEntry((*Entry).unblock)},
		comms.AppointName: {callers: nobody, account: onEntry((*Entry).grantRole)},
		comms.DismissName: {callers: nobody, account: onEntry((*Entry).revokeRole)},
		comms.NoteAct:     {callers: nobody},

		// Invitations
		comms.Invite:           {callers: owner, audit: describeInvitation, setting: (*Directory).invite},
		comms.RevokeInvitation: {callers: owner, audit: describeRevocation, setting: (*Directory).revokeInvitation},
		comms.AcceptInvitation: {callers: owner | external, account: (*Directory).acceptInvitation},
		comms.InviteOperator:   {callers: nobody, audit: describeSettings, setting: (*Directory).inviteOperator},

		// External accounts
		comms.InviteExternal: {callers: owner, audit: describeExternal, setting: (*Directory).invite},
		comms.MakeExternal:   {callers: operator, audit: describeExternal, account: (*Directory).makeExternal},
		comms.MakeInternal:   {callers: operator, audit: describeExternal, account: onEntry((*Entry).makeInternal)},
		comms.SignOnExternal: {callers: gateway, account: (*Directory).signOn},

		// Settings of the cluster
		comms.SetDoor:      {callers: operator, audit: describePolicy, setting: (*Directory).changePolicy},
		comms.SetAccess:    {callers: nobody, audit: describeSettings, setting: settings},
		comms.SetTeamName:  {callers: operator, audit: describeSettings, setting: settings},
		comms.FinishSetup:  {callers: operator, audit: describeSettings, setting: settings},
		comms.SetHostKey:   {callers: gateway, setting: (*Directory).changeHostKey},
		comms.ChangeSecret: {callers: nobody, audit: describeRotation, setting: (*Directory).rotateSecret},
		comms.PinPartition: {callers: nobody},
		comms.NoteFiles:    {callers: nobody, audit: func(c comms.ChangeName) string { return c.Value }},

		comms.SetCallURL:      {callers: operator, audit: describeSettings, setting: (*Directory).changeCallURL},
		comms.SetDefaultRooms: {callers: operator, audit: describeSettings, setting: (*Directory).changeDefaultRooms},
		comms.ChangeSettings:  {callers: nobody, audit: describeStoredSettings, setting: (*Directory).changeStoredSettings},

		// Load balancing
		comms.SetException:     {callers: nobody},
		comms.SetAutoRebalance: {callers: nobody, audit: describeAutoRebalance, setting: (*Directory).setAutoRebalance},
	}
}

// allows reports whether a router accepts the action from any of the callers.
func (a action) allows(wanted callers) bool { return a.callers&wanted != 0 }

// IsAction reports whether a value of comms.ChangeName.Do has a row in the table of actions.
func IsAction(do string) bool {
	_, known := actionTable()[do]
	return known
}

// OperatorsMay reports whether the operator role, without the cluster secret, permits an action on other users' names.
func OperatorsMay(do string) bool { return actionTable()[do].allows(operator) }

// GatewaysMay reports whether a router accepts an action from a client that has the cluster secret.
func GatewaysMay(do string) bool { return actionTable()[do].allows(gateway) }

// QuotaOf returns the quota that a router charges for a change, if there is one.
func QuotaOf(c comms.ChangeName) (quota limits.Quota, counts bool) {
	charged := actionTable()[c.Do].quota
	unsubscribes := c.Do == comms.SetSubscription && c.Value == ""
	if charged == nil || unsubscribes {
		return 0, false
	}
	return *charged, true
}

// Payer returns whom the quotas of a logged-in user are charged to. On a public server, that is the address, because
// anyone can register more accounts. On a private server it is the account, because a whole office may share an address.
func (d *Directory) Payer(user string, from net.Addr) limits.Payer {
	if d.Private() {
		return limits.Payer{From: from, Account: user}
	}
	return limits.Payer{From: from}
}

// ErrNotOwner rejects a request that only the account's owner may send.
var ErrNotOwner = &comms.Error{
	Code:    comms.CodeNotAllowed,
	Message: "only registered users can manage devices, webhooks and push notifications; register a name first",
}

// Authorize checks that a router may forward a change from the user who logged in with key, which is "" for a guest.
// It returns the value for c.By. Change makes the checks that depend on the account. The error is a *comms.Error.
func (d *Directory) Authorize(c comms.ChangeName, user, key string) (by string, err error) {
	a := actionTable()[c.Do]
	needsRole := a.allows(operator|recoveryOperator) || (a.allows(webhookOperator|botOperator) && key != "")
	d.mu.RLock()
	target, isBot := d.byFoldedName[Fold(c.User)], d.byFoldedName[Fold(user)].Owner != ""
	managesBot := key != "" && d.managesBot(a, user, &target)
	d.mu.RUnlock()
	switch {
	case isBot && !a.allows(bot):
		return "", errBotMayNot
	case a.allows(owner) && key != "" && c.User == user:
		return "", nil
	case managesBot:
		return user, nil
	case !needsRole:
		return "", ErrNotOwner
	case !d.IsOperator(user, key):
		return "", ErrNotOperator
	}
	return user, nil
}

// checkOperator returns nil if c.By, an operator or the owner of a bot, may change e without the cluster secret.
func (d *Directory) checkOperator(a action, c comms.ChangeName, e *Entry) error {
	isOtherOperator := e.Operator && c.User != c.By
	sender := d.byFoldedName[Fold(c.By)]
	isLoggedIn := sender.Name == c.By && sender.deviceIndex(c.Key) >= 0 && !sender.isBlocked()
	switch {
	case sender.External: // The router has not seen the demotion yet.
		return ErrExternal
	case isLoggedIn && d.managesBot(a, c.By, e):
		return nil
	case !d.isOperator(c.By, c.Key):
		return ErrNotOperator
	case a.allows(operator) && !isOtherOperator: // A rogue operator must not be able to block the others.
		return nil
	case a.allows(recoveryOperator), a.allows(botOperator) && e.Owner != "":
		return nil
	case c.Do == comms.RemoveKey && slices.ContainsFunc(e.Webhooks, func(h Webhook) bool { return h.Device == c.Device }):
		return nil
	case a.allows(webhookOperator) && (e.WebhookOnly || e.isAvailable()): // An operator must not post as another user.
		return nil
	}
	return ErrNeedsSecret
}
