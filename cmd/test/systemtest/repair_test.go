package systemtest

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/shard/roomlog"
)

// flipBitIn alters each copy of a text in a room's file.
func flipBitIn(t *testing.T, dir, room, text string) {
	t.Helper()
	path, altered := partitionPath(dir, room), []byte(text)
	altered[len(altered)-1] ^= 2
	file, err := os.ReadFile(path)
	if err != nil || !bytes.Contains(file, []byte(text)) {
		t.Fatalf("%s lacks %q: %v", path, text, err)
	}
	if err := os.WriteFile(path, bytes.ReplaceAll(file, []byte(text), altered), 0o600); err != nil {
		t.Fatal(err)
	}
}

// awaitFailedCheck waits until px status --check fails because of a fault, and returns its output.
func awaitFailedCheck(t *testing.T, router, dir, fault string) (status string) {
	t.Helper()
	await(t, "the fault "+fault, func() bool {
		var code int
		status, _, code = px("status", "--check", "--router", router, "--data", dir)
		return code == exitFailed && strings.Contains(status, fault)
	})
	return status
}

func requireAll(t *testing.T, output string, wanted ...string) {
	t.Helper()
	for _, want := range wanted {
		if !strings.Contains(output, want) {
			t.Errorf("the output lacks %q:\n%s", want, output)
		}
	}
}

func TestDamagedServerKeepsServingAndIsRepairedInPlace(t *testing.T) {
	t.Parallel()
	d, router, backup, ctx := newLivedIn(t, pxBinary()), freeAddr(t), t.TempDir(), testContext(t)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	asAda := func(use func(ada *client.Session)) {
		ada := connectWithKey(t, "ada", d.ada, router)
		defer ada.Close()
		drainEvents(ada)
		must(ada.Join(ctx, "general", nil))
		use(ada)
	}
	texts := func(room string) (all []string) {
		asAda(func(ada *client.Session) {
			for _, r := range readHistory(t, ada, room) {
				all = append(all, r.Content)
			}
		})
		return all
	}
	server, seqs := startUpOn(t, d.dir, router), map[string]uint64{}
	post := func(texts ...string) {
		asAda(func(ada *client.Session) {
			for _, text := range texts {
				m, err := ada.Send(ctx, "general", text)
				must(err)
				seqs[text] = m.Seq
			}
		})
	}
	post("old and damaged", "old and then edited", "old and then deleted")
	mustPx(t, 0, "backup", "--data", d.dir, backup)
	asAda(func(ada *client.Session) {
		must(ada.Edit(ctx, "general", seqs["old and then edited"], "the correction"))
	})
	post("new and intact", "new and damaged")
	stopCleanly(server)
	for _, text := range []string{"old and damaged", "the correction", "old and then deleted", "new and damaged", "the only trace of cy"} {
		flipBitIn(t, d.dir, "general", text)
	}
	uploads, _ := filepath.Glob(filepath.Join(d.dir, "files", "[^.]*", "*"))
	must(os.Remove(uploads[0]))

	server = startUpOn(t, d.dir, router)
	if got := texts("general"); strings.Count(strings.Join(got, ""), roomlog.LostText) != 5 || !slices.Contains(got, "new and intact") {
		t.Errorf("the damaged room has %q", got)
	}
	asAda(func(ada *client.Session) {
		if ada.Edit(ctx, "general", seqs["old and damaged"], "other") == nil || ada.React(ctx, "general", seqs["old and damaged"], "👍") == nil {
			t.Error("a stand-in was changed")
		}
		must(ada.Delete(ctx, "general", seqs["old and then deleted"]))
		if _, err := ada.Download(ctx, "general", d.upload, io.Discard, nil); err == nil {
			t.Error("a missing upload was served")
		}
	})
	post("after the damage")
	awaitFailedCheck(t, router, d.dir, "px repair")
	found, _ := mustPx(t, 0, "search", "--router", router, "--user", "ada", "--key", keyFile(t, d.ada), "--room", "general", "intact")
	requireAll(t, found, "new and intact")
	mustPx(t, 0, "space", "--router", router, "--data", d.dir)
	mustPx(t, 0, "user", "delete", "--router", router, "--data", d.dir, "cy")
	_, errs := mustPx(t, exitFailed, "repair", "--data", d.dir, backup)
	requireAll(t, errs, "stop it first")
	stopCleanly(server)

	flipBitIn(t, d.dir, accounts.Room, `"key":"bob`)
	server = startUpOn(t, d.dir, router)
	awaitFailedCheck(t, router, d.dir, "partition 233 has unreadable records")
	awaitFailedCheck(t, router, d.dir, "uploaded files are missing or damaged")
	stopCleanly(server)

	before, err := os.ReadFile(partitionPath(d.dir, "general"))
	must(err)
	planned, _ := mustPx(t, 0, "repair", "--data", d.dir, "--dry-run", backup)
	if after, _ := os.ReadFile(partitionPath(d.dir, "general")); !bytes.Equal(before, after) {
		t.Error("the dry run has changed a file")
	}
	done, _ := mustPx(t, exitFailed, "repair", "--data", d.dir, backup)
	losses := []string{
		fmt.Sprintf("room general: record %d", seqs["old and then edited"]), fmt.Sprintf("room general: record %d", seqs["new and damaged"]),
	}
	for _, output := range []string{planned, done} {
		requireAll(t, output, "room @people: record", "the upload", "cannot restore "+losses[0], "cannot restore "+losses[1])
	}
	if _, errs := mustPx(t, 0, "accept-loss", "--data", d.dir); strings.Count(errs, "give up") != 2 {
		t.Errorf("px accept-loss printed %s", errs)
	}

	startUpOn(t, d.dir, router)
	d.requireAllServed(t, router)
	got := strings.Join(texts("general"), "\n")
	requireAll(t, got, "old and damaged", "new and intact", "after the damage")
	if strings.Contains(got, "old and then") || strings.Contains(got, "trace of") || strings.Count(got, roomlog.LostText) != 2 {
		t.Errorf("the repaired room has:\n%s", got)
	}
	mustPx(t, 0, "backup", "--data", d.dir, backup)
	mustPx(t, 0, "status", "--check", "--router", router, "--data", d.dir)
}

