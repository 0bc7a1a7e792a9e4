package systemtest

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"positivity-exchange/resources/testkit/testlevel"
)

// findInStore returns a file below store/jetstream that matches a pattern and contains a text, or "".
func (h machineHost) findInStore(pattern, text string) string {
	paths, _ := filepath.Glob(filepath.Join(h.data, "store/jetstream", pattern)) // The patterns are valid.
	for _, path := range paths {
		if data, err := os.ReadFile(path); err == nil && bytes.Contains(data, []byte(text)) {
			return path
		}
	}
	return ""
}

// committed returns the index that px has recorded as committed in a Raft group.
func (h machineHost) committed(group string) uint64 {
	var positions struct {
		Groups map[string]struct{ Committed uint64 }
	}
	data, err := os.ReadFile(filepath.Join(h.data, "store/positions.json"))
	if err != nil || json.Unmarshal(data, &positions) != nil {
		return 0
	}
	return positions.Groups[group].Committed
}

func TestLongDamagedRaftLogLosesNoMessage(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	const text, replicas = "kept words", "*/streams/*/msgs/*.blk"
	hosts, nodes := startThreeMachines(t)
	intact, damaged, behind := hosts[0], hosts[1], hosts[2]
	nodes[2].kill()
	send := func(text string) {
		await(t, "the message is stored", func() bool {
			_, _, status := runCommand(intact.command("send", "--room", "general", text))
			return status == 0
		})
		await(t, "the replica has the message", func() bool { return damaged.findInStore(replicas, text) != "" })
	}
	send(text)
	stream := filepath.Base(filepath.Dir(filepath.Dir(damaged.findInStore(replicas, text))))
	group := filepath.Dir(damaged.findInStore("*/_js_/*/meta.inf", `"`+stream+`"`))
	for range 2 { // The first new position may have been taken before the message.
		before := damaged.committed(filepath.Base(group))
		await(t, "px records a later position", func() bool {
			send("later words")
			return damaged.committed(filepath.Base(group)) > before
		})
	}
	nodes[0].kill()
	nodes[1].kill()
	for _, dir := range []string{"msgs", "snapshots"} { // A snapshot may have replaced the message's entry.
		if err := os.RemoveAll(filepath.Join(group, dir)); err != nil {
			t.Fatal(err)
		}
	}
	held := damaged.up()
	await(t, "the machine waits for its repair", func() bool { return strings.Contains(held.log(), "the only copy") })

	// If the intact machine were lost, the manual's recovery would still find the message.
	held.kill()
	export := filepath.Join(t.TempDir(), "rooms.jsonl")
	_, errs, status := runCommand(damaged.command("export", export))
	if status != exitFailed || !strings.Contains(errs, "has lost entries") {
		t.Errorf("the export exited with %d: %s", status, errs)
	}
	restored := newFirstMachineHost(t)
	restored.px("import", export)
	restored.up()
	restored.await(text, "tail", "--no-follow", "--since", "0", "--room", "general")

	name := damaged.name()
	for _, h := range []machineHost{damaged, behind, intact} {
		if _, _, err := spawn(t, h.command("up", "--machine", h.addr, "--http", "off")); err != nil {
			t.Fatal(err)
		}
	}
	await(t, "the machine is repaired", func() bool { return damaged.name() != name })
	intact.await("10 of 10 streams have 3 current replicas", "machine", "list")
	for _, h := range hosts {
		h.await(text, "tail", "--no-follow", "--since", "0", "--room", "general")
	}
}
