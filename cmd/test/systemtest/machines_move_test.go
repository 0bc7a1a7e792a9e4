package systemtest

import (
	"net"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/resources/testkit/testlevel"
)

// Only the first server lists the other.
func TestAlertOnBothSidesIfAPeerServesAnotherCluster(t *testing.T) {
	requirePromtool(t)
	t.Parallel()
	first, second := newFirstMachineHost(t), newMachineHost(t)
	second.other = first.other
	first.up("--new-cluster").kill()
	probes := freeAddr(t)
	second.up("--new-cluster", "--http", probes)
	first.up("--peers", first.addr+","+second.addr+","+freeAddr(t))
	first.await(second.addr+" has another cluster", "status")
	second.await(first.addr+" has another cluster", "status")
	awaitAlerts(t, func() replay {
		_, metrics := request(t, "GET", "http://"+probes+"/metrics", "", "")
		return replayOf(repeatScrape(longestWait, fromTwoRouters(metrics)))
	}, "PxTwoClusters")
}

// TestLongClonesWaitAndRenumberedMachinesReturn also checks that a waiting machine gives its reason everywhere.
func TestLongClonesWaitAndRenumberedMachinesReturn(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	hosts, nodes := startThreeMachines(t)
	hosts[0].expect(exitFailed, "several machines", "import", "--from", "slack", t.TempDir())
	hosts[0].px("send", "--room", "general", "before the move")
	await(t, "the message in the replica that is cloned", func() bool { // Only a majority has it when it is acknowledged.
		streams := filepath.Join(hosts[0].data, "store", "jetstream", "$G", "streams")
		return exec.Command("grep", "-rq", "before the move", streams).Run() == nil
	})
	var list []string
	for i := range hosts {
		nodes[i].kill()
		hosts[i].addr = freeAddr(t)
		list = append(list, hosts[i].addr)
	}
	clone := hosts[0]
	clone.addr, clone.data = freeAddr(t), t.TempDir()
	if out, err := exec.Command("cp", "-a", hosts[0].data+"/.", clone.data).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}

	web, probes := freeAddr(t), freeAddr(t)
	hosts[0].up("--peers", strings.Join(list, ",")+",", "--web", web, "--web-http", probes, "--max-sessions", "7")
	hosts[1].up("--peers", strings.Join(list, " "))
	hosts[2].up("--peers", list[0], "--peers", list[1], "--peers", list[2])
	const advice = "run px machine confirm-move on one machine"
	status := hosts[0].command("status")
	status.Env = append(status.Env, "PX_REQUEST_TIMEOUT=100ms") // No router will respond.
	if _, errs, _ := runCommand(status); !strings.Contains(errs, advice) {
		t.Errorf("px status prints %q", errs)
	}
	hosts[0].expect(exitFailed, advice, "machine", "list")
	if _, body := request(t, "GET", "http://"+probes+"/readyz", "", ""); !strings.Contains(body, advice) {
		t.Errorf("/readyz returns %q", body)
	}
	if conn, err := net.Dial("tcp", web); err == nil {
		conn.Close()
		t.Error("the waiting machine accepts browsers' connections")
	}

	hosts[1].px("machine", "confirm-move")
	for _, h := range hosts {
		h.await("before the move", "tail", "--no-follow", "general")
	}
	await(t, "the gateway", func() bool {
		_, body := request(t, "GET", "http://"+probes+"/metrics", "", "")
		return strings.Contains(body, "px_web_max_sessions 7")
	})
	list[0] = clone.addr
	clone.expect(exitUsage, "is a copy", "up", "--http", "off", "--machine", clone.addr, "--peers", strings.Join(list, ","))
	clone.expect(exitFailed, "is a copy", "machine", "remove", hosts[2].name())
	clone.expect(exitFailed, "is a copy", "backup", t.TempDir())
	if !strings.Contains(clone.px("export", "--files", "off", "-"), "general") {
		t.Error("the export of the rejected directory lacks its room")
	}
}

