package store

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"strings"

	"github.com/nats-io/nats-server/v2/server"
)

// Copy serves a temporary copy of stopped stores' replicas, without ports and without other stores. It has to be a
// copy, because NATS changes the files that it opens.
type Copy struct {
	Replicas map[string][]Replica // by stream, from best to worst; the first is served
	Metadata map[string]string    // the metadata of all streams, merged

	dir        string
	standalone *Store
}

// OpenCopy copies each stream's best replica in the data directories to a new directory within tempDir, and serves it
// as an unreplicated stream. It changes nothing in dataDirs. It ignores the Raft logs, which may have newer messages.
func OpenCopy(ctx context.Context, dataDirs []string, tempDir string, logger *slog.Logger) (*Copy, error) {
	dir, err := os.MkdirTemp(tempDir, "px-export-")
	if err != nil {
		return nil, fmt.Errorf("cannot create a directory for a temporary copy of the replicas: %w", err)
	}
	c := &Copy{
		Replicas: map[string][]Replica{}, Metadata: map[string]string{},
		dir: dir, standalone: &Store{log: &serverLog{logger: logger}},
	}
	if err := c.open(ctx, dataDirs); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

func (c *Copy) open(ctx context.Context, dataDirs []string) error {
	if err := c.findReplicas(ctx, dataDirs); err != nil {
		return err
	}
	configDir, copyDir := filepath.Join(c.dir, "configs"), filepath.Join(c.dir, "messages")
	for name, replicas := range c.Replicas {
		source := filepath.Join(replicas[0].Dir, subdirectory)
		if err := replicas[0].copyFiles(ctx, filepath.Join(streamsDir(configDir), name), filepath.Join(streamsDir(source), name)); err != nil {
			return err
		}
	}
	configs, err := readConfigs(configDir, c.standalone.log.logger)
	if err != nil {
		return err
	}
	if len(configs) == 0 {
		return fmt.Errorf("%s has no readable replica: use another machine", strings.Join(dataDirs, ", "))
	}
	c.standalone.server, err = server.NewServer(&server.Options{
		DontListen: true, NoSigs: true,
		JetStream: true, StoreDir: copyDir, JetStreamMaxStore: noStorageLimit, DisableJetStreamBanner: true,
	})
	if err != nil {
		return err
	}
	if err := c.standalone.start(); err != nil {
		return err
	}
	for name, replicas := range c.Replicas {
		source := filepath.Join(replicas[0].Dir, subdirectory)
		if err := replicas[0].copyFiles(ctx, messagesDir(copyDir, name), messagesDir(source, name)); err != nil {
			return err
		}
	}
	return c.createStreams(ctx, configs)
}

// copyFiles copies the files of a directory, but not its subdirectories.
func (r *Replica) copyFiles(ctx context.Context, to, from string) error {
	entries, err := os.ReadDir(from)
	if err == nil {
		err = os.MkdirAll(to, 0o700)
	}
	for _, e := range entries {
		if err == nil && !e.IsDir() {
			err = cmp.Or(ctx.Err(), r.copyFile(filepath.Join(to, e.Name()), filepath.Join(from, e.Name())))
		}
	}
	if err != nil {
		return fmt.Errorf("cannot make a temporary copy of the replicas in %s: %w", r.Dir, err)
	}
	return nil
}

// copyFile copies a file, or as much of it as the disk can read.
func (r *Replica) copyFile(to, from string) error {
	source, err := os.Open(from)
	if err != nil {
		return err
	}
	defer source.Close()
	content, err := io.ReadAll(source) // NATS's files have a few megabytes.
	if err != nil {
		r.Damage = append(r.Damage, err)
	}
	return os.WriteFile(to, content, 0o600)
}

// readConfigs returns the configurations of the streams in storeDir, which has no messages. Only a clustered server
// loads replicated streams. Such a server must have ports and a route, so it gets passwords that are known to no one,
// and a route to port 0.
func readConfigs(storeDir string, logger *slog.Logger) (configs []server.StreamConfig, err error) {
	const loopback = "127.0.0.1"
	s, err := server.NewServer(&server.Options{
		ServerName: "export", Host: loopback, Port: server.RANDOM_PORT, NoSigs: true, Authorization: rand.Text(),
		JetStream: true, StoreDir: storeDir, JetStreamMaxStore: noStorageLimit, DisableJetStreamBanner: true,
		Cluster: server.ClusterOpts{Name: "export", Host: loopback, Port: server.RANDOM_PORT, Username: "px", Password: rand.Text()},
		Routes:  []*url.URL{{Scheme: "nats", Host: loopback + ":0"}},
	})
	if err != nil {
		return nil, err
	}
	log := &serverLog{logger: logger}
	log.stopping.Store(true) // The server would warn about the missing cluster.
	s.SetLogger(log, false, false)
	s.Start()
	defer s.WaitForShutdown()
	defer s.Shutdown()
	account, err := s.JszAccount(&server.JSzOptions{Account: roomsAccount, Streams: true, Config: true})
	if err = cmp.Or(log.err(), err); err != nil {
		return nil, fmt.Errorf("cannot read the configuration of this machine's replicas: %w", err)
	}
	for _, stream := range account.Streams {
		configs = append(configs, *stream.Config)
	}
	return configs, nil
}

// createStreams creates unreplicated streams, for which NATS adopts the message files that are already there. After a
// crash it reads all of them, so there is no time limit.
func (c *Copy) createStreams(ctx context.Context, configs []server.StreamConfig) error {
	for _, config := range configs {
		maps.Copy(c.Metadata, config.Metadata)
		config.Replicas, config.Placement = 1, nil
		body, err := json.Marshal(config)
		if err != nil {
			return err
		}
		reply, err := c.standalone.rooms.RequestWithContext(ctx, fmt.Sprintf(server.JSApiStreamCreateT, config.Name), body)
		var response server.JSApiStreamCreateResponse
		if err == nil {
			err = cmp.Or(json.Unmarshal(reply.Data, &response), response.ToError())
		}
		if err != nil {
			return fmt.Errorf("cannot open the copy of stream %s: %w", config.Name, err)
		}
		c.Replicas[config.Name][0].Count = countOf(response.State)
	}
	return nil
}

// HasDropped reports whether NATS has dropped part of a stream's files so far. It drops the rest of a file on reading a
// damaged record. Rooms then end early, which no gap reveals.
func (c *Copy) HasDropped(ctx context.Context, stream string) (bool, error) {
	details := `{"deleted_details":true}` // NATS reports losses only with these details.
	reply, err := c.standalone.rooms.RequestWithContext(ctx, fmt.Sprintf(server.JSApiStreamInfoT, stream), []byte(details))
	if err != nil {
		return false, err
	}
	var info server.JSApiStreamInfoResponse
	if err := cmp.Or(json.Unmarshal(reply.Data, &info), info.ToError()); err != nil {
		return false, err
	}
	return info.State.Lost != nil, nil
}

// InProcessConn returns a connection for a NATS client in this process.
func (c *Copy) InProcessConn() (net.Conn, error) { return c.standalone.InProcessConn() }

// Close stops the server and deletes the copy.
func (c *Copy) Close() error {
	if c.standalone.server != nil {
		c.standalone.shutdown()
	}
	return os.RemoveAll(c.dir)
}
