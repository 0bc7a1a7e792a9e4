//go:build linux && (amd64 || arm64)

package sqlitelog

import (
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
	"unsafe"

	"modernc.org/libc"
	sqlite3 "modernc.org/sqlite/lib"
)

// sector is the number of bytes that a disk writes atomically.
const sector = 512

// recorder records, in order, all writes, syncs and deletions that SQLite makes in one directory.
type recorder struct {
	mu         sync.Mutex
	dir        string
	events     []event
	writeError int32              // if not 0, writes fail with this SQLite error code
	syncError  int32              // if not 0, syncs fail with this SQLite error code
	syncDelay  time.Duration      // delay of the next sync of a database
	open       map[uintptr]string // file names, by SQLite file pointer
	callbacks  []any              // keeps the callbacks given to SQLite alive
}

// event is a disk operation, or a mark that the test inserted between operations.
type event struct {
	kind eventKind
	name string
	off  int64
	data []byte // for a write
	size int64  // for a truncation
	mark any
	full bool // for a sync: the drive's cache is flushed too
}

type eventKind uint8

const (
	created eventKind = iota
	written
	truncated
	synced
	deleted // with a sync of the directory
	removed // without a sync of the directory
	dropped // a failed sync, after which Linux never writes the file's pending changes
	marked
)

func (r *recorder) add(e event) { r.events = append(r.events, e) }

// addMark appends a mark to the recording.
func (r *recorder) addMark(mark any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.add(event{kind: marked, mark: mark})
}

// recordedName returns the name of a file in the recorded directory. It returns "" for other paths, and for shared
// memory files, which need not survive a power failure.
func (r *recorder) recordedName(path string) string {
	if r.dir == "" || filepath.Dir(path) != r.dir || strings.HasSuffix(path, "-shm") {
		return ""
	}
	return filepath.Base(path)
}

// wasRemoved reports whether the newest event of a file is its removal.
func (r *recorder) wasRemoved(name string) bool {
	for _, e := range slices.Backward(r.events) {
		if e.name == name {
			return e.kind == removed || e.kind == deleted
		}
	}
	return false
}

// at returns the C structure at address p.
func at[T any](p uintptr) *T { return *(**T)(unsafe.Pointer(&p)) }

// function converts a function pointer of the translated C code to a Go function. pointer does the reverse, and
// stores f in r because the garbage collector cannot see the result.
func function[F any](p uintptr) F { return *(*F)(unsafe.Pointer(&p)) }

func pointer[F any](r *recorder, f F) uintptr {
	r.callbacks = append(r.callbacks, f)
	return *(*uintptr)(unsafe.Pointer(&f))
}

