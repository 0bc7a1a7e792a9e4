package systemtest

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	mathrand "math/rand/v2"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/filestore"
	"positivity-exchange/comms/server/filestore/s3store"
	"positivity-exchange/comms/server/filestore/s3store/s3test"
	"positivity-exchange/membership"
	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/resources/testkit/testwait"
)

// bucketCluster is a cluster that is configured for S3, with a user in #go.
type bucketCluster struct {
	t     *testing.T
	s3    *s3test.Server
	flags []string
	hosts []machineHost
	nodes []*process
	ada   *client.Session
}

func startBucketCluster(t *testing.T, machines int) *bucketCluster {
	c := &bucketCluster{t: t, s3: s3test.Start(t)}
	secret := filepath.Join(t.TempDir(), "key")
	c.check(os.WriteFile(secret, []byte("secret\n"), 0o600))
	c.flags = []string{"--s3-url", c.s3.Config.URL, "--s3-access-key", "access", "--s3-secret-key-file", secret}
	if machines == 1 {
		c.hosts = []machineHost{newFirstMachineHost(t)}
		c.nodes = []*process{c.hosts[0].up(c.flags...)}
	} else {
		c.hosts, c.nodes = startThreeMachines(t, c.flags...)
	}
	c.ada = connectWithKey(t, "ada", newKey(t), c.hosts[0].addr)
	c.check(c.ada.Join(testContext(t), "go", nil))
	go func() {
		for range c.ada.Events() {
		}
	}()
	return c
}

