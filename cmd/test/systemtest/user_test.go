package systemtest

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// TestRegisteredNameIsExclusive checks that others cannot use the name, including guests who already did.
func TestRegisteredNameIsExclusive(t *testing.T) {
	c, willa, eve := useSharedCluster(t, "owned"), t.TempDir(), t.TempDir()
	t.Parallel()
	router := c.router
	step := func(home string, code int, want string, args ...string) {
		t.Helper()
		await(t, strings.Join(args, " ")+": "+want, func() bool {
			out, got := pxInHome(home, args...)
			return got == code && strings.Contains(strings.Join(strings.Fields(out), " "), want)
		})
	}
	guest := connectTo(t, "willa", router)
	if err := guest.Join(t.Context(), "owned", nil); err != nil {
		t.Fatal(err)
	}
	step(willa, 0, "registered ", "user", "--router", router, "register", "willa")
	for e := range guest.Events() { // until the guest is rejected
		if link, ok := e.(client.RouterLink); ok {
			var refused *client.RefusedError
			if errors.As(link.Err, &refused) && refused.Code == comms.CodeNameTaken {
				break
			}
		}
	}
	send := func(user string) []string {
		return []string{"send", "--router", router, "--user", user, "--room", "owned", "hi"}
	}
	step(willa, 0, "", send("willa")...)
	step(eve, exitFailed, "is registered to another user", send("willa")...)
	step(eve, exitFailed, "looks like willa", send("w-illa")...)
	step(eve, exitFailed, "is registered to another user", "user", "--router", router, "register", "willa")
	operator := func(words ...string) []string {
		return append(words, "--router", router, "--data", c.dir)
	}
	out, _ := pxInHome(eve, "tail", "--router", router, "--room", "owned", "--no-follow", "--json")
	if lines := strings.Split(strings.TrimSpace(out), "\n"); !strings.HasSuffix(lines[len(lines)-1], `"own":true}`) {
		t.Errorf("what willa has said is not shown as hers:\n%s", out)
	}
	step(eve, 0, "", operator("user", "block", "willa")...)
	step(willa, exitFailed, "blocked", send("willa")...)
	step(eve, 0, "", operator("user", "unblock", "willa")...)
	step(willa, 0, "", send("willa")...)
	const reserved = "the name px is reserved for system messages"
	step(eve, exitFailed, reserved, send("px")...)
	step(eve, exitFailed, reserved, send("p-x")...)
	step(eve, exitUsage, reserved, operator("user", "reserve", "p-x")...)
	step(eve, exitUsage, reserved, "user", "--router", router, "register", "px-")
	step(eve, 0, "", operator("user", "reserve", "deploy-bot")...)
	step(eve, 0, "", send("deploy-bot")...)
	step(eve, exitFailed, "reserved for bots", "user", "--router", router, "register", "deploy-bot")
	step(eve, exitFailed, "choose a name other than 0perator", "user", "--router", router, "register", "0perator")
	step(eve, 0, "willa 1 device", operator("user", "list")...)
	step(eve, 0, "deploy-bot reserved for bots without a key", operator("user", "list")...)
}

func TestRegistrationIgnoresDamagedServersFile(t *testing.T) {
	router, home := useSharedCluster(t).router, t.TempDir()
	t.Parallel()
	dir := filepath.Join(home, "positivity-exchange")
	if err := errors.Join(os.Mkdir(dir, 0o700), os.WriteFile(filepath.Join(dir, "servers.json"), []byte("damaged"), 0o600)); err != nil {
		t.Fatal(err)
	}
	await(t, "zara has her name", func() bool {
		out, code := pxInHome(home, "user", "--router", router, "register", "zara")
		return code == 0 && strings.Contains(out, "registered zara")
	})
}

