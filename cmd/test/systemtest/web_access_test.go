package systemtest

import (
	"net/http"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/client/chat"
	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

// signUpInTeam registers a user in a browser.
func (team *externalTeam) signUpInTeam(name string) *tab {
	code := deviceCode.FindString(team.operate(0, "", "invite"))
	return startChromium(team.t).signUp(startWeb(team.t, team.dir, team.addr()).addr("url")+"/#invite="+code, name)
}

func TestLongWebOperatorRevokesEveryWebhook(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	team := startExternalTeam(t)
	hooks := map[string]string{} // URLs by their titles in the list
	for title, s := range map[string]*client.Session{"hook-private of mia": team.mia, "hook-private of olga": team.olga} {
		team.retry(func() error {
			hook, err := s.NewHook(testContext(t), s.User(), sharedRoom, false)
			hooks[title] = hook.Address
			return err
		})
	}
	hooks["hook-general of alerts"] = webhookURL.FindString(team.operate(0, "/hook/", "webhook create alerts general"))
	_, err := team.mia.Webhooks(testContext(t), "")
	expectRefusal(t, "a member lists all webhooks", err, comms.CodeNotAllowed)
	devices, err := team.mia.Devices(testContext(t))
	team.must(err)
	removal := comms.ChangeName{User: "mia", Do: comms.RemoveKey, Device: devices[0].Name}
	expectRefusal(t, "an operator removes a device", team.olga.ChangeName(testContext(t), removal), comms.CodeNotAllowed)
	if _, err := (chat.Admin{Session: team.olga}).Run(testContext(t), "webhooks revoke mia nothing"); err == nil {
		t.Error("an unknown webhook was revoked")
	}

	p := team.signUpInTeam("ada")
	p.click("#me", "")
	p.see("dialog", "this browser")
	p.seeNone("[data-panel=admin]")
	team.operate(0, "", "operator add ada")
	p.click("[data-panel=admin]", "")
	p.see("dialog .list", "mia")
	p.click(".tabs button", "Webhooks")
	p.see("dialog .list", "posts to a private room · created by mia")
	p.saveScreenshot("admin-webhooks")
	page := p.eval("document.documentElement.outerHTML")
	for title, address := range hooks {
		if _, secret, _ := strings.Cut(address, "/hook/"); strings.Contains(page, secret) || strings.Contains(page, sharedRoom) {
			t.Errorf("the page reveals the URL or the room of %s", title)
		}
		p.click("dialog [aria-label='Revoke "+title+"']", "")
		p.see(".confirmation", title+" is revoked")
		await(t, "the end of "+title, func() bool {
			status, _ := request(t, http.MethodPost, address, "", "hi")
			return status == http.StatusNotFound
		})
	}
	p.see("dialog", "There are no webhooks")
	team.operate(0, "", "operator remove ada")
	p.see("dialog", "Only operators can administer")
}

func TestLongWebOwnerRemovesAMember(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	team := startExternalTeam(t)
	p := team.signUpInTeam("ada")
	team.retry(func() error { return team.olga.Invite(testContext(t), "ada", sharedRoom) })
	postAll(t, team.mia, sharedRoom, "hello from mia")
	p.click("#rooms a", comms.RoomTitle(sharedRoom, "ada"))
	p.see("#rows", "hello from mia")
	p.click("#rows [data-panel=user][data-text=mia]", "")
	p.see("dialog", "Send a direct message")
	p.seeNone("dialog .danger")
	team.setRole(sharedRoom, "ada", comms.RoleOwner) // The open dialog follows.
	p.click("dialog button", "Remove from this room")
	p.see("#rows", "removed mia from the room")
	expectRefusal(t, "the removed member", readRoomAs(t, team.mia, sharedRoom), comms.CodeNoRoom)

	p.say("/kick mia")
	p.see("body", "mia is not a member of this room")
	p.click("#rooms a", "general")
	p.see("#header", "general")
	p.eval("void ($('#input').value = '')")
	p.say("/kick mia")
	p.see("body", "anyone can rejoin a public room")
}

func TestRemovedExternalUserCannotReuseTheInvitation(t *testing.T) {
	t.Parallel()
	team := startExternalTeam(t)
	code := deviceCode.FindString(team.operate(0, "", "invite --uses 9 --external --room "+sharedRoom))
	team.must(readRoomAs(t, team.register("eve", code), sharedRoom))
	team.registerAtShard("pending", code) // A user who has yet to enter the room suspends nothing.
	team.register("pat", code)
	for _, role := range []string{"", comms.RoleBanned} {
		team.setRole(sharedRoom, "eve", role)
		awaitOutput(t, t.TempDir(), exitFailed, "is suspended", "user", "register", "--router", team.addr(), "--code", code, "evelyn")
	}
	team.setRole(sharedRoom, "eve", comms.RoleMember)
	team.must(readRoomAs(t, team.register("tia", code), sharedRoom))
}