// newRecorder installs a default SQLite VFS that reports to the returned recorder. It runs once per process, because
// connections keep their VFS.
var newRecorder = sync.OnceValue(func() *recorder {
	r := &recorder{open: map[uintptr]string{}}
	tls := libc.NewTLS()
	unix := sqlite3.Xsqlite3_vfs_find(tls, 0)
	vfs := libc.Xmalloc(tls, libc.Tsize_t(unsafe.Sizeof(sqlite3.Tsqlite3_vfs{})))
	*at[sqlite3.Tsqlite3_vfs](vfs) = *at[sqlite3.Tsqlite3_vfs](unix)
	name, err := libc.CString("recorded")
	if err != nil {
		panic(err)
	}
	to := at[sqlite3.Tsqlite3_vfs](vfs)
	to.FzName = name
	methods := map[uintptr]uintptr{}
	openFile := function[func(*libc.TLS, uintptr, uintptr, uintptr, int32, uintptr) int32](to.FxOpen)
	to.FxOpen = pointer(r, func(tls *libc.TLS, vfs, path, file uintptr, flags int32, out uintptr) int32 {
		r.mu.Lock()
		defer r.mu.Unlock()
		name := ""
		if path != 0 {
			name = r.recordedName(libc.GoString(path))
		}
		_, err := os.Stat(filepath.Join(r.dir, name))
		code := openFile(tls, vfs, path, file, flags, out)
		f := at[sqlite3.Tsqlite3_file](file)
		if code != sqlite3.SQLITE_OK || name == "" || f.FpMethods == 0 {
			return code
		}
		if err != nil || r.wasRemoved(name) { // leaveWAL creates files without SQLite.
			r.add(event{kind: created, name: name})
		}
		r.open[file] = name
		if methods[f.FpMethods] == 0 {
			methods[f.FpMethods] = r.wrapMethods(tls, f.FpMethods)
		}
		f.FpMethods = methods[f.FpMethods]
		return code
	})
	remove := function[func(*libc.TLS, uintptr, uintptr, int32) int32](to.FxDelete)
	to.FxDelete = pointer(r, func(tls *libc.TLS, vfs, path uintptr, syncDir int32) int32 {
		r.mu.Lock()
		defer r.mu.Unlock()
		code := remove(tls, vfs, path, syncDir)
		if name := r.recordedName(libc.GoString(path)); name != "" && code == sqlite3.SQLITE_OK {
			kind := removed
			if syncDir != 0 {
				kind = deleted
			}
			r.add(event{kind: kind, name: name})
		}
		return code
	})
	if code := sqlite3.Xsqlite3_vfs_register(tls, vfs, 1); code != sqlite3.SQLITE_OK {
		panic(code)
	}
	return r
})

// wrapMethods returns a copy of a file's method table, in which the methods that modify the file report to the
// recorder.
func (r *recorder) wrapMethods(tls *libc.TLS, table uintptr) uintptr {
	copied := libc.Xmalloc(tls, libc.Tsize_t(unsafe.Sizeof(sqlite3.Tsqlite3_io_methods{})))
	to := at[sqlite3.Tsqlite3_io_methods](copied)
	*to = *at[sqlite3.Tsqlite3_io_methods](table)
	closeFile := function[func(*libc.TLS, uintptr) int32](to.FxClose)
	to.FxClose = pointer(r, func(tls *libc.TLS, file uintptr) int32 {
		r.mu.Lock()
		defer r.mu.Unlock()
		delete(r.open, file)
		return closeFile(tls, file)
	})
	write := function[func(*libc.TLS, uintptr, uintptr, int32, sqlite3.Tsqlite3_int64) int32](to.FxWrite)
	to.FxWrite = pointer(r, func(tls *libc.TLS, file, buf uintptr, n int32, off sqlite3.Tsqlite3_int64) int32 {
		r.mu.Lock()
		defer r.mu.Unlock()
		if r.writeError != 0 && r.open[file] != "" {
			return r.writeError
		}
		r.add(event{kind: written, name: r.open[file], off: off, data: slices.Clone(libc.GoBytes(buf, int(n)))})
		return write(tls, file, buf, n, off)
	})
	truncate := function[func(*libc.TLS, uintptr, sqlite3.Tsqlite3_int64) int32](to.FxTruncate)
	to.FxTruncate = pointer(r, func(tls *libc.TLS, file uintptr, size sqlite3.Tsqlite3_int64) int32 {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.add(event{kind: truncated, name: r.open[file], size: size})
		return truncate(tls, file, size)
	})
	sync := function[func(*libc.TLS, uintptr, int32) int32](to.FxSync)
	to.FxSync = pointer(r, func(tls *libc.TLS, file uintptr, flags int32) int32 {
		time.Sleep(r.delay(file))
		r.mu.Lock()
		defer r.mu.Unlock()
		if r.syncError != 0 && r.open[file] != "" {
			r.add(event{kind: dropped, name: r.open[file]})
			return r.syncError
		}
		code := sync(tls, file, flags)
		if code == sqlite3.SQLITE_OK {
			r.add(event{kind: synced, name: r.open[file], full: flags&0xf == sqlite3.SQLITE_SYNC_FULL})
		}
		return code
	})
	return copied
}

