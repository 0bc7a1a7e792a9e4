package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
)

// storeFlags returns the flags that configure storage. The credential flags also read the environment variables of
// the nats command.
func storeFlags() []cli.Flag {
	file := func(name, theirs, usage string) cli.Flag {
		return &cli.StringFlag{Name: name, Usage: usage, EnvVars: []string{cmdline.EnvName(name), theirs}}
	}
	return append(cmdline.Group("Storage",
		cmdline.StringFlag("store", "", "store rooms on the NATS servers at `URL`, nats://host[,host...] (default: in SQLite files in the data directory)"),
		cmdline.StringFlag("cluster", membership.DefaultCluster, "`NAME` of the cluster"),
		cmdline.StringFlag("sync", "normal", "durability `MODE`: with \"normal\", acknowledged messages survive a crash of px; with \"full\", they also survive a power failure"),
		cmdline.BoolFlag("local-disk", "treat the data directory as a local disk even if px detects a network file system, as it wrongly does in the gVisor sandbox"),
	), cmdline.Group("NATS",
		file("nats-creds", "NATS_CREDS", "`FILE` with credentials for the NATS servers"),
		file("nats-nkey", "NATS_NKEY", "`FILE` with the nkey seed for the NATS servers"),
		file("nats-ca", "NATS_CA", "`FILE` with the CA certificates that verify the NATS servers"),
		file("nats-cert", "NATS_CERT", "`FILE` with the client certificate for the NATS servers"),
		file("nats-key", "NATS_KEY", "`FILE` with the private key of --nats-cert"),
		&cli.IntFlag{Name: "nats-replicas", Usage: "keep `N` replicas of each JetStream stream", DefaultText: "3 if --store names three hosts, else 1; px never reduces the replicas of an existing stream", EnvVars: []string{cmdline.EnvName("nats-replicas")}},
		&cli.StringSliceFlag{Name: "nats-monitor", Usage: "monitoring `URL` of a NATS server (http://host:8222); repeat the flag for each server. With --sync full, px uses this URL to verify that the server syncs every write to disk", EnvVars: []string{cmdline.EnvName("nats-monitor")}},
		cmdline.BoolFlag("nats-tls-first", "begin connections to the NATS servers with TLS, for servers with the setting \"handshake_first\""),
		cmdline.StringFlag("nats-inbox-prefix", "", "`PREFIX` of the subjects on which the NATS servers reply, for a NATS user who is restricted to a private inbox"),
		cmdline.StringFlag("nats-domain", "", "`NAME` of the JetStream domain that stores the rooms, if the NATS servers in --store are outside that domain"),
		cmdline.StringFlag("nats-stream-size", "", "limit each new stream to `SIZE`, such as 10GB, for NATS accounts that require a limit"),
	)...)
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
		SecretFile: c.String("secret-file"), Secret: os.Getenv("PX_SECRET"),
		NATS: app.NATS{
			Creds: c.String("nats-creds"), NKey: c.String("nats-nkey"), CA: c.String("nats-ca"), Cert: c.String("nats-cert"), Key: c.String("nats-key"),
			Replicas: c.Int("nats-replicas"), Monitor: c.StringSlice("nats-monitor"),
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
	cfg := storeConfig(c)
	cfg.AnyCluster, cfg.Logger = true, logger // --data already selects which cluster's SQLite files are meant.
	return open(cfg)
}

// openExistingLog opens storage without ever creating it, so that a mistyped --data is an error and not an empty
// cluster.
func openExistingLog(cfg app.Config) (roomlog.Log, error) {
	if cfg.Log == "" {
		_, err := os.Stat(filepath.Join(cfg.Data, "cluster.json"))
		if errors.Is(err, fs.ErrNotExist) {
			_, err = os.Stat(filepath.Join(cfg.Data, machine.FileName))
		}
		if errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("there is no cluster data in %s; set --data, or --store if the rooms are on NATS", cfg.Data)
		}
		if err != nil {
			return nil, fmt.Errorf("data directory: %w", err)
		}
	}
	cfg.NATS.Existing = true
	return app.OpenLog(cfg)
}
