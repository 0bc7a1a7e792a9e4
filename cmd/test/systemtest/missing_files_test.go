package systemtest

import (
	"bytes"
	"crypto/ed25519"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/cmd/test/released"
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/membership"
	"positivity-exchange/resources/testkit/testlevel"
)

func upCommandOn(binary, dir, router string, flags ...string) *exec.Cmd {
	args := []string{"up", "--no-client", "--shards", "1", "--data", dir, "--listen", router, "--http", "off", "--gossip", "127.0.0.1:0"}
	return exec.Command(binary, append(args, flags...)...)
}

// startUpOn runs a single server whose router has the given address.
func startUpOn(t *testing.T, dir, router string, flags ...string) *process {
	t.Helper()
	p, err := launch(t, upCommandOn(pxBinary(), dir, router, flags...))
	if err != nil {
		t.Fatalf("px up: %v\n%s", err, p.log())
	}
	return p
}

func stopCleanly(p *process) {
	p.signal(syscall.SIGTERM)
	<-p.exited
}

// livedIn is a stopped server's data directory with accounts, an operator, a direct message, an edit and an upload.
type livedIn struct {
	dir    string
	ada    ed25519.PrivateKey
	upload uint64 // the sequence of the file's message in #general
}

const livedInUpload = "the contract"

func newLivedIn(t *testing.T, binary string) livedIn {
	t.Helper()
	d, router, ctx := livedIn{dir: t.TempDir(), ada: newKey(t)}, freeAddr(t), testContext(t)
	server, err := launch(t, upCommandOn(binary, d.dir, router))
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	must(err)
	ada, others := connectWithKey(t, "ada", d.ada, router), registerUsers(t, router, "bob", "cy")
	mustPx(t, 0, "operator", "add", "--router", router, "--data", d.dir, "ada")
	post := func(s *client.Session, room, text string) client.Message {
		must(s.Join(ctx, room, nil))
		m, err := s.Send(ctx, room, text)
		must(err)
		return m
	}
	post(others["bob"], "ada+bob", "your salary")
	post(others["cy"], "general", "the only trace of cy")
	must(ada.Edit(ctx, "general", post(ada, "general", "a draft").Seq, "the minutes"))
	d.upload = shareFile(t, ada, "general", []byte(livedInUpload)).Seq
	for _, s := range []*client.Session{ada, others["bob"], others["cy"]} {
		s.Close()
	}
	stopCleanly(server)
	return d
}

// requireAllServed checks a running server, which may use a copy of the directory.
func (d livedIn) requireAllServed(t *testing.T, router string) {
	t.Helper()
	ada := connectWithKey(t, "ada", d.ada, router)
	defer ada.Close()
	for room, text := range map[string]string{"ada+bob": "your salary", "general": "the minutes"} {
		if !slices.ContainsFunc(readHistory(t, ada, room), func(r comms.Record) bool { return r.Content == text }) {
			t.Errorf("%s lacks %q", room, text)
		}
	}
	var file strings.Builder
	if _, err := ada.Download(testContext(t), "general", d.upload, &file, nil); err != nil || file.String() != livedInUpload {
		t.Errorf("the upload is %q, %v", file.String(), err)
	}
	if _, err := ada.Acts(testContext(t), 0, 1); err != nil {
		t.Errorf("the operator cannot read the audit log: %v", err)
	}
}

// isRegistrable reports whether a new device can register a name.
func isRegistrable(t *testing.T, router, name string) bool {
	s, err := client.Connect(testContext(t), client.Options{Routers: []string{router}, User: name, Key: newKey(t), Claim: true})
	if err != nil {
		return false
	}
	defer s.Close()
	return s.Own()
}

func partitionPath(dir, room string) string {
	return filepath.Join(dir, "partitions", fmt.Sprintf("%03d.db", membership.Partition(room)))
}

