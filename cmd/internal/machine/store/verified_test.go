package store

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"positivity-exchange/cmd/internal/machine"
)

func TestStartSkipsOnlyVerifiedAndUnchangedUploads(t *testing.T) {
	for name, c := range map[string]struct {
		stream     string
		touch, age time.Duration
		wantFound  bool
	}{
		"messages":                  {stream: testStream, wantFound: true},
		"uploads":                   {stream: "px-files"},
		"modified uploads":          {stream: "px-files", touch: time.Second, wantFound: true},
		"uploads verified long ago": {stream: "px-files", age: 2 * trustUploadsFor, wantFound: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := fillStream(t, c.stream, testMessages, 1000, true, 1, 5, 31, 40)
			storeDir := filepath.Join(dir, subdirectory)
			counts := func() machine.Counts { return machine.Counts{c.stream: {Last: testMessages, Absent: 4, Current: true}} }
			scrubber := NewScrubber(dir, counts)
			check(t, scrubber.Pass(t.Context()))
			file := scrubber.verified.Streams[c.stream]["2.blk"]
			file.Verified -= int64(c.age.Seconds())
			scrubber.verified.Streams[c.stream]["2.blk"] = file
			scrubber.Save()
			check(t, OpenInventory(dir).Close(nil))

			path := filepath.Join(messagesDir(storeDir, c.stream), "2.blk")
			damages["bit"](t, path)
			check(t, os.Chtimes(path, time.Time{}, time.Unix(0, file.Modified).Add(c.touch)))
			_, err := (&Check{Dir: dir, OnDamage: func(string) {}}).Run(t.Context())
			if isDamage(err) != c.wantFound {
				t.Errorf("the check returned %v, want damage: %t", err, c.wantFound)
			}
			if err := NewScrubber(dir, counts).Pass(t.Context()); !isDamage(err) {
				t.Errorf("the scrub returned %v, want damage", err)
			}
		})
	}
}

func TestDeletedMessagesDoNotHideAFileThatWasCutBeforeTheStop(t *testing.T) {
	storeDir := filepath.Join(fillStream(t, testStream, testMessages, 1000, true, 1, 5, 30, 31, 40, testMessages), subdirectory)
	files, err := listAllFiles(storeDir)
	check(t, err)
	intact, err := new(Check).verifyUntouched(t.Context(), storeDir, inventory{Stopped: true, Streams: files}, files)
	check(t, err)
	scratch, err := startScratch(storeDir, nil)
	check(t, err)
	defer func() { check(t, scratch.close()) }()
	index, err := scratch.openLinked(t.Context(), storeDir, testStream, files[testStream])
	check(t, err)
	found := intact[testStream]
	if !found.covers(t.Context(), scratch, testStream, index) {
		t.Errorf("the intact files %+v do not cover the index %+v", found, index)
	}
	cut := found["2.blk"]
	cut.Last--
	cut.Messages--
	found["2.blk"] = cut
	if found.covers(t.Context(), scratch, testStream, index) {
		t.Error("the files cover the index although one lacks its last message")
	}
}
