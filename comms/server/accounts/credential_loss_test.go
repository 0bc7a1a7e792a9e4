package accounts

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/signon"
)

// credential is one way to create something that signs in, reads, posts or receives messages.
type credential struct {
	create comms.ChangeName      // User is the owner, and By the operator who creates it for the owner
	needs  []comms.ChangeName    // earlier changes that create requires
	works  func(*Directory) bool // uses the credential

	endedByOwner   string // the losses of the owner after which it does not work
	endedByCreator string // the same for losses of create.By
}

// credentials returns a row for each action and each kind of caller that creates a credential.
func credentials(t *testing.T, d *Directory) map[string]credential {
	type change = comms.ChangeName
	const (
		account  = "blocked deleted recovered expired"
		ofMember = account + " made-external made-external-by-provider made-internal-again"
		device   = account + " device-revoked signed-out"
		code     = "blocked unblocked block-elapsed deleted recovered expired device-revoked signed-out"
		role     = account + " demoted demoted-by-provider made-external-by-provider promoted-again unblocked block-elapsed"
	)
	hook := comms.HookKey("secret")
	accepts := func(c change) func(*Directory) bool {
		return func(d *Directory) bool { return applyAt(d, time.Now(), c) == "" }
	}
	logsIn := func(key string) func(*Directory) bool {
		return func(d *Directory) bool { return d.CheckLogin("ada", key) == nil }
	}
	addsDevice := func(user string) func(*Directory) bool {
		return func(d *Directory) bool {
			return accepts(change{User: user, Do: comms.AddKey, Key: "new", Code: "code"})(d) && d.CheckLogin(user, "new") == nil
		}
	}
	webhook := func(do, user, by, key, endedByOwner, endedByCreator string) credential {
		works := func(d *Directory) bool {
			_, isKnown := d.Webhook(hook)
			if err := d.CheckLogin(user, hook); isKnown != (err == nil) {
				t.Errorf("%s of %s: Webhook returns %t, but CheckLogin returns %v", do, user, isKnown, err)
			}
			return isKnown
		}
		create := change{User: user, Do: do, By: by, Key: key, Code: hook, Value: "general"}
		return credential{create: create, works: works, endedByOwner: endedByOwner, endedByCreator: endedByCreator}
	}
	deviceCode := change{User: "ada", Do: comms.AddCode, Key: "ada", Code: "code"}
	passkey := addPasskey("ada", "AAAA "+ed25519Key)
	botToken := change{User: "helper", Do: comms.AddBot, By: "ada", Key: "ada", Value: "T"}
	botWorks := func(key string) func(*Directory) bool {
		return func(d *Directory) bool {
			_, isWebhook := d.Webhook(key)
			return isWebhook || d.CheckLogin("helper", key) == nil
		}
	}
	invites := accepts(claimWithCode("nina", "code"))
	return map[string]credential{
		"first device": {create: claimWithCode("ada", ""), works: logsIn("ada"), endedByOwner: device},
		"second device": {
			create: change{User: "ada", Do: comms.AddKey, Key: "B", Code: "code"}, needs: []change{deviceCode},
			works: logsIn("B"), endedByOwner: account,
		},
		"browser or SSH key": {
			create: change{User: "ada", Do: comms.AdmitKey, Key: "B", Code: "code"}, needs: []change{deviceCode},
			works: logsIn("B"), endedByOwner: account,
		},
		"passkey": {create: passkey, works: accepts(usePasskey("B", 1)), endedByOwner: account},
		"browser of a passkey": {
			create: usePasskey("B", 1), needs: []change{passkey}, works: logsIn("B"), endedByOwner: account,
		},
		"browser at a new URL": {
			needs:  []change{passkey, usePasskey("B", 1)},
			create: change{User: "ada", Do: comms.ReplaceKey, Key: "C", Value: "B"}, works: logsIn("C"), endedByOwner: account,
		},
		"identity": {
			create: signOnAs("ada", "ada", "ada"), endedByOwner: "blocked deleted recovered",
			works: func(d *Directory) bool { return accepts(signOnAs("ada", "ada", "B"))(d) },
		},
		"browser of an identity": {
			needs:  []change{signOnAs("ada", "ada", "ada")},
			create: signOnAs("ada", "ada", "B"), works: logsIn("B"), endedByOwner: account,
		},
		"device code or link": {create: deviceCode, works: addsDevice("ada"), endedByOwner: code},
		"first code of an imported account": {
			create: change{User: "ivy", Do: comms.FirstCode, Code: "code"}, works: addsDevice("ivy"), endedByOwner: code,
		},
		"first link by email, with the secret": {
			create: change{User: "ivy", Do: comms.EmailFirstCode, Code: "code"}, works: addsDevice("ivy"), endedByOwner: code,
		},
		"first link by email, from an operator": { // The operator never learns the code.
			create: change{User: "ivy", Do: comms.EmailFirstCode, Code: "code", By: "olga", Key: "olga"},
			works:  addsDevice("ivy"), endedByOwner: code,
		},
		"email address": {
			needs: []change{
				{User: comms.OperatorUser, Do: comms.ChangeSettings, Value: "set smtp-url smtp://localhost"},
				{User: "ada", Do: comms.SetEmail, Key: "ada", Code: "mailed", Value: "ada@example.org"},
			},
			create: change{User: "ada", Do: comms.VerifyEmail, Key: "ada", Code: "mailed"},
			works:  func(d *Directory) bool { return d.GetsEmail("ada") }, endedByOwner: device,
		},
		"recovery code by the secret": {
			create: change{User: "ada", Do: comms.RecoverCode, Code: "code"}, works: addsDevice("ada"), endedByOwner: code,
		},
		"recovery code by an operator": {
			create: change{User: "ada", Do: comms.RecoverCode, Code: "code", By: "olga", Key: "olga"},
			works:  addsDevice("ada"), endedByOwner: code, endedByCreator: role,
		},
		"webhook by its owner":      webhook(comms.AddHook, "ada", "", "ada", ofMember, ""),
		"webhook by the secret":     webhook(comms.AddHook, "ada", "", "", ofMember, ""),
		"webhook by an operator":    webhook(comms.AddHook, "bot", "olga", "olga", "blocked deleted recovered", ""),
		"read token by its owner":   webhook(comms.AddReader, "ada", "", "ada", ofMember, ""),
		"read token by the secret":  webhook(comms.AddReader, "ada", "", "", ofMember, ""),
		"read token by an operator": webhook(comms.AddReader, "bot", "olga", "olga", "blocked deleted recovered", role),
		"operator's own read token": webhook(comms.AddReader, "olga", "", "olga", ofMember, ""),
		"token of a bot":            {create: botToken, works: botWorks("T"), endedByOwner: "blocked deleted", endedByCreator: ofMember},
		"webhook of a bot": {
			needs: []change{botToken}, create: change{User: "helper", Do: comms.AddHook, By: "ada", Key: "ada", Code: hook, Value: "general"},
			works: botWorks(hook), endedByOwner: "blocked deleted", endedByCreator: ofMember,
		},
		"ntfy topic": {
			create: change{User: "ada", Do: comms.SetPhone, Key: "ada", Value: "https://ntfy.example.org/topic"},
			works:  func(d *Directory) bool { return d.PushTarget("ada").URL != "" }, endedByOwner: account,
		},
		"Web Push subscription": {
			create: subscription(d, "ada", "secret"),
			works:  func(d *Directory) bool { return len(d.Subscriptions("ada", "")) > 0 }, endedByOwner: device,
		},
		// Invitations open no existing account, and are only suspended. Required single sign-on disables all of them.
		"invitation by a member": {
			create: change{User: "ada", Do: comms.Invite, Key: "ada", Code: "code", Places: 1},
			works:  invites, endedByOwner: "blocked deleted expired signed-in-again made-external made-external-by-provider",
		},
		"invitation that needs the role": {
			create: change{User: "olga", Do: comms.Invite, Key: "olga", Code: "code", Places: invitationQuota + 1},
			works:  invites, endedByOwner: account + " signed-in-again demoted demoted-by-provider made-external-by-provider",
		},
		"invitation by email": {
			create: change{User: "olga", Do: comms.EmailInvitation, Key: "olga", Code: "code", Value: "nina@example.org"},
			works:  invites, endedByOwner: "blocked deleted expired signed-in-again made-external-by-provider",
		},
		"external invitation": {
			create: inviteExternal("olga"),
			works:  invites, endedByOwner: account + " signed-in-again demoted demoted-by-provider made-external-by-provider",
		},
		"browser of an external identity": {
			needs:  []change{signOnAs("ada", "ada", "ada")},
			create: signOnAsExternal("ada", "B"), works: logsIn("B"), endedByOwner: account,
		},
	}
}

