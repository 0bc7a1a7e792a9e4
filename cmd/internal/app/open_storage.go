package app

import (
	"cmp"

	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/jetstreamlog"
	"positivity-exchange/shard/roomlog/sqlitelog"
)

// StoreLocation returns the storage location for display: the data directory, or the NATS URL without credentials.
func (c Config) StoreLocation() string {
	if c.Log == "" {
		return c.Data
	}
	return jetstreamlog.Redacted(c.Log)
}

// OpenLog opens the storage that cfg.Log names. If that is empty, it opens the SQLite files below cfg.Data, or the
// embedded stores of the cluster to which that directory belongs.
func OpenLog(cfg Config) (roomlog.Log, error) { return cfg.WithBucket(openLog(cfg)) }

func openLog(cfg Config) (roomlog.Log, error) {
	cluster := cmp.Or(cfg.Cluster, membership.DefaultCluster)
	if cfg.Log == "" {
		state, err := machine.Load(cfg.Data)
		if err != nil {
			return nil, err
		}
		if state != nil && !state.SQLite {
			return openMachineLog(cfg, *state)
		}
		if cfg.AnyCluster {
			cluster = ""
		}
		return sqlitelog.Open(cfg.Data, sqlitelog.Options{Cluster: cluster, Partitions: membership.Partitions, Sync: cfg.Sync, LocalDisk: cfg.LocalDisk, Imports: cfg.Imports, Logger: cfg.Logger})
	}
	n := cfg.NATS
	return jetstreamlog.Open(jetstreamlog.Options{
		URL: cfg.Log, Cluster: cluster, Partitions: membership.Partitions,
		Replicas: n.Replicas, Existing: n.Existing, Imports: cfg.Imports, Sync: cfg.Sync, Monitor: n.Monitor,
		Creds: n.Creds, NKey: n.NKey, CA: n.CA, Cert: n.Cert, Key: n.Key, Logger: cfg.Logger, Opening: cfg.StartContext,
		TLSFirst: n.TLSFirst, InboxPrefix: n.InboxPrefix, Domain: n.Domain, StreamSize: n.StreamSize,
	})
}
