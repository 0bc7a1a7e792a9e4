package jetstreamlog

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"positivity-exchange/resources/atomicfile"
	"positivity-exchange/shard/roomlog/jetstreamlog/readcache"
)

// A cache that outlives its process saves the next start from fetching the whole stream, but it keeps the text that is
// deleted meanwhile. Only a process that runs a replica of the stream therefore keeps its cache: erasure waits for that
// machine anyway. All other caches are unlinked temporary files, and start as a copy of the kept one if the machine has it.

// maxCacheReserve is the free space that caches leave to the rooms. On a small disk, they leave a tenth.
const maxCacheReserve = 2 << 30

// cacheLifetime tells whether a cache outlives its process.
type cacheLifetime int

const (
	temporary cacheLifetime = iota
	kept
)

// cacheFile is the file of a cache's items.
type cacheFile struct {
	*os.File
	closer   io.Closer
	lifetime cacheLifetime
}

func (f cacheFile) dir() string { return filepath.Dir(f.Name()) }

// cachePosition is what a follower needs to continue from a snapshot.
type cachePosition struct {
	Anchors, Doubted []anchor
	Replicas         []string
}

// keptPaths returns the files of a stream's kept cache.
func (c *readCaches) keptPaths(stream string) (items, snapshot string) {
	base := filepath.Join(c.opts.KeptDir, stream)
	return base + ".items", base + ".index"
}

// ownsKeptCaches reports whether this process runs the machine's server, and may thus change CacheOptions.KeptDir.
func (c *readCaches) ownsKeptCaches() bool {
	return c.opts.KeptDir != "" && c.log.embedded != nil && c.log.embedded.LocalName != ""
}

// lifetimeFor returns the lifetime of a cache whose stream has replicas on the given servers.
func (c *readCaches) lifetimeFor(replicas []string) cacheLifetime {
	if c.ownsKeptCaches() && slices.ContainsFunc(replicas, c.log.embedded.isLocal) {
		return kept
	}
	return temporary
}

// removeKeptCache unlinks the files of a stream's kept cache. A follower that has it open can still use it.
func (c *readCaches) removeKeptCache(stream string) {
	if !c.ownsKeptCaches() {
		return
	}
	items, snapshot := c.keptPaths(stream)
	if err := errors.Join(os.RemoveAll(snapshot), os.RemoveAll(items)); err != nil {
		c.log.logger.Warn("cannot delete an outdated read cache, which may contain deleted text", "err", err)
	}
}

// openFile opens the follower's file, and checks that its disk has space for the given number of bytes.
func (f *follower) openFile(lifetime cacheLifetime, bytes uint64) error {
	c := &f.log.caches
	if lifetime == kept {
		items, _ := c.keptPaths(f.stream)
		if err := os.MkdirAll(c.opts.KeptDir, 0o700); err != nil {
			return err
		}
		file, err := os.OpenFile(items, os.O_RDWR|os.O_CREATE, 0o600)
		if err != nil {
			return err
		}
		f.file = cacheFile{file, file, kept}
	} else {
		spool, err := atomicfile.NewSpool(c.opts.TempDir)
		if err != nil {
			return err
		}
		f.file = cacheFile{spool.File, spool, temporary}
	}
	if c.opts.ForExport { // An export is about half as large as the streams.
		bytes += bytes * recordStreams / 2
	}
	return f.checkSpace(bytes)
}

// checkSpace returns an error if the cache's disk cannot spare that many more bytes.
func (f *follower) checkSpace(bytes uint64) error {
	measure := f.log.caches.opts.DiskSpace
	if measure == nil {
		return nil
	}
	free, size := measure(f.file.dir())
	needed := min(max(size/10, 2*minReserve), maxCacheReserve) + bytes
	if size > 0 && free < needed {
		return fmt.Errorf("the disk of %s has %d MB free, but the cache requires %d MB; free some space", f.file.dir(), free>>20, needed>>20)
	}
	return nil
}

// checkFile returns an error if another program has replaced a kept cache, which would then keep deleted text.
func (f *follower) checkFile() error {
	if f.file.lifetime != kept {
		return nil
	}
	f.mu.RLock()
	defer f.mu.RUnlock()
	open, openErr := f.file.Stat()
	named, err := os.Stat(f.file.Name())
	if err := errors.Join(openErr, err); err != nil {
		return err
	}
	if size, _ := f.cache.Size(); !os.SameFile(open, named) || open.Size() != size {
		return fmt.Errorf("another program has replaced %s", f.file.Name())
	}
	return nil
}

// startEmpty gives a new follower an empty cache.
func (f *follower) startEmpty(info streamInfo) error {
	f.log.caches.removeKeptCache(f.stream)
	f.anchors, f.replicas = []anchor{{}}, info.onlineServers()
	if err := f.openFile(f.log.caches.lifetimeFor(info.servers()), uint64(info.State.Bytes)); err != nil {
		return err
	}
	f.cache = readcache.New(f.file.File)
	return f.cache.Flush()
}

// startFromKept gives a new follower the machine's kept cache, or a copy of it.
func (f *follower) startFromKept(info streamInfo) error {
	items, snapshot := f.log.caches.keptPaths(f.stream)
	encoded, err := os.ReadFile(snapshot) // The items must be read later, so that they are no older.
	if err != nil {
		return err
	}
	if f.log.caches.ownsKeptCaches() {
		err = f.openFile(kept, 0)
	} else {
		err = f.copyFile(items, uint64(info.State.Bytes))
	}
	if err != nil {
		return err
	}
	cache, at, err := readcache.Resume[cachePosition](f.file.File, encoded)
	if err != nil {
		return err
	}
	f.cache, f.anchors, f.doubted, f.replicas = cache, at.Anchors, at.Doubted, at.Replicas
	if f.hasOtherReplicas(info) {
		return errors.New("the stream's replicas have changed")
	}
	return nil
}

// copyFile fills a temporary file with the items at path.
func (f *follower) copyFile(path string, streamBytes uint64) error {
	source, err := os.Open(path)
	if err != nil {
		return err
	}
	defer source.Close()
	if err := f.openFile(temporary, streamBytes); err != nil {
		return err
	}
	_, err = io.Copy(&atomicfile.PacedWriter{File: f.file.File}, source)
	return err
}

// save stores the snapshot of a kept cache, and returns its size. If that fails, the next start only takes longer.
func (f *follower) save() (bytes int) {
	if f.file.lifetime != kept {
		return 0
	}
	f.mu.RLock()
	encoded, err := readcache.Snapshot(f.cache, cachePosition{f.anchors, f.doubted, f.replicas})
	f.mu.RUnlock()
	if err == nil {
		err = f.file.Sync() // fails if the cache was closed
	}
	if _, path := f.log.caches.keptPaths(f.stream); err == nil {
		err = atomicfile.Replace(path, encoded)
	}
	if err != nil {
		f.log.logger.Debug("cannot save the index of a read cache", "stream", f.stream, "err", err)
	}
	return len(encoded)
}

// closeGradually closes the cache when the log closes. An export would otherwise free all its caches at once.
func (f *follower) closeGradually() {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.file.lifetime == temporary {
		atomicfile.EmptyGradually(f.file.File) //nolint:errcheck // closing frees the rest
	}
	f.close(errCacheClosed) //nolint:errcheck // the result is only the cause
}