// loss is a way in which a user loses access or rights, and in some cases regains them.
type loss struct {
	needsDevice bool
	apply       func(t *testing.T, d *Directory, user string)
}

// losses expects that a user's first device has the username as its key and its name.
func losses() map[string]loss {
	do := func(changes ...comms.ChangeName) func(*testing.T, *Directory, string) {
		return func(t *testing.T, d *Directory, user string) {
			for _, c := range changes {
				c.User = user
				applyNow(t, d, c)
			}
		}
	}
	demote, block := comms.ChangeName{Do: comms.DismissName}, comms.ChangeName{Do: comms.BlockName}
	makeExternal := comms.ChangeName{Do: comms.MakeExternal}
	expire := func(t *testing.T, d *Directory, user string) {
		for _, e := range d.All() {
			if e.Name != user {
				applyNow(t, d, comms.ChangeName{User: e.Name, Do: comms.ExemptName})
			}
		}
		applyNow(t, d, requireEvery(time.Minute))
		time.Sleep(time.Minute) // on virtual time
	}
	return map[string]loss{
		"nothing":        {false, do()},
		"demoted":        {false, do(demote)},
		"promoted-again": {true, do(demote, comms.ChangeName{Do: comms.AppointName})},
		"blocked":        {false, do(block)},
		"unblocked":      {false, do(block, comms.ChangeName{Do: comms.UnblockName})},
		"deleted":        {false, do(comms.ChangeName{Do: comms.DeleteName})},
		"recovered":      {false, do(comms.ChangeName{Do: comms.RecoverCode, Code: "another"})},
		"expired":        {false, expire},
		"block-elapsed": {false, func(t *testing.T, d *Directory, user string) {
			applyNow(t, d, comms.ChangeName{User: user, Do: comms.BlockName, Value: "1m"})
			time.Sleep(time.Minute) // on virtual time
		}},
		"demoted-by-provider": {true, func(t *testing.T, d *Directory, user string) {
			applyNow(t, d, signOnAs(user, user, user, func(id *signon.Identity) { id.Role = signon.RoleMember }))
		}},
		"made-external":       {true, do(makeExternal)},
		"made-internal-again": {true, do(makeExternal, comms.ChangeName{Do: comms.MakeInternal})},
		"made-external-by-provider": {true, func(t *testing.T, d *Directory, user string) {
			applyNow(t, d, signOnAsExternal(user, user))
		}},
		"device-revoked": {true, func(t *testing.T, d *Directory, user string) {
			applyNow(t, d, comms.ChangeName{User: user, Do: comms.RemoveKey, Device: user})
		}},
		"signed-out": {true, func(t *testing.T, d *Directory, user string) {
			applyNow(t, d, comms.ChangeName{User: user, Do: comms.SignOutKey, Key: user})
		}},
		"signed-in-again": {true, func(t *testing.T, d *Directory, user string) {
			expire(t, d, user)
			// A change to an account must not drop a credential that is only suspended.
			applyNow(t, d, comms.ChangeName{User: "bot", Do: comms.UnblockName})
			applyNow(t, d, signOnAs(user, user, user))
		}},
	}
}