func awaitFaultNaming(t *testing.T, router, path string) {
	t.Helper()
	await(t, "a fault that names "+path, func() bool {
		out, _, _ := px("status", "--router", router)
		return strings.Contains(out, "room files are missing, the first is "+path) && strings.Contains(out, "px accept-loss")
	})
}

// TestLongNoFileOfTheDataDirectoryIsLostSilently removes each file, and empties it. px must serve everything, or name
// the loss, and serve everything again once the file is back.
func TestLongNoFileOfTheDataDirectoryIsLostSilently(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	d := newLivedIn(t, pxBinary())
	losses := map[string]func(string) error{"removed": os.Remove, "emptied": func(path string) error { return os.Truncate(path, 0) }}
	err := fs.WalkDir(os.DirFS(d.dir), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := os.ReadFile(filepath.Join(d.dir, name))
		for how, lose := range losses {
			if how == "removed" || len(content) > 0 {
				t.Run(name+" "+how, func(t *testing.T) { d.checkLoss(t, name, content, lose) })
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

func (d livedIn) checkLoss(t *testing.T, name string, content []byte, lose func(path string) error) {
	dir, router := t.TempDir(), freeAddr(t)
	path := filepath.Join(dir, name)
	if out, err := exec.Command("cp", "-a", d.dir+"/.", dir).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if err := lose(path); err != nil {
		t.Fatal(err)
	}
	requireFailedBackup := func(cause string) {
		if _, errs := mustPx(t, exitFailed, "backup", "--data", dir, t.TempDir()); !strings.Contains(errs, cause) {
			t.Errorf("px backup printed %q, want %q", errs, cause)
		}
	}
	server, err := launch(t, upCommandOn(pxBinary(), dir, router))
	switch {
	case err != nil:
		if !strings.Contains(server.log(), name) {
			t.Errorf("px has not started, and has not named the file: %s", server.log())
		}
	case name == "secret":
		t.Fatal("px has started with another secret, so clients see another cluster")
	case strings.HasSuffix(name, ".db"):
		awaitFaultNaming(t, router, path)
		requireFailedBackup(path)
		if left, _ := os.ReadFile(path); len(left) > 0 {
			t.Error("px has created the file again")
		}
	case strings.HasPrefix(name, "files/") && bytes.Equal(content, []byte(livedInUpload)):
		requireFailedBackup("no intact copy")
	default:
		d.requireAllServed(t, router)
		return
	}
	stopCleanly(server)
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
	startUpOn(t, dir, router)
	d.requireAllServed(t, router)
}

// TestAcceptedLossKeepsTheNames begins with the files of release 0.12.0, which has no inventory.
func TestAcceptedLossKeepsTheNames(t *testing.T) {
	t.Parallel()
	d, router := newLivedIn(t, released.Px(t, "fc588de7")), freeAddr(t)
	stopCleanly(startUpOn(t, d.dir, router))
	lost := partitionPath(d.dir, accounts.Room)
	if err := os.Remove(lost); err != nil {
		t.Fatal(err)
	}
	startUpOn(t, d.dir, router)
	awaitFaultNaming(t, router, lost)
	mustPx(t, exitFailed, "export", "--data", d.dir, "--files", "off", "-")
	mustPx(t, exitUsage, "export", "--data", d.dir, "--skip-partition", fmt.Sprint(membership.Partition(accounts.Room)), "-")
	if out, _ := mustPx(t, 0, "accept-loss", "--data", d.dir, "--dry-run"); !strings.Contains(out, lost) {
		t.Errorf("the dry run printed %q", out)
	}
	if _, errs := mustPx(t, 0, "accept-loss", "--data", d.dir); !strings.Contains(errs, "reserved these names: ada, bob, cy;") {
		t.Errorf("px accept-loss printed %q", errs)
	}
	await(t, "a newcomer's registration", func() bool { return isRegistrable(t, router, "newcomer") })
	for _, name := range []string{"ada", "bob", "cy"} {
		if isRegistrable(t, router, name) {
			t.Errorf("another device has registered %s", name)
		}
	}
	mustPx(t, 0, "user", "recover", "--router", router, "--data", d.dir, "ada")
	mustPx(t, 0, "export", "--data", d.dir, "--files", "off", "-")
}

// TestLongRollbackCausesNoDamageReport opens a data directory in which 0.12.0 has changed records that have checksums.
func TestLongRollbackCausesNoDamageReport(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	release := released.Px(t, "fc588de7") // The first build can take longer than the context lasts.
	d, router, ctx := newLivedIn(t, pxBinary()), freeAddr(t), testContext(t)
	old, err := launch(t, upCommandOn(release, d.dir, router))
	if err != nil {
		t.Fatal(err)
	}
	d.requireAllServed(t, router)
	ada := connectWithKey(t, "ada", d.ada, router)
	drainEvents(ada)
	for _, err := range []error{ada.Join(ctx, "general", nil), ada.React(ctx, "general", d.upload, "👍"), ada.Create(ctx, "new", "")} {
		if err != nil {
			t.Fatal(err)
		}
	}
	stopCleanly(old)
	startUpOn(t, d.dir, router)
	d.requireAllServed(t, router)
	mustPx(t, 0, "export", "--data", d.dir, "--files", "off", "-")
}

func TestOlderAccountsFileFreesNoName(t *testing.T) {
	t.Parallel()
	dir, saved := t.TempDir(), t.TempDir()
	serve := func(dir string, use func(router string)) {
		shard, router := startShard(t, dir, "s1"), startRouter(t, dir)
		use(router.addr("client"))
		router.kill()
		shard.kill()
	}
	moveAccounts := func(command, from, to string) {
		if out, err := exec.Command("sh", "-c", `rm -f "$2"/233.db*; `+command+` "$1"/233.db* "$2"`, "sh", from, to).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}
	adasKey, partitions := newKey(t), filepath.Join(dir, "partitions")
	logInAsAda := func(router string) { connectWithKey(t, "ada", adasKey, router).Close() }
	serve(dir, logInAsAda)
	moveAccounts("cp", partitions, saved)
	serve(dir, func(router string) {
		connectWithKey(t, "carol", newKey(t), router).Close()
		ada := connectWithKey(t, "ada", adasKey, router)
		defer ada.Close()
		drainEvents(ada)
		postAll(t, ada, comms.Conversation("ada", "carol"), "between us")
	})
	serve(dir, logInAsAda) // The killed nodes may not have read the newest account.
	moveAccounts("mv", saved, partitions)
	restored, export := t.TempDir(), filepath.Join(t.TempDir(), "rooms.jsonl")
	for _, args := range [][]string{{"export", "--data", dir, export}, {"import", "--data", restored, export}} {
		if _, errs, code := px(args...); code != 0 {
			t.Fatalf("px %s: %d, %s", args[0], code, errs)
		}
	}
	for _, dir := range []string{dir, restored} {
		serve(dir, func(router string) {
			if out, code := pxInHome(t.TempDir(), "user", "register", "--router", router, "carol"); code != exitFailed {
				t.Errorf("a stranger has registered the lost name: %s", out)
			}
			awaitOutput(t, t.TempDir(), 0, "reserved the name carol", "audit", "--router", router, "--data", dir)
		})
	}
}

// readHistory reads a room's whole history.
func readHistory(t testing.TB, s *client.Session, room string) (all []comms.Record) {
	t.Helper()
	drainEvents(s)
	ctx := testContext(t)
	for {
		page, err := s.History(ctx, comms.History{Room: room, From: uint64(len(all)) + 1, Limit: comms.MaxPage})
		if err != nil {
			t.Fatalf("history of #%s: %v", room, err)
		}
		all = append(all, page.Records...)
		if !page.More {
			return all
		}
	}
}
