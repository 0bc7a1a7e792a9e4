package systemtest

import (
	"regexp"
	"strings"
	"testing"
)

// TestExternalUserInTerminal follows an invited user through a promotion, a demotion and the loss of the last room.
func TestExternalUserInTerminal(t *testing.T) {
	t.Parallel()
	c := startTeam(t, t.TempDir(), []string{"s1"})
	office := newTerminal(t)
	await(t, "ada's account", func() bool {
		_, code := pxInHome(strings.TrimPrefix(office.env[0], "XDG_STATE_HOME="), "user", "register", "--router", c.router, "ada")
		return code == 0
	})
	c.admin("operator add", "ada")
	c.makePrivate()
	ada := office.client("ada", 200, 40, "--router", c.router, "--user", "ada")
	ada.seeText("1 here")
	ada.line("/private board Plans")
	ada.seeText("[board]  Plans")
	ada.line("the plan")
	ada.line("/invite-code external")
	codePattern := regexp.MustCompile(`\b\w{4}-\w{4}-\w{4}\b`)
	code := codePattern.FindString(ada.see("the code", codePattern.MatchString))

	pat := newTerminal(t).client("pat", 100, 30, "--router", c.router)
	pat.seeText("Enter connects")
	pat.typeText("pat " + code)
	pat.seeText(code)
	pat.keys("Enter")
	if screen := pat.seeText("the plan"); strings.Contains(screen, "general") {
		t.Errorf("the external user sees a public room:\n%s", screen)
	}
	pat.line("hello team")
	ada.seeText("[external] hello team")
	ada.seeText("External users read this room: pat")

	office.open("send", 100, 10, pxBinary()+" send --router "+c.router+" --user ada --to pat").seeText("External users read this conversation")

	c.admin("user promote", "pat")
	pat.seeText(" general")
	pat.line("/join general")
	pat.seeText("#general  Everything")
	pat.typeText("a draft")
	pat.seeText("▸ a draft")
	ada.line("/admin demote pat yes")
	pat.seeText("not sent to #general: a draft")

	ada.line("/kick pat")
	pat.seeText("You are not in any room")
	ada.see("no notice", func(screen string) bool { return !strings.Contains(screen, "External users read this room") })
	ada.line("/join general")
	ada.seeText("#general  Everything")
	ada.typeText("@pat ")
	ada.seeText("Notifies nobody. Not a member: pat")
	ada.line("hello")
	ada.seeText("your message does not reach pat")
	ada.line("/dm pat are you there")
	pat.seeText("are you there")
	pat.line("still here")
	ada.seeText("[external] still here")
}
