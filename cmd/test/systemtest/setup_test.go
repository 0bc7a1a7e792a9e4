package systemtest

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"positivity-exchange/resources/testkit/testlevel"
)

// setupHost is a machineHost on which px up --setup runs.
type setupHost struct{ machineHost }

// start runs px up --setup. Its log includes its standard output.
func (h setupHost) start(flags ...string) *process {
	h.t.Helper()
	cmd := h.command(append([]string{"up", "--setup", "--http", "off", "--web-url", "https://chat.example.org"}, flags...)...)
	merged := exec.Command("sh", append([]string{"-c", `exec "$@" >&2`, "sh"}, cmd.Args...)...)
	merged.Env = cmd.Env
	p, _, err := spawn(h.t, merged)
	if err != nil {
		h.t.Fatal(err)
	}
	return p
}

func (h setupHost) startAlone() *process {
	return h.start("--shards", "1", "--listen", h.addr, "--gossip", "127.0.0.1:0")
}

// awaitSetupCode returns the code in the link that the process prints.
func awaitSetupCode(t *testing.T, p *process) string {
	t.Helper()
	var match []string
	await(t, "the setup link, and the advice for existing accounts", func() bool {
		select {
		case <-p.exited:
			t.Fatalf("px up --setup has exited:\n%s", p.log())
		default:
		}
		match = regexp.MustCompile(`(?m)^https://chat\.example\.org/#setup=(\S+)\n`).FindStringSubmatch(p.log())
		return match != nil && strings.Contains(p.log(), "px operator add NAME")
	})
	return match[1]
}

// expectOnlyGeneral checks that the server is private, and has one room.
func (h setupHost) expectOnlyGeneral() {
	h.t.Helper()
	h.expect(exitFailed, "private", "user", "register", "eve")
	if rooms := h.px("rooms", "--json"); strings.Count(rooms, `"name"`) != 1 || !strings.Contains(rooms, `"general"`) {
		h.t.Errorf("the rooms are %s, want only general", rooms)
	}
}

func TestLongKilledSetupCanBeFinished(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	h := setupHost{newFirstMachineHost(t)}
	early := h.startAlone()
	await(t, "the storage", func() bool {
		_, err := os.Stat(filepath.Join(h.data, "cluster.json"))
		return err == nil
	})
	early.kill()
	second := h.startAlone()
	replaced := awaitSetupCode(t, second)
	second.kill()

	third := h.startAlone()
	code := awaitSetupCode(t, third)
	h.expect(exitFailed, "", "user", "register", "--code", replaced, "eve")
	h.px("user", "register", "--code", code, "ada")
	h.expectOnlyGeneral()
	third.kill()

	last := h.startAlone()
	h.await("general", "rooms")
	h.expectOnlyGeneral()
	if strings.Contains(last.log(), "#setup=") {
		t.Errorf("a server with an operator printed a link:\n%s", last.log())
	}
}

func TestLongSetupRejectsAnExistingClusterUntilItIsPrivate(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	h := newFirstMachineHost(t)
	up := []string{"up", "--shards", "1", "--listen", h.addr, "--gossip", "127.0.0.1:0", "--http", "off"}
	for range 2 {
		p, err := launch(t, h.command(up...))
		if err != nil {
			t.Fatalf("%v\n%s", err, p.log())
		}
		h.await("introductions", "rooms")
		h.px("send", "--room", "general", "a guest may post")
		p.kill()
		h.expect(exitUsage, "px access private", append(up, "--setup")...)
	}

	p, err := launch(t, h.command(up...))
	if err != nil {
		t.Fatalf("%v\n%s", err, p.log())
	}
	h.await("introductions", "rooms")
	h.px("user", "register", "ada")
	h.px("operator", "add", "ada")
	h.px("access", "private", "--yes")
	p.kill()
	if p, err = launch(t, h.command(append(up, "--setup")...)); err != nil {
		t.Fatalf("%v\n%s", err, p.log())
	}
	h.await("a guest may post", "tail", "--no-follow", "--user", "ada", "general")
}

func TestSoakSetupOnThreeMachines(t *testing.T) {
	testlevel.Soak(t)
	t.Parallel()
	first, second, third := setupHost{newFirstMachineHost(t)}, newMachineHost(t), setupHost{newMachineHost(t)}
	replaced := awaitSetupCode(t, first.start("--machine", first.addr))
	token := strings.TrimSpace(first.px("machine", "token"))
	second.up("--join", token)
	code := awaitSetupCode(t, third.start("--machine", third.addr, "--join", token))
	first.await("10 of 10 streams have 3 current replicas", "machine", "list")
	third.expect(exitFailed, "", "user", "register", "--code", replaced, "eve")
	third.px("user", "register", "--code", code, "ada")
	third.expectOnlyGeneral()
}
