package systemtest

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"positivity-exchange/resources/testkit/testlevel"
)

const zoneIsUnknown = "your time zone is unknown; set it first, as in /set timezone Europe/Berlin"

// TestSSHUserSchedulesOnlyInAKnownZone runs the full-screen client and line mode over OpenSSH.
func TestSSHUserSchedulesOnlyInAKnownZone(t *testing.T) {
	t.Parallel()
	h := startSSH(t, useSharedCluster(t, "sshzones"))
	key, term := h.newKey("zonia", "ed25519"), newTerminal(t)
	open := func(name, terminal, options string) *pane {
		arguments := strings.Join(h.ssh("zonia", key)[1:], " ")
		return term.open(name, 120, 30, "TERM="+terminal+" exec ssh "+options+" "+arguments)
	}
	const line = "/schedule 9am: Good morning"
	screen := open("screen", "xterm-256color", "")
	screen.seeRegistered("zonia")
	screen.line("/join sshzones")
	screen.seeText("#sshzones  ")
	screen.line(line)
	screen.seeText(zoneIsUnknown)
	screen.seeText(line)

	for i, c := range []struct{ options, line, want string }{
		{"", line, zoneIsUnknown},
		{"", "/schedule in 2h: a delay", "Scheduled for"},
		{"-o SetEnv=TZ=Asia/Tokio", line, zoneIsUnknown},
		{"-o SetEnv=TZ=Asia/Kolkata", line, "09:00 IST to #"},
	} {
		lines := open(fmt.Sprint("lines", i), "dumb", c.options)
		lines.seeText("in line mode")
		lines.line(c.line)
		lines.seeText(c.want)
	}

	screen.keys("C-u")
	screen.line("/set timezone Asia/Tokyo")
	screen.seeText("on all your devices")
	screen.keys("C-y")
	screen.seeText(line)
	screen.keys("Enter")
	screen.seeText("09:00 JST to #sshzones")
}

func TestScriptWithInvalidTZRequiresTheAccountsZone(t *testing.T) {
	t.Parallel()
	c, home := useSharedCluster(t, "scriptzones"), t.TempDir()
	if out, exit := pxInHome(home, "user", "register", "--router", c.router, "zita"); exit != 0 {
		t.Fatalf("%d, %s", exit, out)
	}
	for _, step := range []struct {
		line, want string
		exit       int
	}{
		{"/schedule 9am: Good morning", zoneIsUnknown, exitFailed},
		{"/set timezone Asia/Tokyo", "on all your devices", 0},
		{"/schedule 9am: Good morning", "09:00 JST to #scriptzones", 0},
	} {
		cmd := exec.Command(pxBinary(), "client", "--router", c.router, "--user", "zita", "--room", "scriptzones")
		cmd.Env = append(os.Environ(), "TZ=Asia/Tokio", "HOME="+home, "XDG_STATE_HOME="+home, "XDG_CONFIG_HOME="+home)
		cmd.Stdin = strings.NewReader(step.line + "\n")
		if out, errs, exit := runCommand(cmd); exit != step.exit || !strings.Contains(out+errs, step.want) {
			t.Errorf("%s: got %d, %s%s; want %d, %s", step.line, exit, out, errs, step.exit, step.want)
		}
	}
}

func TestLongWebSchedulesOnlyInAKnownZone(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	c := startTeam(t, t.TempDir(), []string{"s1"})
	ada := startChromium(t).newBrowser().open(startWeb(t, c.dir, c.router).addr("url") + "/#general")
	const unknownZone = `const resolve = Intl.DateTimeFormat.prototype.resolvedOptions
		Intl.DateTimeFormat.prototype.resolvedOptions = function() { return {...resolve.call(this), timeZone: 'Etc/Unknown'} }`
	ada.do("Page.addScriptToEvaluateOnNewDocument", params{"source": unknownZone})
	ada.reload()
	ada.submitLogin("ada")
	ada.see("#rows", "link a second device")
	ada.click("#input", "")
	ada.typeText("Good morning")
	ada.click("#schedule", "")
	ada.see("#schedule-draft", "Your time zone is unknown")
	ada.click("dialog button", "Tomorrow at 9:00")
	ada.see("#rejection", zoneIsUnknown)
	ada.seeInput("Good morning")
	ada.press("Escape", 0)

	ada.click("#input", "")
	ada.eval("$('#input').select()")
	ada.say("/set timezone Asia/Tokyo")
	ada.see("#notice", "on all your devices")
	ada.say("/schedule 9am: Good morning")
	ada.see("#notice", " JST to #general")
}