func (c *bucketCluster) check(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

// run runs a command with the S3 flags, and returns its standard error.
func (c *bucketCluster) run(status int, want string, args ...string) string {
	c.t.Helper()
	_, errs, got := runCommand(c.hosts[0].command(slices.Concat(args, c.flags)...))
	if got != status || !strings.Contains(errs, want) {
		c.t.Fatalf("px %v: status %d and %q, want %d and %q", args, got, errs, status, want)
	}
	return errs
}

// moveToS3 completes a move, and returns the cluster's folder.
func (c *bucketCluster) moveToS3() filestore.Folder {
	bucket, err := s3store.New(c.s3.Config)
	c.check(err)
	return bucket.Folder(path.Base(strings.TrimSpace(c.run(0, "the files are in", "files", "move", "s3"))))
}

func (c *bucketCluster) count(folder filestore.Folder) int {
	keys, err := folder.List(c.t.Context(), "")
	c.check(err)
	return len(keys)
}

func (c *bucketCluster) share(size int) (seq uint64, err error) {
	content := make([]byte, size)
	rand.Read(content)
	p, err := c.ada.Upload(testContext(c.t), client.Upload{Room: "go", Name: "a.bin", Content: bytes.NewReader(content)})
	if err != nil {
		return 0, err
	}
	m, err := c.ada.SendRecord(testContext(c.t), p)
	return m.Seq, err
}

// download fails unless the file has the hash in its message.
func (c *bucketCluster) download(seq uint64) error {
	_, err := c.ada.Download(testContext(c.t), "go", seq, io.Discard, nil)
	return err
}

func TestLongFilesInS3AreServedBackedUpAndSafeFromCopies(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	c := startBucketCluster(t, 1)
	first, err := c.share(1000)
	c.check(err)
	folder := c.moveToS3()
	second, err := c.share(2000)
	c.check(err)
	c.check(c.download(first))
	if embedded := storedFiles(t, c.hosts[0].data, ""); embedded != 0 || c.count(folder) != 2 {
		t.Fatalf("%d files are embedded and %d in S3, want 0 and 2", embedded, c.count(folder))
	}

	backup, restored := t.TempDir(), t.TempDir()
	rooms := filepath.Join(t.TempDir(), "rooms.jsonl")
	c.run(0, "exported 2 uploaded files", "export", "--files", backup, rooms)
	c.run(0, "to the new folder", "import", "--data", restored, "--files", backup, rooms)
	c.run(0, "exported 2 uploaded files", "export", "--data", restored, "--files", t.TempDir(), "-")
	clone := t.TempDir()
	c.check(os.CopyFS(clone, os.DirFS(restored)))
	c.run(exitFailed, "another cluster has claimed", "files", "move", "embedded", "--data", clone)
	c.run(0, "has claimed its files", "files", "claim", "--data", clone)

	c.check(c.ada.Delete(testContext(t), "go", first))
	await(t, "the object is deleted", func() bool { return c.count(folder) == 1 })
	c.check(c.download(second))
	c.s3.Failure.Store(http.StatusForbidden)
	c.run(exitFailed, "could not be copied", "export", "--files", backup, "-")
}

func TestLongLostFolderIsReportedAndReconnected(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	c := startBucketCluster(t, 1)
	host := c.hosts[0]
	seq, err := c.share(1000)
	c.check(err)
	_, err = c.share(2000)
	c.check(err)
	rooms, restored := filepath.Join(t.TempDir(), "rooms.jsonl"), t.TempDir()
	c.run(0, "the export omits 2", "export", "--files", "off", rooms)
	folder := c.moveToS3()
	c.run(0, "the import omits 2", "import", "--data", restored, rooms)
	c.run(0, "left that folder unchanged", "files", "reconnect", "--data", restored)
	c.nodes[0].kill()
	c.check(os.RemoveAll(filepath.Join(host.data, "files")))
	host.up(c.flags...)
	host.await("has no folder in the S3 bucket", "status")
	c.run(exitFailed, "no intact copy of 2", "files", "check")
	c.run(exitFailed, "px files reconnect", "files", "move", "embedded")
	c.run(exitFailed, "px files reconnect", "files", "move", "s3")

	claim, err := folder.Claim(t.Context())
	c.check(err)
	c.run(0, "reconnected", "files", "reconnect")
	c.check(c.download(seq))
	c.run(exitFailed, "px files claim", "files", "move", "embedded")
	if now, err := folder.Claim(t.Context()); now != claim {
		t.Errorf("reconnecting has changed the claim from %q to %q, %v", claim, now, err)
	}
	c.run(0, "has claimed its files", "files", "claim")

	keys, err := folder.List(t.Context(), "")
	c.check(err)
	c.check(folder.Delete(t.Context(), keys[0]))
	export := []string{"export", "--files", t.TempDir(), "-"}
	c.run(exitFailed, "--accept-losses", export...)
	c.run(0, "accepted the loss of 1", "files", "check", "--accept-losses")
	c.run(0, "whose loss was accepted", export...)
	audit := host.px("audit")
	for _, want := range []string{"kept the current settings", "began to move", "reconnected the S3 folder", "claimed the files", "accepted the loss"} {
		if !strings.Contains(audit, want) {
			t.Errorf("the audit log lacks %q:\n%s", want, audit)
		}
	}
}

func TestSpaceNamesNoPrivateRoom(t *testing.T) {
	t.Parallel()
	host := newFirstMachineHost(t)
	host.up("--file-space", "1MB")
	ada, private := connectWithKey(t, "ada", newKey(t), host.addr), comms.NewPrivateRoom("plans")
	if err := ada.Create(testContext(t), private, ""); err != nil {
		t.Fatal(err)
	}
	for room, size := range map[string]int{"go": 600_000, private: 400_000} {
		if err := ada.Join(testContext(t), room, nil); err != nil {
			t.Fatal(err)
		}
		shareFile(t, ada, room, make([]byte, size))
	}
	var report comms.SpaceReport
	out := host.px("space", "--json")
	if err := json.Unmarshal([]byte(out), &report); err != nil || len(report.Rooms) != 1 {
		t.Fatalf("got %s, %v; want one room", out, err)
	}
	if report.Rooms[0].FileBytes != 600_000 || report.Private.FileBytes != 400_000 || strings.Contains(out, "plans") {
		t.Errorf("got %s", out)
	}
	if _, err := ada.Space(testContext(t)); err == nil {
		t.Error("a user who is no operator received the report")
	}
	host.expect(0, "over 90% of their quota", "status")
}

func TestSoakChatContinuesWhileS3Hangs(t *testing.T) {
	testlevel.Soak(t)
	t.Parallel()
	c := startBucketCluster(t, 1)
	folder := c.moveToS3()
	seq, err := c.share(1000)
	c.check(err)
	upload := func() (client.Pending, error) {
		return c.ada.Upload(t.Context(), client.Upload{Room: "go", Name: "a", Content: strings.NewReader("hello")})
	}
	pending, err := upload()
	c.check(err)
	c.s3.Failure.Store(s3test.Hang)
	posted, err := c.ada.SendRecord(testContext(t), pending)
	c.check(err)
	c.check(c.ada.Delete(testContext(t), "go", seq))
	if _, err := upload(); err == nil || !strings.Contains(err.Error(), "S3 bucket: the server did not respond") {
		t.Errorf("the upload returned %v, want the cause", err)
	}
	c.hosts[0].await("the S3 bucket is unavailable", "status")
	c.s3.Failure.Store(0)
	testwait.Within(t, "the deletion is retried", 3*time.Minute, func() bool { return c.count(folder) == 1 })
	c.check(c.download(posted.Seq))

	// Growing to three machines leaves the files in the bucket, and keeps the claim.
	join := append([]string{"--join", strings.TrimSpace(c.hosts[0].px("machine", "token"))}, c.flags...)
	second, third := newMachineHost(t), newMachineHost(t)
	second.up(join...)
	third.up(join...)
	awaitThreeMachines(c.hosts[0], second, third)
	c.check(c.download(posted.Seq))
	c.check(c.ada.Delete(testContext(t), "go", posted.Seq))
	testwait.Within(t, "the object is deleted", 3*time.Minute, func() bool { return c.count(folder) == 0 })
}

func TestSoakKilledMovesLoseAndReviveNoFile(t *testing.T) {
	testlevel.Soak(t)
	t.Parallel()
	for name, machines := range map[string]int{"SQLite": 1, "three machines": 3} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := startBucketCluster(t, machines)
			c.hosts[0].px("file-limit", "100MB") // for a larger daily quota
			user := &fileUser{cluster: c}
			for range 80 {
				c.check(user.upload())
			}
			user.during(func() { c.killMoves("s3") })
			folder := c.moveToS3()
			user.verify()
			if n := c.count(folder); n != len(user.kept) {
				t.Errorf("the bucket has %d files, want %d", n, len(user.kept))
			}
			user.during(func() { c.killMoves("embedded") })
			c.run(0, "", "files", "move", "embedded")
			if n := c.count(folder); n != 0 {
				t.Errorf("the bucket still has %d files", n)
			}
			c.s3.Failure.Store(http.StatusForbidden)
			user.verify()
			// This export includes complete files without a message. The sweep removes the parts that a kill leaves.
			c.run(0, fmt.Sprintf("exported %d uploaded files", len(user.kept)),
				"export", "--files", t.TempDir(), "--skip-partition", fmt.Sprint(membership.Partition("go")), "-")
			t.Logf("%d files remain after %d deletions", len(user.kept), len(user.deleted))
		})
	}
}

