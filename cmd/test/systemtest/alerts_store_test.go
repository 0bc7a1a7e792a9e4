package systemtest

import (
	"database/sql"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"positivity-exchange/membership"
)

// TestAlertWhenStorageRejectsWrites blocks writes by leaving a transaction open in a room's file.
func TestAlertWhenStorageRejectsWrites(t *testing.T) {
	requirePromtool(t)
	t.Parallel()
	dir := t.TempDir()
	startShard(t, dir, "s1")
	router := startRouter(t, dir)
	sendMessages(t, router.addr("client"), "go", "before")
	db, err := sql.Open("sqlite", filepath.Join(dir, "partitions", fmt.Sprintf("%03d.db", membership.Partition("go"))))
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	db.SetMaxOpenConns(1)
	await(t, "lock on the file", func() bool { _, err := db.Exec("BEGIN IMMEDIATE"); return err == nil })
	if _, _, err := spawn(t, exec.Command(pxBinary(), "send", "--router", router.addr("client"), "--room", "go", "--timeout", "1h", "hello")); err != nil {
		t.Fatal(err)
	}
	awaitMetric(t, router, `px_fault\{.*`)
	expectAlerts(t, router, "PxStoreFails")
}

// TestAlertWhenSQLiteIsUnusable uses a writable directory whose path is too long for SQLite. SQLite then fails as
// it does on a file system without shared memory.
func TestAlertWhenSQLiteIsUnusable(t *testing.T) {
	requirePromtool(t)
	t.Parallel()
	dir := t.TempDir()
	startShard(t, dir, "s1")
	router := startRouter(t, dir)
	awaitHealthy(t, router)
	rooms, deep := filepath.Join(dir, "partitions"), filepath.Join(t.TempDir(), strings.Repeat(strings.Repeat("d", 200)+"/", 3))
	if err := errors.Join(os.CopyFS(deep, os.DirFS(rooms)), os.Rename(rooms, rooms+".former"), os.Symlink(deep, rooms)); err != nil {
		t.Fatal(err)
	}
	awaitHealth(t, router, http.StatusServiceUnavailable, "SQLite does not work in")
	expectAlerts(t, router, "PxSQLiteFails", "PxNotReady")
}

// TestAlertSurvivesChangingFaultText checks that one alert, with px's fault message, keeps firing while that message
// changes and a scrape fails. A brief fault fires none.
func TestAlertSurvivesChangingFaultText(t *testing.T) {
	requirePromtool(t)
	t.Parallel()
	dir := t.TempDir()
	startShard(t, dir, "s1")
	router := startRouter(t, dir)
	sendMessages(t, router.addr("client"), "go", "before")
	with := func(fault string) scrape {
		return fromTwoRouters(awaitMetrics(t, router, "no fault but "+fault, func(metrics string) bool {
			return strings.Count(metrics, "\npx_fault{") == 1 && strings.Contains(metrics, fault)
		}))
	}
	rooms, well := filepath.Join(dir, "partitions"), fromTwoRouters(awaitHealthyMetrics(t, router, 1))
	if err := os.Rename(rooms, rooms+".away"); err != nil {
		t.Fatal(err)
	}
	first := with("the storage directory")
	if err := os.Mkdir(rooms, 0o700); err != nil {
		t.Fatal(err)
	}
	second := with("of the room files are missing")

	moment := replayOf(append(repeatScrape(45*time.Second, first), repeatScrape(longestWait, well)...))
	moment.queries = firing()
	// The rules are evaluated at the failed scrape. Neither part lasts long enough to fire an alert by itself.
	lasting := replayOf(slices.Concat(repeatScrape(2*time.Minute, second), recording{fromTwoRouters("")}, repeatScrape(150*time.Second, first)))
	lasting.queries = firing("PxRoomFilesMissing")
	lasting.texts = []alertText{{Name: "PxRoomFilesMissing", Want: []map[string]map[string]string{{
		"exp_labels": {"job": "px", "kind": "store-missing", "severity": "critical"},
		"exp_annotations": {
			"summary": "Room files are missing", "runbook": "troubleshooting.md#pxroomfilesmissing",
			"description": fmt.Sprintf("s1: the storage directory %[1]s is missing: restore it from a backup or mount its disk; to start without the old rooms, create it (mkdir -m 700 %[1]s), and run px accept-loss\n", rooms),
		},
	}}}}
	if err := errors.Join(moment.run(t), lasting.run(t)); err != nil {
		t.Error(err)
	}
}
