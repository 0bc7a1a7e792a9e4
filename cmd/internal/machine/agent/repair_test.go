package agent

import (
	"bytes"
	"errors"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/cmd/internal/machine/store"
	"positivity-exchange/comms/server/filestore"
	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/resources/testkit/testwait"
	"positivity-exchange/shard/roomlog"
)

const filesStream = "px-files"

// supervised is a machine that await starts again whenever it ends or asks for a restart, as systemd would.
type supervised struct {
	*testMachine
	restart atomic.Bool
}

type supervisedCluster []*supervised

func startSupervised(t *testing.T) (c supervisedCluster) {
	t.Helper()
	for _, m := range startThreeMachines(t) {
		c = append(c, &supervised{testMachine: m})
	}
	return c
}

func (c supervisedCluster) start(t *testing.T) {
	t.Helper()
	for _, m := range c {
		m.restart.Store(false)
		m.testMachine = startMachine(t, m.cfg.Data, Options{Restart: func() { m.restart.Store(true) }})
	}
}

func (c supervisedCluster) stop(t *testing.T) {
	t.Helper()
	for _, m := range c {
		t.Logf("machine %s has stopped: %v", m.Self().Name, m.stop())
	}
}

// await waits until the first machine's overview satisfies a condition.
func (c supervisedCluster) await(t *testing.T, what string, holds func(machine.Overview) bool) {
	t.Helper()
	var overview machine.Overview
	defer func() { t.Logf("waited until %s: %+v", what, overview) }()
	testwait.Until(t, what, func() bool {
		for i, m := range c {
			select {
			case <-m.done:
				m.restart.Store(true)
			default:
			}
			if m.restart.Load() {
				c[i : i+1].stop(t)
				c[i : i+1].start(t)
			}
		}
		var err error
		overview, err = c[0].handleList(httptest.NewRequest("POST", "/", nil), machine.ListRequest{})
		return err == nil && holds(overview)
	})
}

func isHealthy(o machine.Overview) bool { return o.Streams > 0 && o.HealthyStreams == o.Streams }

func countState(o machine.Overview, state string) int {
	return len(slices.DeleteFunc(slices.Clone(o.Machines), func(m machine.Status) bool { return m.State != state }))
}

// useFiles calls use with the cluster's uploaded files, until it succeeds.
func (m *supervised) useFiles(t *testing.T, use func(filestore.Store) error) {
	t.Helper()
	streams, err := m.awaitStreams(t.Context())
	must(t, err)
	defer streams.Close()
	testwait.Until(t, "the files are available", func() bool { return use(roomlog.Files(streams)) == nil })
}

func keyOf(text string) filestore.Key { return filestore.KeyOf("general", "ada", text, "") }

// put stores a file, and waits until all machines of c have it.
func (c supervisedCluster) put(t *testing.T, text string) {
	t.Helper()
	c[0].useFiles(t, func(files filestore.Store) error {
		return files.Put(t.Context(), keyOf(text), int64(len(text)), strings.NewReader(text))
	})
	for _, m := range c {
		testwait.Until(t, "the machine has the file", func() bool { return m.has(text) })
	}
}

func (m *supervised) storeDir() string { return filepath.Join(m.cfg.Data, "store") }

// messageFile returns the first file of the stream of uploads.
func (m *supervised) messageFile() string {
	return filepath.Join(m.storeDir(), "jetstream", "$G", "streams", filesStream, "msgs", "1.blk")
}

func (m *supervised) has(text string) bool {
	paths, err := filepath.Glob(filepath.Join(filepath.Dir(m.messageFile()), "*.blk"))
	return err == nil && slices.ContainsFunc(paths, func(path string) bool {
		data, err := os.ReadFile(path)
		return err == nil && bytes.Contains(data, []byte(text))
	})
}

func flipBit(t *testing.T, path string, at func([]byte) int) {
	t.Helper()
	data, err := os.ReadFile(path)
	must(t, err)
	data[at(data)] ^= 1
	must(t, os.WriteFile(path, data, 0o600))
}

func replaceDir(t *testing.T, dir, with string) {
	t.Helper()
	must(t, errors.Join(os.RemoveAll(dir), os.CopyFS(dir, os.DirFS(with))))
}

func TestRepairLimitDoesNotAdviseAReplacementWithoutAMajority(t *testing.T) {
	t.Parallel()
	state := machine.State{Name: "m1", Roster: machine.NewRoster("m1", "127.0.0.1:1")}
	state.Repairs = slices.Repeat([]machine.Repair{{At: time.Now()}}, machine.MaxRepairs)
	a, err := New(t.Context(), configFor(t, t.TempDir()), Options{Addr: freeAddr(t)})
	must(t, err)
	must(t, a.control.Close())
	a.file = machine.NewFile(a.cfg.Data, state)
	if got := newReplicaKeeper(a).repairObstacle(t.Context()); !strings.Contains(got, "Two damaged machines") {
		t.Errorf("got the advice %q", got)
	}
}