func TestDamagedAccountRecordAdmitsOnlyLaterAccounts(t *testing.T) {
	t.Parallel()
	d, router, zoe := newLivedIn(t, pxBinary()), freeAddr(t), newKey(t)
	server := startUpOn(t, d.dir, router)
	mustPx(t, 0, "user", "block", "--router", router, "--data", d.dir, "ada")
	connectWithKey(t, "zoe", zoe, router).Close()
	stopCleanly(server)
	flipBitIn(t, d.dir, accounts.Room, " blocked")

	server = startUpOn(t, d.dir, router)
	awaitFailedCheck(t, router, d.dir, "the accounts cannot be read")
	later := connectWithKey(t, "zoe", zoe, router)
	drainEvents(later)
	postAll(t, later, "general", "still here")
	later.Close()
	for name, key := range map[string]ed25519.PrivateKey{"ada": d.ada, "newcomer": newKey(t), "guest": nil} {
		await(t, "the rejection of "+name, func() bool {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second) // A client would wait for the repair.
			defer cancel()
			s, err := client.Connect(ctx, client.Options{Routers: []string{router}, User: name, Key: key, Claim: name == "newcomer"})
			if err == nil {
				s.Close()
				t.Fatalf("%s has logged in", name)
			}
			return strings.Contains(err.Error(), "accounts are damaged")
		})
	}
	stopCleanly(server)

	_, errs := mustPx(t, 0, "accept-loss", "--data", d.dir)
	requireAll(t, errs, "give up room @people: record", "repeat the blocks")
	startUpOn(t, d.dir, router)
	d.requireAllServed(t, router)
	await(t, "a newcomer's registration", func() bool { return isRegistrable(t, router, "newcomer") })
}

func TestBackupAndExportLoseNothingSilently(t *testing.T) {
	t.Parallel()
	d := newLivedIn(t, pxBinary())
	out, errs := mustPx(t, exitFailed, "export", "--data", d.dir, "-")
	if out != "" || !strings.Contains(errs, "--files off") {
		t.Errorf("an export without its uploads printed %d bytes, and %s", len(out), errs)
	}
	for name, status := range map[string]int{"secret": 0, "new": exitFailed, "machine.json": exitFailed, "incomplete.jsonl": exitFailed} {
		path := filepath.Join(t.TempDir(), name)
		if err := os.WriteFile(path, []byte("another program's"), 0o600); err != nil {
			t.Fatal(err)
		}
		_, errs := mustPx(t, status, "backup", "--data", d.dir, filepath.Dir(path))
		if content, _ := os.ReadFile(path); string(content) != "another program's" || !strings.Contains(errs, path) {
			t.Errorf("%s has %q after a backup that printed %s", name, content, errs)
		}
	}
}
