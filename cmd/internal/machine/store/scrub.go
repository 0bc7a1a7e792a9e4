package store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/resources/ctxtime"
)

const (
	scrubRate = 4 << 20 // bytes per second
	// busyPause is added before each file while the machine is slow.
	busyPause = 10 * time.Second
	// After a pass, the scrub rests restFactor times as long as the pass takes at scrubRate, within these limits.
	// Scrubbing thus takes only a small share of the disk's and the CPU's time.
	restFactor, minScrubRest, maxScrubRest = 10, 15 * time.Second, 24 * time.Hour
)

func readMessageFile(storeDir, stream, name string) ([]byte, error) {
	return readFile(filepath.Join(messagesDir(storeDir, stream), name))
}

// readFile returns a *DamageError if the disk reports an unreadable sector.
func readFile(path string) ([]byte, error) {
	data, err := os.ReadFile(path)
	if errors.Is(err, syscall.EIO) {
		return nil, &DamageError{Reason: err.Error()}
	}
	return data, err
}

// verifier verifies copies of message files. It starts a scratchServer when it first needs one.
type verifier struct {
	storeDir string
	scratch  *scratchServer
}

// verify reads a file. If its content is that of known, no copy has to be written.
func (v *verifier) verify(ctx context.Context, stream, name string, known verifiedFile) (verifiedFile, error) {
	info, err := os.Stat(filepath.Join(messagesDir(v.storeDir, stream), name))
	if err != nil {
		return verifiedFile{}, err
	}
	data, err := readMessageFile(v.storeDir, stream, name)
	if err != nil || len(data) == 0 {
		return verifiedFile{}, err
	}
	found := verifiedFile{Size: int64(len(data)), Hash: hashOf(data), Modified: info.ModTime().UnixNano(), Verified: time.Now().Unix()}
	if found.Size == known.Size && found.Hash == known.Hash {
		found.fileContent = known.fileContent
		return found, nil
	}
	if err := v.start(); err != nil {
		return found, err
	}
	found.fileContent, err = v.scratch.inspect(ctx, stream, name, data)
	return found, err
}

// hashOf combines two checksums that CPUs compute at several GB/s.
func hashOf(data []byte) uint64 {
	return uint64(crc32.ChecksumIEEE(data))<<32 | uint64(crc32.Checksum(data, crc32.MakeTable(crc32.Castagnoli)))
}

// checkIntact is like verify, but returns a *DamageError if the file, which no server is writing, has a damaged record.
func (v *verifier) checkIntact(ctx context.Context, stream, name string, known verifiedFile) (verifiedFile, error) {
	found, err := v.verify(ctx, stream, name, known)
	if err == nil && found.isDamaged() {
		err = damagedRecord(v.storeDir, stream, name, found.Intact)
	}
	return found, cmp.Or(err, ctx.Err())
}

func (v *verifier) start() (err error) {
	if v.scratch == nil {
		v.scratch, err = startScratch(v.storeDir, nil)
	}
	return err
}

func (v *verifier) close() (err error) {
	if v.scratch != nil {
		err = v.scratch.close()
		v.scratch = nil
	}
	return err
}

// Scrubber verifies the message files of a running store, including those that no user reads. No request reads a
// chosen replica, so it verifies copies of the files. It is not safe for concurrent use.
type Scrubber struct {
	// IsBusy reports whether the machine is slow, in which case the scrub slows down too. It may be nil.
	IsBusy func() bool

	verifier verifier
	counts   func() machine.Counts
	verified verifiedStore
	paced    time.Duration // how long the last pass takes at scrubRate
	failures int           // consecutive passes that ended early
}

// NewScrubber returns a Scrubber for the store in the data directory dir. counts is that store's Counts method.
func NewScrubber(dir string, counts func() machine.Counts) *Scrubber {
	return &Scrubber{
		verifier: verifier{storeDir: filepath.Join(dir, subdirectory)}, counts: counts,
		verified: loadVerified(filepath.Join(dir, subdirectory)),
	}
}

// Save records which files are verified, for the next Check and the next Scrubber.
func (s *Scrubber) Save() { s.verified.save(s.verifier.storeDir) }

// Rest returns how long to wait before the next pass. It depends on the amount of data and not on the clock, which would
// multiply each stall of the machine. A failed pass is repeated sooner, because it has left files unverified.
func (s *Scrubber) Rest() time.Duration {
	rest := min(max(restFactor*s.paced, minScrubRest), maxScrubRest)
	if s.failures > 0 {
		return min(rest, minScrubRest<<min(s.failures-1, 16))
	}
	return rest
}

// Pass verifies each file once. It returns a *DamageError if it can prove that data is lost.
func (s *Scrubber) Pass(ctx context.Context) (err error) {
	s.paced = 0
	s.failures++
	defer func() { err = errors.Join(err, s.verifier.close()) }()
	for stream := range s.counts() {
		missing, err := s.scrubStream(ctx, stream)
		if err == nil && missing > 0 { // NATS may have replaced the whole replica during the first attempt.
			missing, err = s.scrubStream(ctx, stream)
		}
		if err != nil {
			return err
		}
		if missing > 0 {
			reason := fmt.Sprintf("the files of stream %s lack %d of the messages in its index", stream, missing)
			return &DamageError{Reason: reason, ByIndex: true}
		}
	}
	s.failures = 0
	return nil
}

// scrubStream verifies a stream's files, and returns how many messages they certainly lack.
func (s *Scrubber) scrubStream(ctx context.Context, stream string) (missing uint64, err error) {
	before := s.counts()[stream]
	files, err := listFiles(s.verifier.storeDir, stream)
	if err != nil {
		return 0, err
	}
	var messages uint64
	verified := s.verified.retain(stream, files)
	for _, name := range verified.oldestFirst() {
		pause := time.Duration(files[name]) * time.Second / scrubRate
		s.paced += pause
		if s.IsBusy != nil && s.IsBusy() {
			pause += busyPause
		}
		if err := ctxtime.Sleep(ctx, pause); err != nil {
			return 0, err
		}
		found, err := s.scrubFile(ctx, stream, name)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return 0, err
		}
		if !found.isDamaged() { // NATS is still appending to the others.
			verified[name] = found
		}
		messages += found.Messages
	}
	after := s.counts()[stream]
	if !before.Current || !after.Current || after.Last < before.Last || after.Absent < before.Absent {
		return 0, nil
	}
	return before.Last - min(before.Last, after.Absent+messages), nil
}

func (s *Scrubber) scrubFile(ctx context.Context, stream, name string) (verifiedFile, error) {
	first, err := s.verifier.verify(ctx, stream, name, s.verified.Streams[stream][name])
	if err != nil || !first.isDamaged() {
		return first, err
	}
	// The copy may have ended within a record that NATS was writing. Counting waits for that write.
	if !s.counts()[stream].Current {
		return first, fmt.Errorf("stream %s is not current, so %s may be incomplete", stream, name)
	}
	second, err := s.verifier.verify(ctx, stream, name, verifiedFile{})
	if err == nil && second.isDamaged() && second.Intact == first.Intact {
		err = damagedRecord(s.verifier.storeDir, stream, name, second.Intact)
	}
	return second, err
}
