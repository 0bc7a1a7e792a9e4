package systemtest

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/client/access"
	"positivity-exchange/comms/linktext"
)

func TestClientJoinsFromALink(t *testing.T) {
	t.Parallel()
	c, setupCode := startNewServer(t)
	server := startWeb(t, c.dir, c.router).addr("url")
	ada, err := client.Connect(testContext(t), client.Options{Routers: []string{server}, User: "ada", Key: newKey(t), Claim: true, Code: setupCode})
	if err != nil {
		t.Fatal(err)
	}
	defer ada.Close()
	drainEvents(ada)
	linked := postAll(t, ada, "general", "the linked message")
	for i := range 150 {
		postAll(t, ada, "general", fmt.Sprint("later ", i))
	}
	out := awaitOutput(t, t.TempDir(), 0, "", "invite", "--uses", "9", "--router", c.router, "--data", c.dir)
	invitation := access.InvitationLink(server, regexp.MustCompile(`\w{4}-\w{4}-\w{4}`).FindString(out))
	permalink := linktext.Permalink(server, "general", linked)
	// device returns a function that runs px client in a new terminal of one device.
	device := func() func(args ...string) *pane {
		term, home, runs := newTerminal(t), t.TempDir(), 0
		return func(args ...string) *pane {
			runs++
			command := "exec env HOME=" + home + " XDG_STATE_HOME=" + home + " " + pxBinary() + " client"
			for _, arg := range args {
				command += " '" + arg + "'"
			}
			return term.open(fmt.Sprint("run", runs), 120, 30, command)
		}
	}

	run := device()
	w := run(invitation)
	w.seeText("to join with this link")
	w.keys("Enter")
	w.seeText("choose a username")
	w.line("ada")
	w.seeText("registered to another user")
	w.line("bob")
	w.seeText("PX_USER=bob")
	w.line("/quit")
	w.awaitExit()
	run(permalink).seeText("the linked message")

	w = device()()
	w.seeText("Which name")
	w.line("cyd " + invitation)
	w.seeText("cyd ▸")

	// A router that the user has chosen is used with the link's code.
	w = device()("--router", c.router)
	w.seeText("Which name")
	w.line("dan " + strings.Replace(invitation, server, "https://chat.px.test", 1))
	w.seeText("dan ▸")

	run = device()
	w = run("--plain", invitation)
	w.seeText("Username:")
	w.line("eli")
	w.seeText("PX_USER=eli")
	run("--plain").seeText("#general")
	run("--plain", permalink).seeText("the linked message")

	for _, flags := range [][]string{nil, {"--plain"}} {
		code, err := ada.NewDeviceCode(testContext(t))
		if err != nil {
			t.Fatal(err)
		}
		device()(append(flags, access.DeviceLink(server, "ada", code))...).seeText("PX_USER=ada")
	}
	awaitOutput(t, t.TempDir(), exitUsage, "--user NAME", "client", invitation)
	awaitOutput(t, t.TempDir(), exitUsage, "either a link or --router", "client", "--router", c.router, invitation)
}
