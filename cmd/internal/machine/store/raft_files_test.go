package store

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"

	"positivity-exchange/resources/quorum"
	"positivity-exchange/resources/testkit/testwait"
)

const metaGroup = "_meta_"

// crashImage is a copy of a running store's data directory, as a crash would leave it. The stream's group has a
// snapshot, followed by committed entries in its log.
type crashImage struct {
	dir   string
	group string
	raft  server.RaftzGroup // the stream's group when the copy was made
}

func (c crashImage) path(group string, names ...string) string {
	return filepath.Join(append([]string{groupsDir(filepath.Join(c.dir, subdirectory)), group}, names...)...)
}

// find returns the last of the stream group's files that matches a pattern and contains a text, or "".
func (c crashImage) find(pattern, text string) (found string) {
	paths, _ := filepath.Glob(c.path(c.group, pattern)) // The patterns are valid.
	for _, path := range paths {
		if data, err := os.ReadFile(path); err == nil && bytes.Contains(data, []byte(text)) {
			found = path
		}
	}
	return found
}

func (c crashImage) log() string { return c.find("msgs/*.blk", "newer-") }

// record changes the recorded position of the stream's group.
func (c crashImage) record(t *testing.T, committed, logged uint64) {
	t.Helper()
	groups := map[string]position{c.group: {Term: c.raft.Term, Committed: committed, Logged: logged}}
	check(t, saveJSON(filepath.Join(c.dir, subdirectory), positionsFile, positions{Groups: groups}))
}

func (c crashImage) clone(t *testing.T) crashImage {
	t.Helper()
	dir := t.TempDir()
	check(t, os.CopyFS(dir, os.DirFS(c.dir)))
	c.dir = dir
	return c
}

func takeCrashImage(t *testing.T) (image crashImage) {
	t.Helper()
	s := startThreeStores(t)["a"]
	config := server.StreamConfig{
		Name: testStream, Subjects: []string{"room"}, Storage: server.FileStorage, Replicas: quorum.Default,
	}
	testwait.Until(t, "the stream exists", func() bool {
		return request(t.Context(), s.rooms, fmt.Sprintf(server.JSApiStreamCreateT, testStream), config, &server.ApiResponse{}) == nil
	})
	publish := func(prefix string) {
		for i := range 10 {
			testwait.Until(t, "a message is stored", func() bool {
				_, err := s.rooms.Request("room", fmt.Append(nil, prefix, i), requestTimeout)
				return err == nil
			})
		}
		testwait.Until(t, "the replica has applied its log", func() bool {
			c := s.Counts()[testStream]
			return c.Current && c.Applied == c.Logged
		})
	}
	publish("older-")
	testwait.Until(t, "a copy has a snapshot and newer entries", func() bool { // NATS also takes snapshots by itself.
		if s.server.JetStreamSnapshotStream(roomsAccount, testStream) != nil {
			return false
		}
		publish("newer-")
		check(t, NewPositionRecorder(s).Update())
		image = crashImage{dir: t.TempDir()}
		if os.CopyFS(image.dir, os.DirFS(s.opts.Dir)) != nil {
			return false
		}
		for group, raft := range s.raftGroups(roomsAccount) {
			image.group, image.raft = group, raft
		}
		saved, err := loadPositions(filepath.Join(image.dir, subdirectory))
		check(t, err)
		snapshot, err := snapshotIndex(image.path(image.group))
		check(t, err)
		isSettled := saved[image.group] == position{image.raft.Term, image.raft.PIndex, image.raft.PIndex}
		return isSettled && snapshot > 0 && snapshot+10 <= image.raft.PIndex && saved[metaGroup].Term > 0
	})
	return image
}

func TestRaftFilesHaveTheExpectedFormat(t *testing.T) {
	t.Parallel()
	image := takeCrashImage(t) // This requires the directories and the names of the snapshots.
	got, err := os.ReadFile(image.path(image.group, voteFile))
	check(t, err)
	term := binary.LittleEndian.AppendUint64(nil, image.raft.Term)
	if !bytes.HasPrefix(got, term) || len(got) > termSize+voteSize || len(image.raft.ID) != voteSize {
		t.Errorf("got the vote file %q, want %q and at most an ID like %q", got, term, image.raft.ID)
	}
	v := verifier{storeDir: t.TempDir()}
	log, err := v.inspectLog(t.Context(), image.path(image.group))
	check(t, v.close())
	if err != nil || log.LastSeq != image.raft.PIndex || log.Lost != nil {
		t.Errorf("got the log %+v, %v; want an intact one that ends at %d", log, err, image.raft.PIndex)
	}
}

