package systemtest

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"positivity-exchange/cmd/test/released"
	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/shard/roomlog"
)

// awaitSetting waits until px config lists a line that begins with the words of want.
func (s *scripted) awaitSetting(want string) {
	s.t.Helper()
	pattern := regexp.MustCompile(`(?m)^` + strings.ReplaceAll(regexp.QuoteMeta(want), " ", " +"))
	await(s.t, "px config with "+want, func() bool {
		out, _ := s.run("config")
		return pattern.MatchString(out)
	})
}

// awaitNoFault waits until px status does not contain a text.
func (s *scripted) awaitNoFault(text string) {
	s.t.Helper()
	await(s.t, "px status without "+text, func() bool {
		out, code := s.run("status")
		return code == 0 && !strings.Contains(out, text)
	})
}

func TestConfigOverridesFlagsAndIsAudited(t *testing.T) {
	t.Parallel()
	s := &scripted{t: t, dir: t.TempDir(), home: t.TempDir()}
	first := startShard(t, s.dir, "s1", "--rate-limit", "5", "--retention", "90d")
	startShard(t, s.dir, "s2", "--rate-limit", "6")
	s.startRouter()
	s.eventually("status", "it is 5 on s1; 6 on s2. Choose the value for all nodes with px config set rate-limit")
	s.awaitSetting("retention 90d flag of s1; applies on s1")
	s.awaitSetting("private-retention off default")
	s.expect("config --json", 0, `{"name":"rate-limit","value":"6","source":"flag","nodes":["s2"],"flags":{"s1":"5","s2":"6"}}`)

	for line, want := range map[string]string{
		"config set retention 1m":              "at least one hour",
		"config set retention":                 "requires a name and a value",
		"config set retension 9d":              "use one of: retention",
		"config set rooms /a":                  "cannot be stored",
		"config set --user ada rate-limit 9":   "requires the cluster secret",
		"config set rate-limit 9 --everywhere": "everywhere",
		"config reset":                         "requires the name",
	} {
		s.expect(line, exitUsage, want)
	}
	s.expect("config set web-push on", exitFailed, "--web-url")
	for _, line := range []string{"config", "config set rate-limit 9", "config reset rate-limit"} {
		s.otherDevice().expect(line, exitFailed, "secret")
		s.expect(line+" --secret-file "+secretFile(t), exitFailed, "secret")
	}

	s.eventually("config set rate-limit 7 --reason spam", "overrides --rate-limit 6 on s2")
	s.awaitSetting("rate-limit 7 stored; overrides the flag of s1, s2")
	s.awaitNoFault("rate-limit")
	s.expect("config reset rate-limit", 0, "rate-limit is 5 (flag of s1)")
	s.eventually("audit", "reset the setting rate-limit")
	s.expect("audit", 0, "set the setting rate-limit to 7")

	stopCleanly(first)
	s.eventually("status", "no running node has the --retention that s1 had")
	startShard(t, s.dir, "s1") // Removing the flag stops deletion.
	s.awaitNoFault("retention")
	s.awaitSetting("retention off default")
}

func TestShorterRetentionAsksAndCounts(t *testing.T) {
	t.Parallel()
	s := &scripted{t: t, dir: t.TempDir(), home: t.TempDir()}
	for _, room := range []string{"go", "ada+bob"} {
		records := []roomlog.Record{{Room: room, Kind: roomlog.KindCreated}}
		for i, days := range []int{50, 40, 20, 0} {
			at := time.Now().AddDate(0, 0, -days).UnixMilli()
			records = append(records, roomlog.Record{
				Room: room, Seq: uint64(i + 1), Kind: roomlog.KindMessage, User: "ada", ID: fmt.Sprint(i), Time: at, Content: "text",
			})
		}
		storeRecords(t, s.dir, records)
	}
	startShard(t, s.dir, "s1", "--retention", "45d")
	s.startRouter()
	s.eventually("config set retention 30d --dry-run", "2 messages with 0 files in 1 room")
	s.expect("config set private-retention 10d --dry-run", 0, "3 messages with 0 files in 1 room")

	command := "env " + strings.Join(s.env(), " ") + " " + pxBinary() + " config set retention 30d >/dev/null 2>&1; echo status $?; read line"
	w := newTerminal(t).open("prompt", 200, 24, command)
	w.seeText("older than 30 days will be permanently deleted in public rooms")
	w.seeText("(y/N)")
	w.keys("n", "Enter")
	w.seeText("status 1")
	s.awaitSetting("retention 45d flag of s1")

	if out := s.expect("config set retention 60d", 0, "on all nodes"); strings.Contains(out, "deleted") {
		t.Errorf("a longer period printed %q", out)
	}
	s.expect("config reset retention --dry-run", 0, "1 message with") // The flag would apply again.
}

