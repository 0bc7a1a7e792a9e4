package store

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/nats-io/nats-server/v2/server"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/resources/atomicfile"
	"positivity-exchange/resources/checksum"
)

// Files that px adds to the server's directory. They describe the replicas, so they are copied and deleted with them.
const (
	damagedFile   = "damaged"        // why the store must not run again
	forkedFile    = "forked"         // a checksum, then the streams whose history differs from their leader's
	inventoryFile = "inventory.json" // see Inventory
	positionsFile = "positions.json" // see PositionRecorder

	verifiedFilesFile = "verified.json" // see verifiedStore
)

// damageWarning matches the NATS warnings which prove that stored data is unreadable. It is anchored, because other
// warnings quote text from the network. "message block data missing" is no proof: a read that races with the deletion of
// a file's last message causes it too.
var damageWarning = regexp.MustCompile(`^(Filestore|RAFT) \[[^\]]*\] (indexCacheBuf corrupt record state|Snapshot corrupt)`)

// DamageError is proof that a store has lost data.
type DamageError struct {
	Reason string
	// ByIndex means that the files contradict the server's index. A bug in NATS could cause that on all machines at once.
	ByIndex bool
}

func (e *DamageError) Error() string { return e.Reason }

func damagedRecord(storeDir, stream, file string, offset int64) *DamageError {
	path := filepath.Join(messagesDir(storeDir, stream), file)
	return &DamageError{Reason: fmt.Sprintf("%s has a damaged record at byte %d", path, offset)}
}

func isDamage(err error) bool {
	_, ok := errors.AsType[*DamageError](err)
	return ok
}

// MarkDamaged records that the store in the data directory dir must not run again. NATS truncates a damaged file and
// then forgets the loss, so the damage might not be found a second time.
func MarkDamaged(dir, reason string) error {
	return machine.WriteFile(filepath.Join(dir, subdirectory), damagedFile, reason+"\n")
}

// MarkedDamage returns a *DamageError if MarkDamaged was called for the store.
func MarkedDamage(dir string) error {
	reason, err := os.ReadFile(filepath.Join(dir, subdirectory, damagedFile))
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return err
	}
	return &DamageError{Reason: strings.TrimSpace(string(reason))}
}

// IsMissing reports whether the data directory dir lacks the files that a store creates at its first start.
func IsMissing(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, subdirectory, server.JetStreamStoreDir))
	return errors.Is(err, fs.ErrNotExist)
}

// MarkForked records that a stream's replica has another message than its leader under the same sequence. The replica
// then appends the leader's messages, which hides the difference.
func MarkForked(dir, stream string) error {
	streams, err := Forked(dir)
	if err != nil || slices.Contains(streams, stream) {
		return err
	}
	list := strings.Join(append(streams, stream), "\n") + "\n"
	return machine.WriteFile(filepath.Join(dir, subdirectory), forkedFile, string(checksum.AddToText([]byte(list))))
}

// Forked returns the streams for which MarkForked was called.
func Forked(dir string) ([]string, error) {
	path := filepath.Join(dir, subdirectory, forkedFile)
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	if text, err = checksum.VerifyText(text); err != nil {
		return nil, fmt.Errorf("%s is damaged: %w", path, err)
	}
	return strings.Fields(string(text)), nil
}

// Discard deletes all files of a stopped store. It keeps the store's directory, which may be a mount point or a link.
func Discard(dir string) error {
	dir = filepath.Join(dir, subdirectory)
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, e := range entries {
		if e.Name() != "lost+found" { // On a mount point, it belongs to root.
			err = errors.Join(err, os.RemoveAll(filepath.Join(dir, e.Name())))
		}
	}
	return errors.Join(err, atomicfile.SyncDir(dir))
}
