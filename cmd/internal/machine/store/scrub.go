package store

import (
	"context"
	"errors"
	"fmt"
	"hash/maphash"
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
	restFactor, minScrubRest, maxScrubRest = 10, 15 * time.Second, 24 * time.Hour
)

// verifiedFile is the result of verifying a message file.
type verifiedFile struct {
	fileContent
	size int64
	hash uint64
}

func (f verifiedFile) isDamaged() bool { return f.intact < f.size }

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
	seed     maphash.Seed
	scratch  *scratchServer
}

// verify reads a file. It returns known if the file is unchanged since then, which saves writing a copy.
func (v *verifier) verify(ctx context.Context, stream, name string, known verifiedFile) (verifiedFile, error) {
	data, err := readMessageFile(v.storeDir, stream, name)
	if err != nil || len(data) == 0 {
		return verifiedFile{}, err
	}
	if v.seed == (maphash.Seed{}) {
		v.seed = maphash.MakeSeed()
	}
	found := verifiedFile{size: int64(len(data)), hash: maphash.Bytes(v.seed, data)}
	if found.size == known.size && found.hash == known.hash {
		return known, nil
	}
	if err := v.start(); err != nil {
		return found, err
	}
	found.fileContent, err = v.scratch.inspect(ctx, stream, name, data)
	return found, err
}

// checkIntact returns a *DamageError if a file, which no server is writing, has a damaged record.
func (v *verifier) checkIntact(ctx context.Context, stream, name string) error {
	found, err := v.verify(ctx, stream, name, verifiedFile{})
	if err == nil && found.isDamaged() {
		return damagedRecord(v.storeDir, stream, name, found.intact)
	}
	return err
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
	verified map[string]map[string]verifiedFile // by stream and file name
	paced    time.Duration                      // how long the last pass takes at scrubRate
	failures int                                // consecutive passes that ended early
}

// NewScrubber returns a Scrubber for the store in the data directory dir. counts is that store's Counts method.
func NewScrubber(dir string, counts func() machine.Counts) *Scrubber {
	return &Scrubber{
		verifier: verifier{storeDir: filepath.Join(dir, subdirectory)}, counts: counts,
		verified: map[string]map[string]verifiedFile{},
	}
}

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
	verified := map[string]verifiedFile{}
	for name, size := range files {
		pause := time.Duration(size) * time.Second / scrubRate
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
		verified[name] = found
		messages += found.messages
	}
	s.verified[stream] = verified
	after := s.counts()[stream]
	if !before.Current || !after.Current || after.Last < before.Last || after.Absent < before.Absent {
		return 0, nil
	}
	return before.Last - min(before.Last, after.Absent+messages), nil
}

func (s *Scrubber) scrubFile(ctx context.Context, stream, name string) (verifiedFile, error) {
	first, err := s.verifier.verify(ctx, stream, name, s.verified[stream][name])
	if err != nil || !first.isDamaged() {
		return first, err
	}
	// The copy may have ended within a record that NATS was writing. Counting waits for that write.
	if !s.counts()[stream].Current {
		return first, fmt.Errorf("stream %s is not current, so %s may be incomplete", stream, name)
	}
	second, err := s.verifier.verify(ctx, stream, name, verifiedFile{})
	if err == nil && second.isDamaged() && second.intact == first.intact {
		err = damagedRecord(s.verifier.storeDir, stream, name, second.intact)
	}
	return second, err
}