// TestDeviceCodeWorksOnce has two devices use one code at the same time through different routers. It also covers
// recovery codes from operators.
func TestDeviceCodeWorksOnce(t *testing.T) {
	c := useSharedCluster(t, "computers")
	t.Parallel()
	routers := []string{c.router, c.relay}
	run := func(home string, n int, words ...string) (out string, code int) {
		return pxInHome(home, append(words, "--router", routers[n])...)
	}
	first := t.TempDir()
	await(t, "xena has her name", func() bool { _, code := run(first, 0, "user", "register", "xena"); return code == 0 })
	code := func(home string, words ...string) string {
		t.Helper()
		out, status := run(home, 0, words...)
		if status != 0 {
			t.Fatal(out)
		}
		return regexp.MustCompile(`\w{4}-\w{4}-\w{4}`).FindString(out)
	}
	for range 3 {
		device := code(first, "device", "add", "xena")
		var wg sync.WaitGroup
		outs, codes := make([]string, 2), make([]int, 2)
		for i := range outs {
			home := t.TempDir()
			wg.Go(func() {
				outs[i], codes[i] = run(home, i, "user", "register", "--code", strings.ToUpper(device), "xena")
			})
		}
		wg.Wait()
		for i := range outs {
			if codes[i] == 0 && codes[1-i] == 0 || codes[i] != 0 && (codes[1-i] != 0 || !strings.Contains(outs[i], "this code is wrong, already used")) {
				t.Errorf("%d: %s, %d: %s", codes[0], outs[0], codes[1], outs[1])
			}
		}
	}
	lost := t.TempDir()
	given := code(t.TempDir(), "user", "recover", "--data", c.dir, "xena")
	if out, status := run(lost, 1, "user", "register", "--code", given, "xena"); status != 0 {
		t.Error(out)
	}
	if out, status := pxInHome(lost, "send", "--router", routers[1], "--user", "xena", "--room", "computers", "hi"); status != 0 {
		t.Errorf("right after that: %s", out)
	}
	if out, status := run(t.TempDir(), 0, "device", "add", "xena"); status != exitFailed || !strings.Contains(out, "is registered to another user") {
		t.Errorf("a stranger's code: %d, %s", status, out)
	}
}

// TestKeyIsNotUsedAtNewAddressUnasked also checks that px explains how to confirm that it is the same cluster.
func TestKeyIsNotUsedAtNewAddressUnasked(t *testing.T) {
	c, home := useSharedCluster(t, "moved"), t.TempDir()
	t.Parallel()
	old, moved := c.router, c.relay
	await(t, "yves has her name", func() bool { _, code := pxInHome(home, "user", "--router", old, "register", "yves"); return code == 0 })
	send := func() (string, int) {
		return pxInHome(home, "send", "--router", moved, "--user", "yves", "--room", "moved", "hi")
	}
	await(t, "px says what to do", func() bool {
		out, code := send()
		return code == exitFailed && strings.Contains(out, "px user register --router "+moved+" --same-as "+old+" yves")
	})
	if out, code := pxInHome(home, "user", "register", "--router", moved, "--same-as", old, "yves"); code != 0 {
		t.Error(out)
	}
	if out, code := send(); code != 0 {
		t.Error(out)
	}
}

// TestBlockingEndsRunningCommands checks that they print the reason, and what was stored.
func TestBlockingEndsRunningCommands(t *testing.T) {
	c := useSharedCluster(t, "blocked")
	t.Parallel()
	router := c.router
	in, input, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer in.Close()
	defer input.Close() // Not earlier: the input must stay open.
	start := func(args ...string) (*process, <-chan string) {
		cmd := exec.Command(pxBinary(), append(args, "--router", router)...)
		cmd.Stdin = in
		p, out, err := spawn(t, cmd)
		if err != nil {
			t.Fatal(err)
		}
		return p, out
	}
	tail, said := start("tail", "--room", "blocked", "--user", "mallory", "--since", "0")
	send, stored := start("send", "--room", "blocked", "--user", "mallory", "--json")
	if _, err := input.WriteString("hello\n"); err != nil {
		t.Fatal(err)
	}
	<-stored
	<-said
	plainIn, plainInput, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer plainIn.Close()
	defer plainInput.Close()
	cmd := exec.Command(pxBinary(), "client", "--plain", "--room", "blocked", "--user", "mallory", "--router", router)
	cmd.Stdin = plainIn
	plain, shown, err := spawn(t, cmd)
	if err != nil {
		t.Fatal(err)
	}
	<-shown
	if out, code := pxInHome(t.TempDir(), "user", "--router", router, "--data", c.dir, "block", "mallory"); code != 0 {
		t.Fatal(out)
	}
	const why = "the name mallory is blocked; ask an operator to unblock it"
	for _, tc := range []struct {
		p    *process
		want string
	}{
		{tail, "px: " + why + "\n"},
		{send, "px: " + why + ": everything up to line 1 of the input is stored\n"},
		{plain, "px: " + why + "\n"},
	} {
		<-tc.p.exited
		if got, code := tc.p.log(), tc.p.cmd.ProcessState.ExitCode(); code != exitFailed || !strings.HasSuffix(got, tc.want) {
			t.Errorf("%q exited with %d, %swant %s", tc.p.cmd.Args[1:], code, got, tc.want)
		}
	}
}