// establishedTeam returns a private server with the member ada, the operator olga and the imported account ivy.
func establishedTeam(t *testing.T) *Directory {
	d := New()
	d.Apply(comms.Position{Seq: 1, Epoch: 1}, Imported(ImportedUser{Name: "ivy", Email: "ivy@example.org"}, false), true)
	for _, user := range []string{"ada", "olga"} {
		c := comms.ChangeName{User: user, Do: comms.ClaimName, Key: user, Device: user}
		if code := applyAt(d, time.Now().AddDate(0, -1, 0), c); code != "" {
			t.Fatalf("%+v: %s", c, code)
		}
	}
	applyNow(t, d, comms.ChangeName{User: "olga", Do: comms.AppointName}, ofAda(comms.CreatePushKey, ""))
	applyNow(t, d, serverChange(comms.SetAccess, RecoveryOperators), serverChange(comms.SetAccess, AccessPrivate))
	return d
}

func TestEveryCredentialAfterEveryLoss(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		team := establishedTeam(t)
		for name, c := range credentials(t, team) {
			endings := map[string]string{c.create.User: c.endedByOwner}
			if c.create.By != "" {
				endings[c.create.By] = c.endedByCreator
			}
			for user, ending := range endings {
				for lost, l := range losses() {
					d := reloaded(t, team)
					c := credentials(t, d)[name] // A sign-in must be recent.
					applyNow(t, d, append(c.needs, c.create)...)
					e, _ := d.Entry(user)
					appliesToBots := slices.Contains([]string{"nothing", "blocked", "unblocked", "block-elapsed", "deleted"}, lost)
					if (l.needsDevice && len(e.Devices) == 0) || (e.Owner != "" && !appliesToBots) {
						continue
					}
					becomesExternal := lost == "made-external" || lost == "made-internal-again"
					if (e.Operator && becomesExternal) || (e.External && lost == "promoted-again") {
						continue // An account cannot be both external and an operator.
					}
					l.apply(t, d, user)
					want := !slices.Contains(strings.Fields(ending), lost)
					if got := c.works(reloaded(t, d)); got != want {
						t.Errorf("%s, after %s %s: works: got %t, want %t", name, user, lost, got, want)
					}
				}
			}
		}
	})
}