// raftDamages lists ways to damage a crashImage.
func raftDamages() map[string]func(*testing.T, crashImage) {
	editLog := func(change func(data []byte, at int) []byte) func(*testing.T, crashImage) {
		return func(t *testing.T, c crashImage) {
			edit(t, c.log(), func(data []byte) []byte { return change(data, bytes.LastIndex(data, []byte("newer-3"))) })
		}
	}
	all := map[string]func(*testing.T, crashImage){
		"bit in the log": editLog(func(data []byte, at int) []byte {
			data[at] ^= 1
			return data
		}),
		"bit in the last entry": editLog(func(data []byte, _ int) []byte {
			data[len(data)-1] ^= 1
			return data
		}),
		"truncated log":    editLog(func(data []byte, at int) []byte { return data[:at] }),
		"emptied log":      editLog(func([]byte, int) []byte { return nil }),
		"deleted log":      func(t *testing.T, c crashImage) { check(t, os.Remove(c.log())) },
		"deleted snapshot": func(t *testing.T, c crashImage) { check(t, os.Remove(c.find("snapshots/*", ""))) },
		"deleted metadata log": func(t *testing.T, c crashImage) {
			check(t, os.RemoveAll(c.path(metaGroup, "msgs")))
			check(t, os.RemoveAll(c.path(metaGroup, "snapshots")))
		},
	}
	all["bit in an entry that only the leader knows as committed"] = func(t *testing.T, c crashImage) {
		c.record(t, 0, c.raft.PIndex)
		all["bit in the last entry"](t, c)
	}
	for kind, groupOf := range map[string]func(crashImage) string{
		"stream":   func(c crashImage) string { return c.group },
		"metadata": func(crashImage) string { return metaGroup },
	} {
		all["deleted group of the "+kind] = func(t *testing.T, c crashImage) { check(t, os.RemoveAll(c.path(groupOf(c)))) }
		all["deleted vote of the "+kind] = func(t *testing.T, c crashImage) { check(t, os.Remove(c.path(groupOf(c), voteFile))) }
		for name, change := range map[string]func([]byte) []byte{
			"erased":    func(data []byte) []byte { return bytes.Repeat([]byte{0xFF}, len(data)) },
			"zeroed":    func(data []byte) []byte { return make([]byte, len(data)) },
			"truncated": func(data []byte) []byte { return data[:5] },
			"emptied":   func([]byte) []byte { return nil },
			"raised":    func(data []byte) []byte { return append(data[:termSize-1], 0x80) },
		} {
			all[name+" vote of the "+kind] = func(t *testing.T, c crashImage) { edit(t, c.path(groupOf(c), voteFile), change) }
		}
	}
	return all
}

func TestCheckTellsDamagedRaftFilesFromACrash(t *testing.T) {
	t.Parallel()
	image := takeCrashImage(t)
	run := func(t *testing.T, c crashImage) (Findings, error) {
		return (&Check{Dir: c.dir, OnDamage: func(reason string) { t.Error(reason) }}).Run(t.Context())
	}
	for name, damage := range raftDamages() {
		t.Run(name, func(t *testing.T) {
			c := image.clone(t)
			damage(t, c)
			before, err := listBlocks(c.path(c.group, "msgs"))
			check(t, err)
			if _, err := run(t, c); !isDamage(err) || !strings.Contains(err.Error(), c.path("")) {
				t.Errorf("got %v, want damage that names the file", err)
			}
			if after, err := listBlocks(c.path(c.group, "msgs")); err != nil || !maps.Equal(before, after) {
				t.Errorf("the check has changed the log from %v to %v, %v", before, after, err)
			}
		})
	}
	for name, prepare := range map[string]func(*testing.T, crashImage){
		"crash": func(*testing.T, crashImage) {},
		"torn entry": func(t *testing.T, c crashImage) {
			edit(t, c.log(), func(data []byte) []byte { return append(data, data[:25]...) })
		},
		"unwritten sector": func(t *testing.T, c crashImage) {
			edit(t, c.log(), func(data []byte) []byte { return append(data, make([]byte, 512)...) })
		},
		"unfinished vote and snapshot": func(t *testing.T, c crashImage) {
			check(t, os.WriteFile(c.path(c.group, voteFile+".tmp"), nil, 0o600))
			check(t, os.WriteFile(c.path(c.group, "snapshots", "snap.9.999.tmp"), nil, 0o600))
		},
		"entries that the leader has overruled": func(t *testing.T, c crashImage) { c.record(t, c.raft.PIndex, c.raft.PIndex+2) },
		"moved replica": func(t *testing.T, c crashImage) {
			check(t, os.RemoveAll(c.path(c.group)))
			check(t, os.RemoveAll(streamsDir(filepath.Join(c.dir, subdirectory))))
		},
		"earlier release": func(t *testing.T, c crashImage) {
			check(t, os.Remove(filepath.Join(c.dir, subdirectory, positionsFile)))
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := image.clone(t)
			prepare(t, c)
			if found, err := run(t, c); err != nil || found.RaftErr != nil {
				t.Errorf("got %v and %v, want no error", err, found.RaftErr)
			}
		})
	}
	t.Run("damaged positions", func(t *testing.T) {
		c := image.clone(t)
		edit(t, filepath.Join(c.dir, subdirectory, positionsFile), func(data []byte) []byte {
			return bytes.Replace(data, []byte(`"committed":`), []byte(`"committed":9`), 1)
		})
		if found, err := run(t, c); err != nil || found.RaftErr == nil {
			t.Errorf("got %v and %v, want only a warning", err, found.RaftErr)
		}
		raftDamages()["erased vote of the stream"](t, c)
		if _, err := run(t, c); !isDamage(err) {
			t.Errorf("with an erased vote: got %v, want damage", err)
		}
	})
}

