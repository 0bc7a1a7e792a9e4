package mirror

import (
	"errors"
	"io"
	"strings"
	"testing"

	"positivity-exchange/comms/server/filestore"
	"positivity-exchange/shard/roomlog"
)

func TestFilesAreCopiedAndVerified(t *testing.T) {
	t.Parallel()
	source, target := openSQLite(t), openSQLite(t)
	key := func(id string) filestore.Key { return filestore.KeyOf("general", "ada", id, "") }
	put := func(log roomlog.Log, id, content string) {
		must(t, roomlog.Files(log).Put(t.Context(), key(id), int64(len(content)), strings.NewReader(content)))
	}
	put(source, "early", "early")
	put(target, "early", "wrong")
	m := New(NewTracker(source, partitions), target)
	if err := m.Pass(t.Context()); err == nil {
		t.Error("the damaged copy of a file was accepted")
	}
	must(t, m.Pass(t.Context()))
	put(source, "late", "late")
	_, err := m.Finish(t.Context())
	must(t, err)
	for _, id := range []string{"early", "late"} {
		file, err := roomlog.Files(target).Open(t.Context(), key(id))
		must(t, err)
		got, err := io.ReadAll(file)
		if err := errors.Join(err, file.Close()); err != nil || string(got) != id {
			t.Errorf("file %s has %q, %v", id, got, err)
		}
	}
}