// delay returns how long to delay a sync of file.
func (r *recorder) delay(file uintptr) (late time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if strings.HasSuffix(r.open[file], ".db") {
		late, r.syncDelay = r.syncDelay, 0
	}
	return late
}

// record records all operations in dir until the test ends.
func record(t *testing.T, dir string) *recorder {
	t.Helper()
	r := newRecorder()
	r.mu.Lock()
	r.dir, r.events = dir, nil
	r.mu.Unlock()
	t.Cleanup(func() { r.stop() })
	return r
}

// stop ends the recording and returns what was recorded.
func (r *recorder) stop() []event {
	r.mu.Lock()
	defer r.mu.Unlock()
	events := r.events
	r.dir, r.events, r.writeError, r.syncError = "", nil, 0, 0
	return events
}

// inode holds a file's durable content and its unsynced changes.
type inode struct {
	content []byte
	pending []event
}

// disk is a simulated disk on which recorded events are replayed.
type disk struct {
	names   map[string]*inode // the directory as programs see it
	durable map[string]*inode // the directory as of its last sync
	changed []event           // directory changes since that sync, in order
	inodes  []*inode          // the file that each change refers to; nil for a removal
}

func newDisk() *disk { return &disk{names: map[string]*inode{}, durable: map[string]*inode{}} }

func (d *disk) apply(e event) {
	f := d.names[e.name]
	switch e.kind {
	case created:
		d.names[e.name] = &inode{}
		d.changed, d.inodes = append(d.changed, e), append(d.inodes, d.names[e.name])
	case written, truncated:
		f.pending = append(f.pending, e)
	case synced:
		for _, p := range f.pending {
			f.apply(p)
		}
		f.pending = nil
		if strings.Contains(e.name, "-") { // SQLite syncs the directory along with a WAL or journal
			d.syncNames()
		}
	case dropped:
		f.pending = nil
	case removed, deleted:
		delete(d.names, e.name)
		d.changed, d.inodes = append(d.changed, e), append(d.inodes, nil)
		if e.kind == deleted {
			d.syncNames()
		}
	}
}

func (d *disk) syncNames() {
	d.durable = maps.Clone(d.names)
	d.changed, d.inodes = nil, nil
}

// apply applies a write or truncation to the durable content.
func (f *inode) apply(e event) {
	if e.kind == truncated {
		f.grow(e.size)
		f.content = f.content[:e.size]
		return
	}
	f.grow(e.off + int64(len(e.data)))
	copy(f.content[e.off:], e.data)
}

func (f *inode) grow(size int64) {
	if more := size - int64(len(f.content)); more > 0 {
		f.content = append(f.content, make([]byte, more)...)
	}
}

// writeSurvivors writes to dir the files that a power failure would leave. Each unsynced sector, truncation and
// directory change survives with probability kept, but directory changes survive only in order.
func (d *disk) writeSurvivors(t *testing.T, dir string, kept float64, random *rand.Rand) {
	t.Helper()
	lucky := func() bool { return kept > 0 && random.Float64() < kept }
	names := maps.Clone(d.durable)
	for i, e := range d.changed {
		if !lucky() {
			break
		}
		if delete(names, e.name); d.inodes[i] != nil {
			names[e.name] = d.inodes[i]
		}
	}
	for name, f := range names {
		f := &inode{content: slices.Clone(f.content), pending: f.pending}
		for _, e := range f.pending {
			if e.kind == truncated {
				if lucky() {
					f.apply(e)
				}
				continue
			}
			for from := e.off; from < e.off+int64(len(e.data)); {
				to := min(from/sector*sector+sector, e.off+int64(len(e.data)))
				if lucky() {
					f.apply(event{kind: written, off: from, data: e.data[from-e.off : to-e.off]})
				}
				from = to
			}
		}
		if err := os.WriteFile(filepath.Join(dir, name), f.content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
}
