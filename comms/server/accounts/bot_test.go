package accounts

import (
	"testing"
	"time"

	"positivity-exchange/comms"
)

// teamWithBot returns establishedTeam with the member bob, and ada's bot helper. The bot has the token T, and webhooks
// for a public and a private room.
func teamWithBot(t *testing.T) *Directory {
	d := establishedTeam(t)
	applyNow(t, d, serverChange(comms.SetAccess, AccessPublic), comms.ChangeName{User: "bob", Do: comms.ClaimName, Key: "bob"})
	applyNow(t, d, asUser("ada", comms.AddBot, "T"))
	for _, room := range []string{"general", "board~k3f9q2x7"} {
		hook := asUser("ada", comms.AddHook, room)
		hook.Code = comms.HookKey(room)
		applyNow(t, d, hook)
	}
	return d
}

// asUser returns a change of the bot helper, as a router forwards it.
func asUser(user, do, value string) comms.ChangeName {
	return comms.ChangeName{User: "helper", Do: do, By: user, Key: user, Value: value, Device: "token"}
}

// request passes a change through the checks of a router and a shard, and returns the code of its rejection.
func request(d *Directory, user, key string, c comms.ChangeName) string {
	var err error
	if c.By, err = d.Authorize(c, user, key); err != nil {
		return comms.AsError(err).Code
	}
	c.Key = key
	return applyAt(d, time.Now(), c)
}

func TestWhoManagesABot(t *testing.T) {
	const denied = comms.CodeNotAllowed
	for _, tc := range []struct{ do, value, owner, operator, other, itself string }{
		{comms.AddBot, "U", "", comms.CodeNameTaken, comms.CodeNameTaken, denied},
		{comms.AddHook, "general", "", denied, denied, denied},
		{comms.AddReader, "general", denied, denied, denied, denied},
		{comms.RemoveKey, "", "", "", denied, denied},
		{comms.RetireBot, "", "", "", denied, denied},
		{comms.AdoptBot, "", "", denied, denied, denied},
		{comms.SetDisplayName, "Help Desk", "", denied, denied, ""},
		{comms.AddCode, "", denied, denied, denied, denied},
		{comms.RecoverCode, "", denied, denied, denied, denied},
		{comms.Invite, "", denied, denied, denied, denied},
	} {
		for user, want := range map[string]string{"ada": tc.owner, "olga": tc.operator, "bob": tc.other, "helper": tc.itself} {
			c, key := asUser("", tc.do, tc.value), user
			c.Code, c.Places = comms.HookKey("new"), 1
			if user == "helper" {
				key = "T"
			}
			if got := request(teamWithBot(t), user, key, c); got != want {
				t.Errorf("%s by %s: got %q, want %q", tc.do, user, got, want)
			}
		}
	}
	if got := applyAt(teamWithBot(t), time.Now(), comms.ChangeName{User: "helper", Do: comms.AppointName}); got != denied {
		t.Errorf("making a bot an operator: got %q", got)
	}
}

func TestAdoption(t *testing.T) {
	newDevice := comms.ChangeName{User: "ada", Do: comms.AddKey, Key: "ada", Code: "code"}
	recovery := comms.ChangeName{User: "ada", Do: comms.RecoverCode, Code: "code"}
	byOperator := recovery
	byOperator.By, byOperator.Key = "olga", "olga"
	for name, tc := range map[string]struct {
		loss         []comms.ChangeName
		adopter      string
		wantConfined bool
	}{
		"an operator, after a block":              {[]comms.ChangeName{{User: "ada", Do: comms.BlockName}}, "olga", true},
		"the owner, after a recovery":             {[]comms.ChangeName{recovery, newDevice}, "ada", false},
		"the owner, after an operator's recovery": {[]comms.ChangeName{byOperator, newDevice}, "ada", true},
	} {
		t.Run(name, func(t *testing.T) {
			d := teamWithBot(t)
			applyNow(t, d, tc.loss...)
			if list, err := d.People(comms.ListPeople{Users: []string{"helper"}}, false); err != nil || !list.People[0].Stopped {
				t.Errorf("other users get %+v, %v; want a stopped bot", list, err)
			}
			for _, c := range []comms.ChangeName{asUser("", comms.AddBot, "U"), asUser("", comms.AddHook, "general")} {
				if request(d, tc.adopter, tc.adopter, c) == "" {
					t.Errorf("%s works before the adoption", c.Do)
				}
			}
			if got := request(d, "bob", "bob", asUser("", comms.AdoptBot, "")); got != comms.CodeNotAllowed {
				t.Errorf("adoption by another member: got %q", got)
			}
			applyNow(t, d, asUser(tc.adopter, comms.AdoptBot, ""), asUser(tc.adopter, comms.AddBot, "U"))
			d = reloaded(t, d)
			if owner, confined := d.BotOwner("helper"); owner != tc.adopter || confined != tc.wantConfined {
				t.Errorf("got the owner %s, confined %t", owner, confined)
			}
			for key, want := range map[string]bool{
				"T": false, "U": true, comms.HookKey("general"): true, comms.HookKey("board~k3f9q2x7"): !tc.wantConfined,
			} {
				if got := d.CheckLogin("helper", key) == nil; got != want {
					t.Errorf("the credential %s works: %t, want %t", key, got, want)
				}
			}
		})
	}
}

func TestWhoCreatesBots(t *testing.T) {
	second := comms.ChangeName{User: "second", Do: comms.AddBot}
	for name, restriction := range map[string]comms.ChangeName{
		"the setting":             serverChange(comms.SetBotCreators, "operators"),
		"restricted registration": serverChange(comms.SetDoor, PolicyInvited),
	} {
		d := teamWithBot(t)
		applyNow(t, d, restriction)
		d = reloaded(t, d)
		if got := request(d, "bob", "bob", second); got != comms.CodeNotAllowed {
			t.Errorf("%s: a member gets %q", name, got)
		}
		if got := request(d, "olga", "olga", second); got != "" {
			t.Errorf("%s: an operator gets %q", name, got)
		}
	}
}

func TestOperatorsDoNotSeeThePrivateRoomsOfABot(t *testing.T) {
	d := teamWithBot(t)
	for user, want := range map[string]string{"ada": "board~k3f9q2x7", "olga": "(private room)"} {
		if bots, _ := d.Bots(user); len(bots) != 1 || bots[0].Devices[2].Room != want {
			t.Errorf("%s sees %+v, want the room %s", user, bots, want)
		}
	}
	if bots, _ := d.Bots("bob"); len(bots) != 0 {
		t.Errorf("another member sees %+v", bots)
	}
}

func TestDeletedBotNeverReturns(t *testing.T) {
	d := teamWithBot(t)
	applyNow(t, d, asUser("ada", comms.RetireBot, ""))
	d = reloaded(t, d)
	for _, c := range []comms.ChangeName{
		asUser("olga", comms.UnblockName, ""), asUser("olga", comms.AdoptBot, ""), asUser("ada", comms.AdoptBot, ""), asUser("ada", comms.AddBot, "U"),
	} {
		if got := request(d, c.By, c.Key, c); got != comms.CodeNameBlocked {
			t.Errorf("%s by %s: got %q", c.Do, c.By, got)
		}
	}
	name := asUser("ada", comms.RetireBot, "").User
	if list, err := d.People(comms.ListPeople{Users: []string{name}}, true); err != nil || len(list.People) != 0 {
		t.Errorf("an operator gets %+v, %v; want no account to unblock", list, err)
	}
}
