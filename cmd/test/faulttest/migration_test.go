package faulttest

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"positivity-exchange/cmd/internal/load/simuser"
	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/cmd/test/released"
	"positivity-exchange/membership"
	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/memlog"
	"positivity-exchange/shard/roomlog/transfer"
)

const (
	lastReleaseWithoutMachines = "ff2c34e2"
	migrationWaitLimit         = 3 * time.Second
	oldRooms                   = 100
	fileOwner, fileRoom        = "filer", "general"
)

// migrationRun is a run that starts on one machine, with a data directory that an older release has written.
type migrationRun struct {
	*run
	old      string // path of the older px
	messages int    // in the old rooms

	files map[string]string // content of the shared files, by message number
}

// runMigration executes steps, and then checks the outcome of the migration. PX_MESSAGES overrides the number of
// messages.
func runMigration(t *testing.T, plan Plan, messages int, steps func(context.Context, migrationRun)) {
	if n, err := strconv.Atoi(os.Getenv("PX_MESSAGES")); err == nil {
		messages = n
	}
	old := released.Px(t, lastReleaseWithoutMachines)
	plan.Cluster.Machines, plan.MinMoves = 1, -1
	plan.Cluster.Args = append(plan.Cluster.Args, "--file-space", "1GB")
	plan.Cluster.Fill = func(data string) error { return importOldRooms(t.Context(), old, data, messages) }
	plan.CustomSteps = func(ctx context.Context, r *run) {
		m := migrationRun{r, old, messages, map[string]string{}}
		if _, err := r.cluster.OnMachine(ctx, "host1", "user", "register", fileOwner); err != nil {
			t.Error(err)
		}
		m.shareFile(ctx)
		steps(ctx, m)
		if err := m.checkOutcome(ctx); err != nil {
			t.Error(err)
		}
	}
	Execute(t, plan)
}

// shareFile posts a new file of two JetStream chunks.
func (m migrationRun) shareFile(ctx context.Context) {
	path, content := filepath.Join(m.cluster.opts.Dir, "upload"), strings.Repeat(rand.Text(), 12_000)
	var sent struct{ Seq uint64 }
	out, err := "", os.WriteFile(path, []byte(content), 0o600)
	if err == nil {
		out, err = m.cluster.OnMachine(ctx, "host1", "send", "--user", fileOwner, "--room", fileRoom, "--json", "--file", path)
	}
	if err := cmp.Or(err, json.Unmarshal([]byte(out), &sent)); err != nil {
		m.t.Error(err)
		return
	}
	m.files[fmt.Sprint(sent.Seq)] = content
}

func TestSoakMachinesGrowFromSQLite(t *testing.T) {
	testlevel.Soak(t)
	runMigration(t, machinePlan(t, "PX_SOAK"), 200_000, func(ctx context.Context, m migrationRun) {
		m.stepWithin(ctx, "grow to three", migrationWaitLimit, func() error {
			start, progress := time.Now(), make(chan error, 1)
			go func() {
				progress <- m.cluster.AwaitMachines(ctx, "progress", func(o machine.Overview) bool {
					if strings.HasPrefix(o.Waiting, "copying") {
						m.t.Logf("px machine list: %s", o.Waiting)
					}
					m.shareFile(ctx)
					return o.Replicated
				})
			}()
			err := errors.Join(m.cluster.JoinMachines(ctx, []string{"host2", "host3"}), <-progress)
			m.t.Logf("the migration of %d messages took %s", m.messages, time.Since(start).Round(time.Second))
			return err
		})
	})
}

// TestSoakMachinesResumeTheMigrationAfterKills kills the first machine at each stage in turn, and repeats its command.
func TestSoakMachinesResumeTheMigrationAfterKills(t *testing.T) {
	testlevel.Soak(t)
	plan := machinePlan(t, "PX_SOAK")
	plan.Build = pxWithFailpoints
	runMigration(t, plan, 20_000, func(ctx context.Context, m migrationRun) {
		m.stepWithin(ctx, "five kills", 0, func() error {
			first := m.cluster.Named("host1")
			if err := holdAt(first, migrationPoints[0]); err != nil {
				return err
			}
			joined := make(chan error, 1)
			go func() { joined <- m.cluster.JoinMachines(ctx, []string{"host2", "host3"}) }() // returns after the switch
			return errors.Join(m.killAtEachPoint(ctx, first), <-joined)
		})
	})
}

func holdAt(p *Process, failpoint string) error {
	return errors.Join(p.arm(failpoint+".hold"), p.arm(failpoint))
}

func (m migrationRun) killAtEachPoint(ctx context.Context, first *Process) (err error) {
	c := m.cluster
	for i, point := range migrationPoints {
		err = awaitLogged(ctx, first, "failpoint "+point)
		first.Kill()
		if err == nil && point != "migration.inCopy" && point != "migration.afterPass" {
			err = m.checkOldPxRefuses(ctx, first.Name)
		}
		if err != nil {
			return err
		}
		m.t.Logf("killed the first machine at %s", point)
		if first, err = c.SpawnMachine(first.Name, "--machine", c.opts.HostFor(first.Name).Host); err != nil {
			return err
		}
		if i+1 < len(migrationPoints) {
			if err := holdAt(first, migrationPoints[i+1]); err != nil {
				first.Kill()
				return err
			}
		}
	}
	return c.awaitReadyAndAdd(first)
}