func TestTurningAnonymousReadOffEndsStreams(t *testing.T) {
	t.Parallel()
	s := newScripted(t)
	s.eventually("config set anonymous-read on", "")
	var stream *http.Response
	await(t, "an anonymous stream", func() bool {
		var err error
		if stream, err = http.Get(s.router.addr("hooks") + "/rooms/general?follow"); err == nil && stream.StatusCode != http.StatusOK {
			stream.Body.Close()
		}
		return err == nil && stream.StatusCode == http.StatusOK
	})
	defer stream.Body.Close()
	s.expect("config set anonymous-read off", 0, "")
	ended := make(chan struct{})
	go func() {
		io.Copy(io.Discard, stream.Body)
		close(ended)
	}()
	select {
	case <-ended:
	case <-testContext(t).Done():
		t.Error("the stream is still open")
	}
}

func TestWebGatewayFollowsStoredLimitExempt(t *testing.T) {
	t.Parallel()
	const office = "192.0.2.1" // It may have half of the sessions.
	s := newScripted(t)
	gateway := startWeb(t, s.dir, s.router.addr("client"), "--max-sessions", "4", "--trusted-proxy", "127.0.0.1")
	isAdmitted := func() bool {
		_, first := openSimulatedPage(t, gateway.addr("url"), "", "", office)
		return first.Refused == ""
	}
	for i, want := range []bool{true, true, false} {
		if got := isAdmitted(); got != want {
			t.Fatalf("page %d of the office is admitted: got %t, want %t", i+1, got, want)
		}
	}
	s.eventually("config set limit-exempt "+office, "")
	await(t, "a third page", isAdmitted)
}

func TestImportSuspendsSettingsAndRestoreResumesThem(t *testing.T) {
	t.Parallel()
	up := func(dir string, flags ...string) *scripted {
		addr := freeAddr(t)
		args := []string{"up", "--no-client", "--shards", "1", "--data", dir, "--listen", addr, "--http", "off", "--gossip", "127.0.0.1:0"}
		start(t, append(args, flags...)...)
		return &scripted{t: t, dir: dir, home: t.TempDir(), router: &process{ready: "ready client=" + addr}}
	}
	original, export, backups := up(t.TempDir()), filepath.Join(t.TempDir(), "rooms.jsonl"), t.TempDir()
	for _, setting := range []string{"retention 90d", "private-retention 30d", "push-host 127.0.0.1:1", "rate-limit 7"} {
		original.eventually("config set "+setting, "")
	}
	original.expect("export "+export, 0, "")

	dir := t.TempDir()
	if _, errs := mustPx(t, 0, "import", "--data", dir, export); !strings.Contains(errs, "px config resume") {
		t.Errorf("px import printed %q", errs)
	}
	drill := up(dir, "--retention", "1d")
	drill.eventually("status", "suspended these settings: retention, private-retention, push-host")
	drill.awaitSetting("retention off suspended")
	drill.awaitSetting("rate-limit 7 stored")
	gil := registerUsers(t, drill.router.addr("client"), "gil")["gil"]
	if err := gil.SetPhone(testContext(t), comms.Phone{URL: "http://127.0.0.1:1/topic"}); !strings.Contains(fmt.Sprint(err), "does not send") {
		t.Errorf("the drill accepts a push topic: %v", err)
	}
	drill.expect("backup "+backups, 0, "")
	drill.expect("config resume", 0, "retention is 90d (stored")
	drill.awaitNoFault("suspended")
	drill.eventually("room general", "90 days")

	restored := up(t.TempDir(), "--restore", backups)
	restored.awaitSetting("push-host 127.0.0.1/32,127.0.0.1:1 stored")
	restored.eventually("room general", "90 days")
}

// TestLongConfigAppliesOnThreeMachines also restarts all of them.
func TestLongConfigAppliesOnThreeMachines(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	reserveCPU(t)
	hosts := []machineHost{newFirstMachineHost(t), newMachineHost(t), newMachineHost(t)}
	running := []*process{hosts[0].up("--new-cluster", "--retention", "30d")}
	token := strings.TrimSpace(hosts[0].px("machine", "token"))
	running = append(running, hosts[1].up("--join", token), hosts[2].up("--join", token))
	awaitThreeMachines(hosts...)
	hosts[2].await("the nodes disagree on --retention", "status")

	hosts[1].px("config", "set", "retention", "20d")
	hosts[2].px("config", "set", "file-space", "7MB")
	stored := time.Now()
	check := func() {
		for i, h := range hosts {
			awaitLog(t, running[i], "name=retention value=20d")
			awaitLog(t, running[i], "name=file-space value=7MB")
			t.Logf("machine %d has applied the settings after %v", i+1, time.Since(stored))
			h.await(`"file_space":7340032`, "status", "--json")
			h.await("20 days", "room", "general")
		}
	}
	check()

	for _, p := range running {
		p.kill()
	}
	for i, h := range hosts {
		var err error
		if running[i], _, err = spawn(t, h.command("up", "--machine", h.addr, "--http", "off")); err != nil {
			t.Fatal(err)
		}
	}
	check()
}

