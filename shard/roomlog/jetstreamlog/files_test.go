package jetstreamlog

import (
	"bytes"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"positivity-exchange/comms/server/filestore"
	"positivity-exchange/comms/server/filestore/filestoretest"
	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/shard/roomlog/jetstreamlog/natstest"
)

func TestFileStoreKeepsTheContract(t *testing.T) {
	t.Parallel()
	l := mustOpen(t, Options{URL: natstest.Start(t, natstest.Config{}).URL(), Cluster: "px", Partitions: 1})
	if l.PredatesFiles() {
		t.Error("a new log predates files")
	}
	filestoretest.Run(t, l.Files())
	filestoretest.RunPlacement(t, l.fileStore())
}

func TestDeletedFilesAreOverwrittenOnAllReplicas(t *testing.T) {
	if testing.Short() {
		t.Skip("starts three servers")
	}
	t.Parallel()
	const marker = "file-marker."
	servers := natstest.StartCluster(t, 3)
	files := mustOpen(t, Options{URL: natstest.URLs(servers), Cluster: "px", Partitions: 1}).Files()
	awaitCopies := func(want int) {
		t.Helper()
		for deadline := time.Now().Add(time.Minute); ; {
			got := 0
			for _, s := range servers {
				if streamFilesContain(t, s.Config.Dir, marker) {
					got++
				}
			}
			if got == want {
				return
			}
			if time.Now().After(deadline) || ctxtime.Sleep(t.Context(), 50*time.Millisecond) != nil {
				t.Fatalf("%d servers have the file's bytes, want %d", got, want)
			}
		}
	}
	content := strings.Repeat(marker, 50_000)
	whole, partial := filestore.KeyOf("go", "ada", "1", "x"), filestore.KeyOf("go", "ada", "2", "x")
	if err := files.Put(t.Context(), whole, int64(len(content)), strings.NewReader(content)); err != nil {
		t.Fatal(err)
	}
	if err := files.Put(t.Context(), partial, 2*int64(len(content)), strings.NewReader(content)); err == nil {
		t.Fatal("Put accepted half of the content")
	}
	awaitCopies(3)

	// A replica that misses a deletion could keep the bytes, so the file must stay listed for another attempt.
	servers[2].Kill()
	if err := files.Delete(t.Context(), whole); err == nil {
		t.Error("a file was deleted while a server was offline")
	}
	servers[2].Start(t)
	for _, key := range []filestore.Key{whole, partial} {
		for deadline := time.Now().Add(time.Minute); ; {
			err := files.Delete(t.Context(), key)
			if err == nil {
				break
			}
			if time.Now().After(deadline) || ctxtime.Sleep(t.Context(), 100*time.Millisecond) != nil {
				t.Fatal(err)
			}
		}
	}
	awaitCopies(0)
}

// streamFilesContain reports whether a server has the text in any file except the Raft logs of its system account.
func streamFilesContain(t *testing.T, dir, text string) (found bool) {
	t.Helper()
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() && entry.Name() == "_js_" {
			return fs.SkipDir
		}
		if data, err := os.ReadFile(path); err == nil { // The server may remove a file at any time.
			found = found || bytes.Contains(data, []byte(text))
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}

func TestLongUploadsAreCompleteAfterALeaderMove(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	l := mustOpen(t, Options{URL: natstest.URLs(natstest.StartCluster(t, 3)), Cluster: "px", Partitions: 1})
	files := l.fileStore()
	for i := range 100 {
		key := filestore.KeyOf("go", "ada", fmt.Sprint(i), "")
		if err := files.Put(t.Context(), key, 2, strings.NewReader("hi")); err != nil {
			t.Fatal(err)
		}
		if complete, err := files.isComplete(t.Context(), key, fileHeader{Size: 2}); !complete {
			t.Fatalf("upload %d is reported as incomplete: %v", i, err)
		}
		if i == 0 {
			_, err := l.nc.Request(l.apiPrefix+"STREAM.LEADER.STEPDOWN."+files.stream, nil, 5*time.Second)
			t.Log("moving the leader:", err) // On a busy machine, an election may already be running.
		}
	}
}
