package shard

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/filestore"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/memlog"
)

// logWithFiles adds a file store to a log, and can make its scans fail or end early.
type logWithFiles struct {
	roomlog.Log
	files   filestore.Dir
	lastSeq uint64 // if not 0, Read returns readErr instead of later records
	readErr error
}

func (l *logWithFiles) Files() filestore.Store { return l.files }
func (l *logWithFiles) PredatesFiles() bool    { return false }

func (l *logWithFiles) Read(ctx context.Context, partition int, room string, from uint64, _, maxBytes int) ([]roomlog.Record, error) {
	if l.lastSeq != 0 && from > l.lastSeq {
		return nil, l.readErr
	}
	return l.Log.Read(ctx, partition, room, from, 1, maxBytes)
}

func TestSweepRemovesOnlyOldUnreferencedFiles(t *testing.T) {
	t.Parallel()
	const room = "go"
	ctx, partition := t.Context(), membership.Partition(room)
	log := &logWithFiles{Log: memlog.NewStore().Open(), files: filestore.Dir{Path: t.TempDir()}}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	owner, err := log.Acquire(ctx, partition, roomlog.Owner{}, roomlog.Owner{Epoch: 1, Name: "s1", Boot: "b"})
	must(err)
	file := comms.File{Name: "a.txt", Size: 1, SHA256: strings.Repeat("0", 64)}
	keyOf := func(id string) filestore.Key { return filestore.KeyOf(room, "ada", id, file.SHA256) }
	message := func(seq uint64, id string) roomlog.Record {
		return roomlog.Record{Room: room, Seq: seq, Kind: roomlog.KindAnswer, User: "ada", ID: id, Content: comms.JoinContent(file.Content(), file.Fields())}
	}
	reacted, _ := message(4, "reacted").WithReaction(comms.Reaction{Seq: 4, Emoji: "👍"}, "bob", true, 5)
	must(log.Append(ctx, partition, owner.Epoch, []roomlog.Record{
		{Room: room, Kind: roomlog.KindCreated}, message(1, "expired"), message(2, "deleted").WithText(""), message(3, "posted"), reacted,
	}))
	must(log.Cut(ctx, partition, owner.Epoch, room, 2))
	all := []string{"expired", "deleted", "posted", "reacted", "abandoned", "recent", "reuploaded"}
	for _, id := range all {
		must(log.files.Put(ctx, keyOf(id), 1, strings.NewReader("x")))
		if old := time.Now().Add(-sweepGrace - time.Minute); id != "recent" {
			must(os.Chtimes(filepath.Join(log.files.Path, room, keyOf(id).Hash), old, old))
		}
	}
	must(log.files.Put(ctx, keyOf("reuploaded"), 1, strings.NewReader("x")))
	sweep := func(when string, selected, fails bool, want ...string) {
		t.Helper()
		if err := sweepFiles(ctx, log, sweepGrace, roomlog.Files(log).Delete, func(int) bool { return selected }); (err != nil) != fails {
			t.Errorf("%s: the sweep returned %v", when, err)
		}
		got := slices.DeleteFunc(slices.Clone(all), func(id string) bool {
			_, err := log.files.Stat(ctx, keyOf(id))
			return err != nil
		})
		if !slices.Equal(got, want) {
			t.Errorf("%s: the files %v remain, want %v", when, got, want)
		}
	}

	sweep("another shard's partition", false, false, all...)
	log.lastSeq = 3
	sweep("a scan that ends early", true, true, all...)
	log.readErr = errors.New("unreadable")
	sweep("a failed scan", true, true, all...)
	log.lastSeq = 0
	sweep("a complete scan", true, false, "posted", "reacted", "recent", "reuploaded")
	must(log.Append(ctx, partition, owner.Epoch, []roomlog.Record{
		{Room: room, Seq: 5, Kind: roomlog.KindSet, Content: roomlog.SetContent("closed the room", comms.Fact{Key: comms.FactClosed, Value: "yes"})},
	}))
	sweep("a closed room", true, false, "recent", "reuploaded")
}

func TestMessageWithFilesPushesOnce(t *testing.T) {
	t.Parallel()
	files := filestore.Dir{Path: t.TempDir()}
	rig := newPushRig(t, func(opts *Options) { opts.Log = &logWithFiles{Log: opts.Log, files: files} })
	const room = "ada+bob"
	ada, file := loginAccount(t, rig.addr, "ada"), comms.File{Name: "a.txt", Size: 1, SHA256: strings.Repeat("0", 64)}
	ada.join(room, nil)
	for _, m := range []comms.SendMessage{
		{Room: room, ID: "1", Content: file.Content(), File: file},
		{Room: room, ID: "2", Content: file.Content(), File: file, AfterFile: "1"},
		{Room: room, ID: "3", Content: "the comment", AfterFile: "2"},
	} {
		if err := files.Put(t.Context(), filestore.KeyOf(room, "ada", m.ID, file.SHA256), 1, strings.NewReader("x")); err != nil {
			t.Fatal(err)
		}
		ada.send(m)
		ada.message()
	}
	rig.expect("ada: the comment")
}