// Every credential is created by an action, so a new action fails this test until it has a row or is exempted here.
func TestEveryActionHasItsCredentialRows(t *testing.T) {
	createsNone := []string{
		comms.UseName, comms.UnclaimName, comms.LeaveName, comms.StayName, comms.DeleteName, comms.SignOutKey,
		comms.RemoveKey, comms.ExemptName, comms.RequireSignOn, comms.SetDisplayName, comms.SetPicture,
		comms.ClearProfile, comms.MovePicture,
		comms.NotePush, comms.DropSubscription, comms.KeepName, comms.UnkeepName, comms.BlockName,
		comms.UnblockName, comms.AppointName, comms.DismissName, comms.NoteAct, comms.NoteFiles, comms.RevokeInvitation, comms.SetDoor,
		comms.SetAccess, comms.SetTeamName, comms.FinishSetup, comms.PinPartition, comms.SetDefaultRooms, comms.SetCallURL,
		comms.RetireBot, comms.AdoptBot, comms.SetBotCreators, comms.StampPosts, comms.SetException, comms.SetAutoRebalance,
		comms.ChangeSettings,
		comms.MakeExternal, comms.MakeInternal, comms.AcceptInvitation, comms.OfferSignOn, comms.SetSignOnAge,
		comms.SignOnInvited, // It only registers, with the same kind of device as comms.SignOn.
		comms.SetEmail, comms.ConfigureEmail, comms.Unsubscribe, comms.NoteEmailed, comms.SuspendEmail, comms.TestEmail,
		// These credentials belong to the cluster, and no user creates or owns them.
		comms.CreatePushKey, comms.ResetPushKey, comms.SetHostKey, comms.ChangeSecret, comms.InviteOperator,
	}
	rows := slices.Collect(maps.Values(credentials(t, New())))
	for do, a := range actionTable() {
		if slices.Contains(createsNone, do) {
			continue
		}
		hasRow := func(byOperator bool) bool {
			return slices.ContainsFunc(rows, func(c credential) bool {
				return c.create.Do == do && (c.create.By != "") == byOperator
			})
		}
		if !hasRow(a.allows(anyAccount)) {
			t.Errorf("the action %q has no row in credentials", do)
		}
		if a.allows(operator|webhookOperator|recoveryOperator) && !hasRow(true) {
			t.Errorf("operators may use the action %q on other accounts, but credentials has no row for that", do)
		}
	}
}
