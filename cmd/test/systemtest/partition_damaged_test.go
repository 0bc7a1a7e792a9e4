package systemtest

import (
	"bytes"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
)

// TestDamagedPartitionDoesNotAffectOthers checks that the other partitions can be used and exported.
func TestDamagedPartitionDoesNotAffectOthers(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	shard := startShard(t, dir, "s1")
	router := startRouter(t, dir)
	send := func(router *process, room string) (errs string, code int) {
		_, errs, code = px("send", "--router", router.addr("client"), "--room", room, "--timeout", "5m", "hello")
		return errs, code
	}
	for _, room := range []string{"go", "tea"} {
		if errs, code := send(router, room); code != 0 {
			t.Fatal(errs)
		}
	}
	router.kill()
	shard.kill()
	damaged := membership.Partition("tea")
	path := filepath.Join(dir, "partitions", fmt.Sprintf("%03d.db", damaged))
	if err := os.WriteFile(path, bytes.Repeat([]byte("garbage "), 4096), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Remove(path + "-wal"); err != nil { // The write-ahead log would repair the file.
		t.Fatal(err)
	}
	startShard(t, dir, "s1")
	router = startRouter(t, dir)
	awaitHealth(t, router, http.StatusOK, fmt.Sprintf("but the rooms of partition %d cannot be listed: ", damaged))
	trying, _, err := spawn(t, exec.Command(pxBinary(), "send", "--router", router.addr("client"), "--room", "tea", "--timeout", "1h", "hello"))
	if err != nil {
		t.Fatal(err)
	}
	awaitMetric(t, router, `px_fault\{.*rooms cannot be opened.*`) // must not fire a second alert
	expectAlerts(t, router, "PxRoomFileDamaged")
	trying.kill()
	if errs, code := send(router, "go"); code != 0 {
		t.Errorf("in a room of another partition: %s", errs)
	}

	file := filepath.Join(t.TempDir(), "rooms.jsonl")
	start := time.Now()
	_, errs, code := px("export", "--data", dir, file)
	if code != exitFailed || !strings.Contains(errs, fmt.Sprintf("px: partition %d: ", damaged)) || !strings.Contains(errs, "--skip-partition") {
		t.Errorf("an export exited with %d: %s", code, errs)
	}
	if took := time.Since(start); took >= 30*time.Second { // how long px retries if storage only rejects requests
		t.Errorf("it failed only after %s", took)
	}
	_, errs, code = px("export", "--data", dir, "--skip-partition", fmt.Sprint(damaged), file)
	if code != 0 || !strings.Contains(errs, fmt.Sprintf("px: partition %d was skipped", damaged)) || !strings.Contains(errs, " 2 records") {
		t.Errorf("an export without it exited with %d: %s", code, errs)
	}
}

// TestTailPassesUnreadableRecords also checks that neither the log nor the fault names the private room: readers of
// logs must not learn who talks to whom.
func TestTailPassesUnreadableRecords(t *testing.T) {
	t.Parallel()
	const room, records = "ada+bob", 2000
	dir, key := t.TempDir(), newKey(t)
	shard, router := startShard(t, dir, "s1"), startRouter(t, dir)
	connectWithKey(t, "bob", newKey(t), router.addr("client"))
	ada := connectWithKey(t, "ada", key, router.addr("client"))
	if err := ada.Join(t.Context(), room, nil); err != nil {
		t.Fatal(err)
	}
	for i := range records {
		if _, err := ada.Post(room, fmt.Sprintf("message %d %s", i+1, strings.Repeat("x", 100))); err != nil {
			t.Fatal(err)
		}
	}
	awaitEvent(t, ada, func(m client.Message) bool { return m.Seq == records })
	router.kill()
	shard.signal(syscall.SIGTERM)
	<-shard.exited
	path := filepath.Join(dir, "partitions", fmt.Sprintf("%03d.db", membership.Partition(room)))
	file, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	const pageSize = 4096
	at := bytes.Index(file, []byte("message 1500 ")) / pageSize * pageSize
	copy(file[at:at+pageSize], bytes.Repeat([]byte("garbage "), pageSize/8))
	if err := os.WriteFile(path, file, 0o600); err != nil {
		t.Fatal(err)
	}
	shard = startShard(t, dir, "s1", "--log-level", "debug")
	addr := startRouter(t, dir).addr("client")
	out, _ := mustPx(t, 0, "tail", "--router", addr, "--user", "ada", "--key", keyFile(t, key), "--room", room, "--since", "0", "--no-follow")
	intact, lost := strings.Count(out, strings.Repeat("x", 100)), strings.Count(out, roomlog.LostText)
	if intact+lost != records || lost == 0 || lost > pageSize/100 {
		t.Errorf("px tail has printed %d messages and %d stand-ins", intact, lost)
	}
	status := awaitFailedCheck(t, addr, dir, "has unreadable records")
	if strings.Contains(shard.log()+status, room) {
		t.Errorf("the log or the status names the room: %s", status) // The failure prints the log.
	}
}