// TestLongUpgradeAndRollbackKeepFlags replaces one node at a time. Only the first shard has --retention, so the rooms
// of the other must never expire.
func TestLongUpgradeAndRollbackKeepFlags(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	old, s := released.Px(t, "e755e2818"), &scripted{t: t, dir: t.TempDir(), home: t.TempDir()}
	p := &settingsProbe{scripted: s}
	pushHost := p.startPushServer()
	shared := "--rate-limit 1 --presence-limit 1 --push-delay 100ms --web-url https://chat.example.org --web-push " +
		"--push-host " + pushHost + " --web-push-host " + pushHost
	commands := []string{
		"shard --name s1 --retention 90d " + shared,
		"shard --name s2 " + shared,
		"router --http= --file-space 5KB --anonymous-read on --web-url https://chat.example.org " +
			"--webhook-listen 127.0.0.1:0 --listen " + freeAddr(t),
	}
	nodes := make([]*process, len(commands))
	replace := func(i int, binary string) {
		if nodes[i] != nil {
			stopCleanly(nodes[i])
		}
		cmd := exec.Command(binary, strings.Fields(commands[i]+" --gossip 127.0.0.1:0")...)
		cmd.Env = append(os.Environ(), "PX_DATA="+s.dir)
		var err error
		if nodes[i], err = launch(t, cmd); err != nil {
			t.Fatal(err)
		}
		s.router = nodes[2]
	}
	for i := range nodes {
		replace(i, old)
	}
	p.addUsers()
	await(t, "both shards", func() bool { return ownerOf(t, s.router, "general") == "s2" })
	builtIn := []string{"introductions", "good-news", "thanks", "help", "random", "go", "rust"}
	onFirstShard := builtIn[slices.IndexFunc(builtIn, func(room string) bool { return ownerOf(t, s.router, room) == "s1" })]
	const mixed, uniform = true, false
	check := func(isMixed bool) {
		await(t, "each shard's own retention", func() bool {
			isPlaced := ownerOf(t, s.router, "general") == "s2" && ownerOf(t, s.router, onFirstShard) == "s1"
			return isPlaced && p.keeps("general") == 0 && p.keeps(onFirstShard) == 90*24*time.Hour
		})
		for _, c := range settingCases(t, pushHost) {
			if isMixed && strings.HasPrefix(c.name, "push-") { // A notification needs two shards of the same release.
				continue
			}
			if c.applies != nil && strings.Contains(strings.Join(commands[1:], " "), "--"+c.name+" ") {
				await(t, "the effect of "+c.name, func() bool { return c.applies(p) })
			}
		}
	}
	replace(0, pxBinary())
	check(mixed)
	s.expect("config set rate-limit 9", exitFailed, "upgrade all nodes first")
	replace(1, pxBinary())
	replace(2, pxBinary())
	check(uniform)
	s.eventually("config set rate-limit 1", "") // The release must open these records.
	replace(2, old)
	replace(1, old)
	s.eventually("status", "ignored by the older release")
	check(mixed)
	replace(0, old)
	check(uniform)
}

// TestLongInheritedRetentionNeedsItsFlag upgrades machines that have inherited settings from release 0.13.0, and then
// removes the flag from which they came.
func TestLongInheritedRetentionNeedsItsFlag(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	reserveCPU(t)
	old := released.Px(t, "e755e2818")
	hosts := []machineHost{newFirstMachineHost(t), newMachineHost(t), newMachineHost(t)}
	for i := range hosts {
		hosts[i].binary = old
	}
	flags := [][]string{{"--retention", "30d", "--file-space", "7MB"}, nil, nil}
	running := []*process{hosts[0].up(append(flags[0], "--new-cluster")...)}
	token := strings.TrimSpace(hosts[0].px("machine", "token"))
	running = append(running, hosts[1].up("--join", token), hosts[2].up("--join", token))
	awaitThreeMachines(hosts...)
	replace := func(i int, binary string) {
		stopCleanly(running[i])
		hosts[i].binary = binary
		running[i] = hosts[i].up(flags[i]...)
		awaitThreeMachines(hosts...)
	}
	// awaitRetention moves #general to a machine, and checks its period there.
	awaitRetention := func(h machineHost, isOn bool) {
		await(t, fmt.Sprint("retention on ", h.name(), ": ", isOn), func() bool {
			runCommand(h.command("room", "general", "move", h.name()+"-s1"))
			owner, _, _ := runCommand(h.command("where", "general"))
			out, _, status := runCommand(h.command("room", "general"))
			return strings.Contains(owner, h.name()+"-s1") && status == 0 && strings.Contains(out, "30 days") == isOn
		})
	}
	for _, i := range []int{1, 0, 2} {
		replace(i, "")
		awaitRetention(hosts[1], true)
		hosts[i].await(`"file_space":7340032`, "status", "--json")
	}
	if status := hosts[1].px("status"); strings.Contains(status, "disagree") {
		t.Errorf("after the upgrade: %s", status)
	}
	replace(2, old)
	awaitRetention(hosts[2], true)
	hosts[2].await(`"file_space":7340032`, "status", "--json")
	replace(2, "")

	flags[0] = nil
	replace(0, "")
	awaitRetention(hosts[1], false)
	hosts[1].await("px config set retention 30d", "status")
}