func TestRecordedPositionFollowsTheLog(t *testing.T) {
	const group = "g"
	before := position{Term: 3, Committed: 10, Logged: 10}
	for name, test := range map[string]struct {
		running  *server.RaftzGroup
		fileTerm uint64
		want     position
	}{
		"progress":          {&server.RaftzGroup{Term: 4, Committed: 12, PIndex: 13}, 4, position{4, 12, 13}},
		"restarted":         {&server.RaftzGroup{Term: 3, Committed: 9, PIndex: 10}, 3, before},
		"not yet started":   {nil, 3, before},
		"unwritten term":    {&server.RaftzGroup{Term: 4, Committed: 10, PIndex: 10}, 3, before},
		"zeroed vote":       {&server.RaftzGroup{Term: 4, Committed: 10, PIndex: 10}, 0, before},
		"raised vote":       {&server.RaftzGroup{Term: 4, Committed: 10, PIndex: 10}, 99, before},
		"reset by NATS":     {&server.RaftzGroup{}, 0, position{}},
		"truncated by NATS": {&server.RaftzGroup{Term: 3, Committed: 5, PIndex: 5}, 3, position{3, 5, 5}},
	} {
		r := PositionRecorder{storeDir: t.TempDir(), saved: map[string]position{group: before, "moved": before}}
		dir := filepath.Join(groupsDir(r.storeDir), group)
		check(t, os.MkdirAll(dir, 0o700))
		check(t, os.WriteFile(filepath.Join(dir, voteFile), binary.LittleEndian.AppendUint64(nil, test.fileTerm), 0o600))
		groups := map[string]server.RaftzGroup{}
		if test.running != nil {
			groups[group] = *test.running
		}
		check(t, r.update(groups))
		if got, err := loadPositions(r.storeDir); err != nil || got[group] != test.want || len(got) > 1 {
			t.Errorf("%s: got %v, %v; want %v", name, got, err, test.want)
		}
	}
}

func TestOnlyHeartbeatsPostponeTheRecordingOfPositions(t *testing.T) {
	t.Parallel()
	s := startThreeStores(t)["a"]
	for name, maxAge := range map[string]time.Duration{"heartbeats": time.Hour, "rooms": 0} {
		config := server.StreamConfig{Name: name, Storage: server.FileStorage, Replicas: quorum.Default, MaxAge: maxAge}
		testwait.Until(t, "the stream exists", func() bool {
			return request(t.Context(), s.rooms, fmt.Sprintf(server.JSApiStreamCreateT, name), config, &server.ApiResponse{}) == nil
		})
	}
	recorder := NewPositionRecorder(s)
	isRecorded := func(stream string) bool {
		check(t, recorder.Update())
		recorder.checkedAt, recorder.registry = time.Now().Add(time.Hour), s.registryGroup()
		before := recorder.saved
		testwait.Until(t, "the stream's log has grown", func() bool {
			_, err := s.rooms.Request(stream, nil, requestTimeout)
			for group, g := range s.raftGroups(roomsAccount) {
				if err == nil && g.PIndex > before[group].Logged && (group == recorder.registry) == (stream == "heartbeats") {
					return true
				}
			}
			return false
		})
		check(t, recorder.UpdateIfDue())
		return !maps.Equal(before, recorder.saved)
	}
	testwait.Until(t, "the registry is known", func() bool { return s.registryGroup() != "" })
	testwait.Until(t, "a heartbeat causes no write", func() bool { return !isRecorded("heartbeats") })
	if !isRecorded("rooms") {
		t.Error("a message was not recorded at once")
	}
}
