package store

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/nats-io/nats-server/v2/server"
)

// Having NATS verify a message file costs several reads and a write. px therefore remembers which files were intact.
// After a clean stop, it only compares the checksums of the rooms' files, and skips the files that hold uploads.

const (
	// uploadsSuffix ends the name of the stream with the uploaded files.
	uploadsSuffix = "-files"
	// trustUploadsFor is how long after its verification a start skips an unchanged file with uploads.
	trustUploadsFor = 7 * 24 * time.Hour
	// maxListedDeletions keeps the list of a stream's deleted messages within the size of a NATS reply.
	maxListedDeletions = 4_000_000
)

// verifiedFile is the result of verifying a message file.
type verifiedFile struct {
	fileContent
	Size     int64  `json:"size"`
	Hash     uint64 `json:"hash"`
	Modified int64  `json:"modified"` // the file's time before it was read, in Unix nanoseconds
	Verified int64  `json:"verified"` // in Unix seconds
}

func (f verifiedFile) isDamaged() bool { return f.Intact < f.Size }

// maySkip reports whether a start need not read the file. Damage to an upload can wait for the scrub, because NATS
// verifies each chunk that it serves, and a missing chunk fails the download. A missing message would go unnoticed.
func (f verifiedFile) maySkip(storeDir, stream, name string) bool {
	isRecent := time.Since(time.Unix(f.Verified, 0)).Abs() < trustUploadsFor
	if !strings.HasSuffix(stream, uploadsSuffix) || !isRecent {
		return false
	}
	info, err := os.Stat(filepath.Join(messagesDir(storeDir, stream), name))
	return err == nil && info.Size() == f.Size && info.ModTime().UnixNano() == f.Modified
}

// verifiedStream has the intact files of a stream, by name.
type verifiedStream map[string]verifiedFile

// verifiedStore is the content of verifiedFilesFile.
type verifiedStore struct {
	Streams map[string]verifiedStream `json:"streams"`
}

// loadVerified ignores an unusable file, without which px merely verifies everything again.
func loadVerified(storeDir string) verifiedStore {
	var saved verifiedStore
	if loadJSON(filepath.Join(storeDir, verifiedFilesFile), &saved) != nil || saved.Streams == nil {
		return verifiedStore{Streams: map[string]verifiedStream{}}
	}
	return saved
}

func (v verifiedStore) save(storeDir string) {
	saveJSON(storeDir, verifiedFilesFile, v) //nolint:errcheck // A full disk must not end a check; see loadVerified.
}

// retain drops a stream's entries that are not in files, and returns the stream's entries for the caller to update.
func (v verifiedStore) retain(stream string, files fileSizes) verifiedStream {
	kept := verifiedStream{}
	for name := range files {
		kept[name] = v.Streams[stream][name]
	}
	v.Streams[stream] = kept
	return kept
}

// oldestFirst returns the names in the order of their verification, so that a scrub continues where it was interrupted.
func (v verifiedStream) oldestFirst() []string {
	return slices.SortedFunc(maps.Keys(v), func(a, b string) int { return cmp.Compare(v[a].Verified, v[b].Verified) })
}

// covers reports whether the files have all messages that the index of an open stream lists. Checksums cannot show
// that: they are all correct in a file that was truncated between two records.
func (v verifiedStream) covers(ctx context.Context, scratch *scratchServer, stream string, index server.StreamState) bool {
	if v == nil || index.NumDeleted > maxListedDeletions {
		return false
	}
	var info server.JSApiStreamInfoResponse
	details := server.JSApiStreamInfoRequest{DeletedDetails: true}
	if request(ctx, scratch.store.rooms, fmt.Sprintf(server.JSApiStreamInfoT, stream), details, &info) != nil {
		return false
	}
	slices.Sort(info.State.Deleted)
	var covered uint64
	for _, file := range v {
		first, last := max(file.First, index.FirstSeq), min(file.Last, index.LastSeq)
		if file.Messages == 0 || first > last {
			continue
		}
		from, _ := slices.BinarySearch(info.State.Deleted, first)
		to, _ := slices.BinarySearch(info.State.Deleted, last+1)
		covered += min(file.Messages, last+1-first-uint64(to-from))
	}
	return covered == index.Msgs
}
