package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
)

// storeFlags returns the flags that configure storage.
func storeFlags() []cli.Flag {
	return slices.Concat(cmdline.Group("Storage",
		cmdline.StringFlag("store", "", "`URL` of the external NATS servers that store the rooms, in the form nats://host[,host...] (default: rooms are stored in the data directory)"),
		cmdline.StringFlag("cluster", membership.DefaultCluster, "`NAME` of the px cluster; clusters that share the same NATS account must have different names"),
		cmdline.StringFlag("sync", roomlog.SyncFull, "durability `MODE`, \"full\" or \"normal\". With \"full\", acknowledged messages survive a power failure. With \"normal\", they survive only a crash of px"),
		cmdline.BoolFlag("local-disk", "skip the check that rejects a data directory on a network file system. Use this flag if px mistakes a local disk for a network file system, as happens in the gVisor sandbox"),
	), natsFlags(), s3Flags())
}

// natsFlags returns the flags that require --store. The credential flags also read the environment variables of the nats
// command.
func natsFlags() []cli.Flag {
	file := func(name, theirs, usage string) cli.Flag {
		return &cli.StringFlag{Name: name, Usage: usage, TakesFile: true, EnvVars: []string{cmdline.EnvName(name), theirs}}
	}
	return cmdline.Group("NATS",
		file("nats-creds", "NATS_CREDS", "`FILE` with credentials for the NATS servers"),
		file("nats-nkey", "NATS_NKEY", "`FILE` with the NKey seed (private key) that px uses to log in to the NATS servers"),
		file("nats-ca", "NATS_CA", "`FILE` with the CA certificates that px uses to verify the NATS servers' TLS certificates"),
		file("nats-cert", "NATS_CERT", "`FILE` with the TLS client certificate that px presents to the NATS servers"),
		file("nats-key", "NATS_KEY", "`FILE` with the private key for the certificate in --nats-cert"),
		&cli.IntFlag{Name: "nats-replicas", Usage: "keep `N` replicas of each JetStream stream. px never reduces the number of replicas of an existing stream", DefaultText: "3 on a NATS cluster, 1 on a single server", EnvVars: []string{cmdline.EnvName("nats-replicas")}},
		&cli.StringSliceFlag{Name: "nats-monitor", Usage: "monitoring `URL` of a NATS server (http://host:8222); repeat the flag for each server. px uses this URL to verify that the server syncs every write to disk, unless you set --sync normal", EnvVars: []string{cmdline.EnvName("nats-monitor")}},
		cmdline.BoolFlag("nats-tls-first", "start the TLS handshake as soon as px connects to a NATS server. Use this flag if the NATS servers are configured with \"handshake_first\""),
		cmdline.StringFlag("nats-inbox-prefix", "", "receive NATS replies on subjects that begin with `PREFIX` instead of _INBOX. Use this flag if px's NATS user may subscribe only to its own inbox subjects"),
		cmdline.StringFlag("nats-domain", "", "`NAME` of the JetStream domain that stores the rooms. Use this flag if the NATS servers in --store, such as leaf nodes, are outside that domain"),
		cmdline.StringFlag("nats-stream-size", "", "limit each JetStream stream that px creates to `SIZE`, such as 10GB. Use this flag if your NATS account requires a size limit on every stream"),
		cmdline.BoolFlag("nats-read-cache", "let each shard cache all rooms on the disk of its data directory, so that old rooms open quickly"),
	)
}

// storageAccessFlags returns the flags of a command that requires both the cluster's storage and its secret.
func storageAccessFlags() []cli.Flag {
	return append(transferFlags(), cmdline.Group(clusterAccessHeading, secretFileFlag())...)
}

// storeConfig returns the configuration that storeFlags select. It includes the cluster secret, which the stores of
// several machines require.
func storeConfig(c *cli.Context) app.Config {
	return app.Config{
		Log: c.String("store"), Cluster: c.String("cluster"), Data: c.String("data"), Sync: c.String("sync"), LocalDisk: c.Bool("local-disk"), StartContext: c.Context,
		SecretFile: c.String("secret-file"), Secret: os.Getenv("PX_SECRET"), S3: s3Config(c),
		NATS: app.NATS{
			Creds: c.String("nats-creds"), NKey: c.String("nats-nkey"), CA: c.String("nats-ca"), Cert: c.String("nats-cert"), Key: c.String("nats-key"),
			Replicas: c.Int("nats-replicas"), Monitor: c.StringSlice("nats-monitor"), ReadCache: c.Bool("nats-read-cache"),
			TLSFirst: c.Bool("nats-tls-first"), InboxPrefix: c.String("nats-inbox-prefix"), Domain: c.String("nats-domain"), StreamSize: c.String("nats-stream-size"),
		},
	}
}

// openStorage opens the existing storage that the flags select.
func openStorage(c *cli.Context) (roomlog.Log, error) {
	if err := resolveDataDir(c); err != nil {
		return nil, err
	}
	return openStorageWith(c, openExistingLog)
}

// openStorageWith passes the storage configuration of a command that is not a server to open.
func openStorageWith(c *cli.Context, open func(app.Config) (roomlog.Log, error)) (roomlog.Log, error) {
	logger, err := loggerTo(c, os.Stderr)
	if err != nil {
		return nil, err
	}
	if err := switchToDataOwner(c.String("data")); err != nil {
		return nil, err
	}
	cfg := storeConfig(c)
	cfg.AnyCluster, cfg.Logger = true, logger // --data already selects which cluster's SQLite files are meant.
	return open(cfg)
}

// openExistingLog opens storage without ever creating it, so that a mistyped --data is an error and not an empty
// cluster.
func openExistingLog(cfg app.Config) (roomlog.Log, error) {
	if cfg.Log == "" {
		if err := checkNotNested(cfg.Data); err != nil { // Opening an earlier copy would make it look newer.
			return nil, err
		}
		_, err := os.Stat(filepath.Join(cfg.Data, "cluster.json"))
		if errors.Is(err, fs.ErrNotExist) {
			_, err = os.Stat(filepath.Join(cfg.Data, machine.FileName))
		}
		if errors.Is(err, fs.ErrNotExist) {
			return nil, roomlog.MissingError("there is no cluster data in " + cfg.Data + "; set --data to the cluster's data directory, or set --store if the rooms are stored in NATS" + sudoHint())
		}
		if err != nil {
			return nil, fmt.Errorf("data directory: %w", err)
		}
	}
	cfg.NATS.Existing = true
	return app.OpenLog(cfg)
}