// killMoves starts a move several times, and kills it soon after it has begun to copy. Twice, it also kills a server.
func (c *bucketCluster) killMoves(target string) {
	kills, args := 0, slices.Concat([]string{"files", "move", target}, c.flags, []string{"--s3-access-key", "mover"})
	for round := range 10 {
		move, _, err := spawn(c.t, c.hosts[0].command(args...))
		c.check(err)
		requests := 1 + mathrand.N(30)
		if !c.awaitMoveRequests(move, requests) {
			c.t.Log(move.log())
			continue
		}
		if last := len(c.nodes) - 1; round == 3 || round == 8 {
			c.nodes[last].kill()
			move.kill()
			c.nodes[last] = c.hosts[last].up(c.flags...)
		}
		move.kill()
		kills++
	}
	c.t.Logf("killed the move to %s %d times", target, kills)
}

// awaitMoveRequests waits until a move has made n requests for files. It returns false if the move ends first.
func (c *bucketCluster) awaitMoveRequests(move *process, n int) bool {
	seen := make(chan struct{}, n)
	observe := func(r *http.Request) {
		if strings.Contains(r.Header.Get("Authorization"), "=mover/") && strings.Contains(r.URL.Path, "/go/") {
			select {
			case seen <- struct{}{}:
			default:
			}
		}
	}
	c.s3.Observer.Store(&observe)
	for range n {
		select {
		case <-seen:
		case <-move.exited:
			return false
		}
	}
	return true
}

// fileUser uploads, downloads and deletes files, and remembers which must exist.
type fileUser struct {
	cluster       *bucketCluster
	kept, deleted []uint64
}

func (u *fileUser) upload() error {
	seq, err := u.cluster.share(1 + mathrand.N(400_000))
	u.kept = append(u.kept, seq)
	return err
}

func (u *fileUser) during(f func()) {
	t := u.cluster.t
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()
	running.Go(func() {
		for ctxtime.Tick(ctx, 500*time.Millisecond) == nil {
			i := mathrand.N(len(u.kept))
			seq := u.kept[i]
			if err := errors.Join(u.upload(), u.cluster.download(seq), u.cluster.ada.Delete(testContext(t), "go", seq)); err != nil {
				t.Error(err)
				return
			}
			u.kept, u.deleted = slices.Delete(u.kept, i, i+1), append(u.deleted, seq)
		}
	})
	f()
}

func (u *fileUser) verify() {
	for _, seq := range u.kept {
		u.cluster.check(u.cluster.download(seq))
	}
	for _, seq := range u.deleted {
		if u.cluster.download(seq) == nil {
			u.cluster.t.Errorf("the deleted file of message %d is served", seq)
		}
	}
}