// The snapshot and the machine that was down would form a majority without the last message.
func TestSoakRestoredSnapshotWaitsForTheOthers(t *testing.T) {
	testlevel.Soak(t)
	t.Parallel()
	hosts, nodes := startThreeMachines(t)
	nodes[1].kill()
	snapshot := snapshotOf(t, hosts[1])
	nodes[1] = hosts[1].up()
	awaitLaterGeneration(t, snapshot, hosts[2])
	nodes[2].kill()
	hosts[0].px("send", "--room", "general", "after the snapshot")
	nodes[0].kill()
	nodes[1].kill()

	hosts[2].up()
	snapshot.up()
	awaitReason(t, snapshot, "Start all other machines")
	snapshot.expect(exitFailed, "nothing to confirm", "machine", "confirm-move")
	hosts[0].up()
	hosts[2].await("after the snapshot", "tail", "--no-follow", "general")
	snapshot.await("after the snapshot", "tail", "--no-follow", "general")
}

// Two confirmed snapshots once elected leaders for some streams beside the intact machine, which mixed the histories.
func TestSoakTwoSnapshotsCatchUpFromTheIntactMachine(t *testing.T) {
	testlevel.Soak(t)
	t.Parallel()
	hosts, nodes := startThreeMachines(t)
	intact := hosts[0]
	var snapshots []machineHost
	for i := 1; i < len(hosts); i++ {
		nodes[i].kill()
		snapshots = append(snapshots, snapshotOf(t, hosts[i]))
		nodes[i] = hosts[i].up()
		awaitLaterGeneration(t, snapshots[i-1], intact)
	}
	intact.await("general", "rooms")
	intact.px("send", "--room", "general", "after the snapshots")
	for _, node := range nodes {
		node.kill()
	}

	intact.up()
	for _, snapshot := range snapshots {
		snapshot.up()
		awaitReason(t, snapshot, "restore of a snapshot")
	}
	awaitReason(t, snapshots[0], intact.name()+" at "+intact.addr+" has the newest data")
	snapshots[0].px("machine", "confirm-move")
	awaitThreeMachines(intact, snapshots[0], snapshots[1])
	for _, snapshot := range snapshots {
		snapshot.await("after the snapshots", "tail", "--no-follow", "general")
	}
}

func awaitReason(t *testing.T, h machineHost, want string) {
	t.Helper()
	await(t, want, func() bool { return strings.Contains(machine.Waiting(h.data), want) })
}

// Only the machine that starts last has the message, and knows that the snapshot is one.
func TestSoakIntactMachineKeepsWhatARestoredMajorityLacks(t *testing.T) {
	testlevel.Soak(t)
	t.Parallel()
	hosts, nodes := startThreeMachines(t)
	intact := hosts[0]
	nodes[2].kill()
	nodes[1].kill()
	snapshot := snapshotOf(t, hosts[1])
	nodes[1] = hosts[1].up()
	intact.await("general", "rooms")
	intact.px("send", "--room", "general", "after the snapshot")
	awaitLaterGeneration(t, snapshot, intact)
	nodes[0].kill()
	nodes[1].kill()

	snapshot.up()
	hosts[2].up()
	snapshot.await("general", "rooms")
	snapshot.px("send", "--room", "general", "after the restore")
	intact.expect(exitUsage, "was restored from a snapshot", "up", "--no-client", "--http", "off")
	intact.expect(1, "keep it", "machine", "confirm-move")
	if !strings.Contains(intact.px("export", "--files", "off", "-"), "after the snapshot") {
		t.Error("the export of the intact machine lacks its message")
	}
	hosts[2].await("after the restore", "tail", "--no-follow", "general")
}

// snapshotOf returns a stopped host with a copy of its data directory.
func snapshotOf(t *testing.T, original machineHost) machineHost {
	snapshot := original
	snapshot.data = t.TempDir()
	if out, err := exec.Command("cp", "-a", original.data+"/.", snapshot.data).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return snapshot
}

func awaitLaterGeneration(t *testing.T, snapshot, witness machineHost) {
	await(t, "a later generation", func() bool {
		old, _ := machine.LoadGenerations(snapshot.data)
		seen, _ := machine.LoadGenerations(witness.data)
		return seen[snapshot.name()].Number > old[snapshot.name()].Number
	})
}
