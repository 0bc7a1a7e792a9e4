package app

import (
	"context"
	"os"
	"path/filepath"
	"time"

	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/jetstreamlog"
	"positivity-exchange/shard/roomlog/sqlitelog"
)

// On JetStream, reading a room gets slower with the whole cluster's history, unless the process has a read cache. That
// takes time and disk space, so only shards and commands that read all rooms get one. SQLite needs no cache.

// cacheLogInterval is the time between log messages while a process waits for its read cache.
const cacheLogInterval = 5 * time.Second

// keptCacheDir is where a machine keeps its read cache. Releases without one delete store/check when they start, so a
// rollback leaves no cache behind in which deleted text would stay.
const keptCacheDir = "store/check/read-cache"

// CacheUse is the purpose of a read cache.
type CacheUse int

// The purposes of a read cache.
const (
	CacheForShards CacheUse = iota // on external NATS servers, this requires NATS.ReadCache
	CacheForScan
	CacheForExport
	CacheForRecovery // an export of stopped replicas, whose damage any machine's cache would hide
)

// RemoveReadCache deletes the machine's read cache. No log may be using it.
func (c Config) RemoveReadCache() error { return os.RemoveAll(filepath.Join(c.Data, keptCacheDir)) }

// BuildReadCache gives log a read cache, and waits until this or another machine has built it, it has failed, or ctx ends.
// The build continues until log is closed. onWaiting is called regularly meanwhile, and may be nil.
func (c Config) BuildReadCache(ctx context.Context, log roomlog.Log, use CacheUse, onWaiting func()) {
	streams, ok := log.(*jetstreamlog.Log)
	isUnwanted := use == CacheForShards && c.Log != "" && !c.NATS.ReadCache
	if !ok || isUnwanted {
		return
	}
	isExport := use == CacheForExport || use == CacheForRecovery
	opts := jetstreamlog.CacheOptions{TempDir: c.Data, DiskSpace: sqlitelog.DiskSpace, ForExport: isExport}
	opts.ReadsAll, opts.IsIntact = use != CacheForShards, c.IsStoreIntact
	if c.Log == "" && use != CacheForRecovery {
		opts.KeptDir = filepath.Join(c.Data, keptCacheDir)
	}
	built := streams.CacheReads(opts)
	for {
		select {
		case <-built:
			return
		case <-ctx.Done():
			return
		case <-time.After(cacheLogInterval):
		}
		if c.Logger != nil {
			c.Logger.Info("building the read cache", "messages", streams.CachedMessages())
		}
		if onWaiting != nil {
			onWaiting()
		}
	}
}