func TestLongRepairWaitsForTwoIntactMachines(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	c := startSupervised(t)
	c.put(t, "first text")
	c.put(t, "second text")
	c.stop(t)
	second, third, name := c[1], c[2], c[1].Self().Name
	intact := t.TempDir()
	replaceDir(t, intact, third.storeDir())
	flipBit(t, second.messageFile(), func(data []byte) int { return bytes.Index(data, []byte("first text")) })
	snapshots, err := filepath.Glob(filepath.Join(third.storeDir(), "jetstream", "*", "_js_", "_meta_", "snapshots", "snap.*"))
	if len(snapshots) == 0 {
		t.Fatalf("found no snapshot: %v", err)
	}
	flipBit(t, snapshots[0], func([]byte) int { return 30 })

	c.start(t)
	c.await(t, "two machines are listed as damaged", func(o machine.Overview) bool { return countState(o, machine.StateDamaged) == 2 })
	if second.Self().Name != name || !second.has("second text") || second.store.Load() != nil {
		t.Error("a damaged machine has discarded or started its store without two intact machines")
	}

	c[2:].stop(t)
	replaceDir(t, third.storeDir(), intact)
	c[2:].start(t)
	c.await(t, "the second machine is repaired", func(o machine.Overview) bool {
		return second.Self().Name != name && second.has("first text") && isHealthy(o) && countState(o, machine.StateUp) == 3
	})
	if state := second.file.State(); len(state.Repairs) != 1 || state.Repairing || store.MarkedDamage(second.cfg.Data) != nil {
		t.Errorf("after the repair, the machine has the state %+v", state)
	}
}

func TestLongRepairKeepsADivergedReplica(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	c := startSupervised(t)
	c.put(t, "first text")
	second, name := c[1], c[1].Self().Name
	c[1:2].stop(t)
	must(t, errors.Join(store.MarkForked(second.cfg.Data, filesStream), store.MarkDamaged(second.cfg.Data, "a wrong checksum")))
	c[1:2].start(t)
	c.await(t, "the machine declines to repair itself, or has done so", func(o machine.Overview) bool {
		declines := func(m machine.Status) bool { return strings.Contains(m.Detail, "px does not delete them") }
		return slices.ContainsFunc(o.Machines, declines) || second.Self().Name != name
	})
	if second.Self().Name != name || !second.has("first text") {
		t.Error("the machine has discarded a replica that may have the only copy of a message")
	}
}

func TestLongEmptiedStoresDoNotVote(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	c := startSupervised(t)
	c.put(t, "first text")
	c.stop(t)
	second, third, name := c[1], c[2], c[1].Self().Name
	intact := t.TempDir()
	replaceDir(t, intact, third.storeDir())
	must(t, os.RemoveAll(second.storeDir()))
	replaceDir(t, third.storeDir(), t.TempDir()) // like a disk that is not mounted

	c.start(t)
	c.await(t, "two machines are listed as damaged", func(o machine.Overview) bool { return countState(o, machine.StateDamaged) == 2 })

	c[2:].stop(t)
	must(t, os.CopyFS(third.storeDir(), os.DirFS(intact)))
	c[2:].start(t)
	c.await(t, "the second machine is repaired", func(o machine.Overview) bool {
		return second.Self().Name != name && second.has("first text") && isHealthy(o)
	})
	if repairs := third.file.State().Repairs; len(repairs) > 0 {
		t.Errorf("the machine whose files were put back has the repairs %v, want none", repairs)
	}
}

func TestLongReplicaThatMerelyDiffersIsReportedAndDoesNotLead(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	c := startSupervised(t)
	c.put(t, "first text")
	c.put(t, "second text")
	second, name := c[1], c[1].Self().Name
	c[1:2].stop(t)
	// Without the inventory, nothing but the counts shows the loss.
	must(t, errors.Join(os.Remove(second.messageFile()), os.Remove(filepath.Join(second.storeDir(), "inventory.json"))))
	c[1:2].start(t)
	c.await(t, "the machine is listed as diverged", func(o machine.Overview) bool {
		return len(o.Divergences()) == 1 && o.Streams > 0 && o.HealthyStreams == o.Streams-1
	})

	leader := func() string {
		streams := c[0].store.Load().LocalStreams()
		return streams[slices.IndexFunc(streams, func(s store.Stream) bool { return s.Name == filesStream })].Leader
	}
	testwait.Until(t, "the diverged replica leads", func() bool {
		move := store.Move{Stream: filesStream, To: name, Leadership: true}
		return leader() == name || c[0].store.Load().Apply(t.Context(), move) == nil && leader() == name
	})
	testwait.Until(t, "another replica leads", func() bool { return leader() != name && leader() != "" })
	if second.restart.Load() || store.MarkedDamage(second.cfg.Data) != nil {
		t.Error("the machine considers itself damaged")
	}
}

// TestSoakRestoredMachinesDivergeFromTheThird uses texts of equal length, so that the counts of all replicas agree.
func TestSoakRestoredMachinesDivergeFromTheThird(t *testing.T) {
	testlevel.Soak(t)
	t.Parallel()
	c := startSupervised(t)
	c.put(t, "common text")
	c.stop(t)
	restored, snapshots := c[1:], []string{t.TempDir(), t.TempDir()}
	for i, m := range restored {
		replaceDir(t, snapshots[i], m.storeDir())
	}
	c.start(t)
	c.put(t, "older text")
	c.stop(t)
	for i, m := range restored {
		replaceDir(t, m.storeDir(), snapshots[i])
	}
	restored.start(t)
	restored.put(t, "newer text")
	c[:1].start(t)
	for range 2 { // The verdict outlasts a restart.
		c.await(t, "a machine is listed as diverged", func(o machine.Overview) bool {
			return slices.ContainsFunc(o.Machines, func(m machine.Status) bool { return strings.Contains(m.Detail, filesStream) }) &&
				o.Streams > 0 && !isHealthy(o)
		})
		c.stop(t)
		c.start(t)
	}
}
