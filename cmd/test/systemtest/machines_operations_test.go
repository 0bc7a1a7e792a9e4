package systemtest

import (
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/resources/testkit/testlevel"
)

func (h machineHost) name() string {
	h.t.Helper()
	state, err := machine.Load(h.data)
	if err != nil || state == nil {
		h.t.Fatalf("the machine's state is %v, %v", state, err)
	}
	return state.Name
}

// expect runs a command, and checks its exit status and a part of its standard error.
func (h machineHost) expect(status int, message string, args ...string) {
	h.t.Helper()
	_, errs, got := runCommand(h.command(args...))
	if got != status || !strings.Contains(errs, message) {
		h.t.Fatalf("px %s: status %d: %s; want status %d and %q", strings.Join(args, " "), got, errs, status, message)
	}
}

// TestLongThreeMachinesSurviveOperatorMistakes covers inherited settings, keys at other machines, a drain without a
// majority, and a first machine that has lost its disk.
func TestLongThreeMachinesSurviveOperatorMistakes(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	reserveCPU(t)
	first, second, third := newFirstMachineHost(t), newMachineHost(t), newMachineHost(t)
	lost := first.up("--retention", "30d", "--file-space", "off", "--new-cluster")
	token := strings.TrimSpace(first.px("machine", "token"))
	others := []*process{second.up("--join", token), third.up("--join", token, "--retention", "720h")}
	awaitThreeMachines(first, second, third)

	user := newMachineHost(t) // a device that runs only clients
	user.addr = first.addr
	user.px("user", "register", "ada")
	user.px("send", "--router", second.addr, "--user", "ada", "--room", "general", "at another machine")
	user.px("user", "register", "--router", third.addr, "ada")
	user.px("user", "register", "bob")
	user.px("user", "unregister", "--router", second.addr, "bob")
	if keys, err := filepath.Glob(filepath.Join(user.other, "*", "keys", "*")); err != nil || len(keys) != 1 {
		t.Errorf("the device has keys %v, %v; want only ada's", keys, err)
	}
	path, _ := randomFile(t, "a.bin", 10)
	user.expect(1, "upload", "send", "--router", second.addr, "--user", "ada", "--room", "general", "--file", path)

	lost.signal(syscall.SIGTERM)
	<-lost.exited
	second.expect(1, "machine "+first.name()+" is down", "drain", third.name()+"-s1")
	wiped := newFirstMachineHost(t)
	wiped.addr = first.addr
	wiped.expect(exitUsage, "--replaces", "up", "--machine", wiped.addr, "--http", "off")
	wiped.up("--new-cluster")
	user.px("send", "--user", "ada", "--room", "general", "to the known cluster")
	second.await("to the known cluster", "tail", "--no-follow", "--room", "general")

	for _, p := range others {
		p.kill()
	}
	user.expect(0, "a different cluster responds", "send", "--room", "general", "to the new cluster")
}

// A flag that restates its default must not be mistaken for a missing one, and silently inherited.
func TestJoinWithExplicitDefaultsIsRejected(t *testing.T) {
	t.Parallel()
	first, second := newFirstMachineHost(t), newMachineHost(t)
	flags, defaults := []string{"--new-cluster"}, []string{"up", "--machine", second.addr}
	settings := [][3]string{
		{"--retention", "30d", "off"}, {"--file-space", "off", "1GB"}, {"--rate-limit", "5", "50"}, {"--presence-limit", "off", "1000"},
		{"--anonymous-read", "on", "off"}, {"--push-host", "127.0.0.1:1", "off"}, {"--push-delay", "5s", "1m"},
		{"--limit-exempt", "off", "127.0.0.0/8"},
	}
	for _, s := range settings {
		flags, defaults = append(flags, s[0], s[1]), append(defaults, s[0], s[2])
	}
	first.up(flags...)
	_, errs, status := runCommand(second.command(append(defaults, "--join", strings.TrimSpace(first.px("machine", "token")))...))
	for _, s := range settings {
		if status != exitUsage || !strings.Contains(errs, s[0]+" differs") {
			t.Errorf("%s: status %d: %s", s[0], status, errs)
		}
	}
}

func TestEmptyJoinValueIsReported(t *testing.T) {
	t.Parallel()
	h := newFirstMachineHost(t)
	h.expect(0, "--join or PX_JOIN is empty", "up", "--check-config", "--machine", h.addr, "--join", "")
	for variable, want := range map[string]bool{"PX_JOIN=": true, "PX_LOG_LEVEL=info": false} {
		cmd := h.command("up", "--check-config")
		cmd.Env = append(cmd.Env, variable)
		if _, errs, status := runCommand(cmd); status != 0 || strings.Contains(errs, "is empty") != want {
			t.Errorf("%s: status %d: %s", variable, status, errs)
		}
	}
}