func awaitLogged(ctx context.Context, p *Process, text string) error {
	return waitFor(ctx, machineTimeout, fmt.Sprintf("%q in %s", text, p.Log), func() bool { return strings.Contains(p.Logged(), text) })
}

func oldRoom(i int) string { return fmt.Sprint("old-", i) }

func oldText(room string, seq int) string { return fmt.Sprintf("message %d of %s", seq, room) }

// importOldRooms lets the older px create a data directory with the given number of messages.
func importOldRooms(ctx context.Context, px, data string, messages int) error {
	log := memlog.NewStore().Open()
	for i := range oldRooms {
		room := oldRoom(i)
		records := []roomlog.Record{{Room: room, Kind: roomlog.KindCreated, User: "ada", Content: "topic"}}
		for seq := 1; seq <= messages/oldRooms; seq++ {
			records = append(records, roomlog.Record{
				Room: room, Seq: uint64(seq), Kind: roomlog.KindMessage, User: "ada", ID: fmt.Sprint("id", seq), Time: time.Now().UnixMilli(), Content: oldText(room, seq),
			})
		}
		partition := membership.Partition(room)
		owner, err := log.Owner(ctx, partition)
		if err == nil {
			owner, err = log.Acquire(ctx, partition, owner, roomlog.Owner{Name: "s1", Boot: "1"})
		}
		if err == nil {
			err = log.Append(ctx, partition, owner.Epoch, records)
		}
		if err != nil {
			return err
		}
	}
	var export bytes.Buffer
	if _, err := transfer.Export(ctx, log, &export, transfer.Options{Partitions: membership.Partitions}); err != nil {
		return err
	}
	if err := os.WriteFile(data+".export", export.Bytes(), 0o600); err != nil {
		return err
	}
	if out, err := exec.CommandContext(ctx, px, "import", "--data", data, data+".export").CombinedOutput(); err != nil {
		return fmt.Errorf("px import: %w: %s", err, out)
	}
	return nil
}

// checkOldPxRefuses returns an error unless the older px refuses to serve or export a host's data directory.
func (m migrationRun) checkOldPxRefuses(ctx context.Context, host string) error {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	data := m.cluster.dataOf(host)
	for _, args := range [][]string{
		{"shard", "--name", "old", "--data", data, "--listen", "127.0.0.1:0", "--gossip", "127.0.0.1:0"},
		{"export", "--data", data, data + ".stale"},
	} {
		out, err := exec.CommandContext(ctx, m.old, args...).CombinedOutput()
		if err == nil || !bytes.Contains(out, []byte("newer px")) {
			return fmt.Errorf("the old px %s on %s ended with %v, want a refusal: %s", args[0], host, err, out)
		}
	}
	return nil
}

// checkOutcome checks the hashes, the removal of the SQLite files, the shared files and the old rooms.
func (m migrationRun) checkOutcome(ctx context.Context) error {
	c, first := m.cluster, m.cluster.Named("host1")
	if first == nil {
		return errors.New("the first machine is not running")
	}
	if err := errors.Join(awaitLogged(ctx, first, "the migration is complete"), c.AwaitHealthyStreams(ctx)); err != nil {
		return err
	}
	logs, err := filepath.Glob(filepath.Join(c.opts.Dir, "*-host1.log"))
	errs := []error{err, m.checkOldPxRefuses(ctx, "host1"), m.checkOldPxRefuses(ctx, "host2")}
	var logged []byte
	for _, path := range logs {
		text, err := os.ReadFile(path)
		logged, errs = append(logged, text...), append(errs, err)
	}
	m.t.Logf("%s", bytes.Join(regexp.MustCompile(`.*(replicated storage|SQLite).*`).FindAll(logged, -1), []byte("\n")))
	if !bytes.Contains(logged, []byte("have the same hash")) || bytes.Contains(logged, []byte("restarting the migration")) {
		errs = append(errs, errors.New("the hashes were not compared, or the copy was not resumed"))
	}
	if left, err := filepath.Glob(filepath.Join(c.data, "partitions", "*")); err != nil || len(left) > 0 {
		errs = append(errs, fmt.Errorf("SQLite files are left: %v, %v", left, err))
	}
	for seq, want := range m.files {
		if got, err := c.OnMachine(ctx, "host3", "get", fileRoom, seq); got != want {
			errs = append(errs, errors.Join(fmt.Errorf("the file of message %s has changed", seq), err))
		}
	}
	m.t.Logf("compared %d files", len(m.files))
	s, err := m.load.connect(ctx, "historian")
	if err != nil {
		return errors.Join(append(errs, err)...)
	}
	defer s.Close()
	discardEvents(s)
	for i := 0; i < oldRooms; i += 10 {
		records, err := simuser.ReadRoom(ctx, s, oldRoom(i))
		if want := m.messages / oldRooms; err != nil || len(records) != want || records[want-1].Content != oldText(oldRoom(i), want) {
			errs = append(errs, fmt.Errorf("#%s has %d records, %v; want %d", oldRoom(i), len(records), err, want))
		}
	}
	return errors.Join(errs...)
}
