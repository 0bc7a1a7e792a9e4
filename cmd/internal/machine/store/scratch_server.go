package store

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/nats-io/nats-server/v2/server"
)

// scratchSubdirectory is where a scratchServer keeps its files within the store's directory.
const scratchSubdirectory = "check/scratch"

// scratchServer is a temporary NATS server without ports, which interprets message files for px.
type scratchServer struct {
	store *Store
	dir   string
}

// startScratch starts a scratchServer without streams.
func startScratch(storeDir string, onDamage func(string)) (*scratchServer, error) {
	dir := filepath.Join(storeDir, scratchSubdirectory)
	if err := os.RemoveAll(dir); err != nil {
		return nil, err
	}
	s := &Store{log: &serverLog{logger: slog.New(slog.DiscardHandler), onDamage: onDamage}}
	var err error
	s.server, err = server.NewServer(&server.Options{
		DontListen: true, NoSigs: true, JetStream: true, DisableJetStreamBanner: true,
		StoreDir: dir, JetStreamMaxStore: 1 << 60,
	})
	if err != nil {
		return nil, err
	}
	scratch := &scratchServer{store: s, dir: dir}
	if err := s.start(); err != nil {
		return nil, errors.Join(err, scratch.close())
	}
	// After deleting a stream, NATS removes this directory in the background if it is empty, which would race with inspect.
	if err := os.MkdirAll(filepath.Join(streamsDir(dir), ".keep"), 0o700); err != nil {
		return nil, errors.Join(err, scratch.close())
	}
	return scratch, nil
}

func (s *scratchServer) close() error {
	s.store.shutdown()
	return os.RemoveAll(s.dir)
}

// open creates an unreplicated stream, which adopts the message files that are already in its directory. Unless their
// index is up to date, NATS reads them all, and truncates each at its first damaged record.
func (s *scratchServer) open(ctx context.Context, stream string) (server.StreamState, error) {
	config, err := json.Marshal(server.StreamConfig{
		Name: stream, Storage: server.FileStorage, AllowDirect: true,
		Duplicates: 100 * time.Millisecond, // the minimum; NATS reads all messages that are newer
	})
	if err != nil {
		return server.StreamState{}, err
	}
	reply, err := s.store.rooms.RequestWithContext(ctx, fmt.Sprintf(server.JSApiStreamCreateT, stream), config)
	if err != nil {
		return server.StreamState{}, err
	}
	var created server.JSApiStreamCreateResponse
	if err := cmp.Or(json.Unmarshal(reply.Data, &created), created.ToError()); err != nil {
		return server.StreamState{}, err
	}
	return created.State, nil
}

// fileContent is what NATS finds in one message file.
type fileContent struct {
	Intact   int64  `json:"intact"`   // the number of bytes before the first damaged record
	Messages uint64 `json:"messages"` // includes messages whose deletion is recorded in a later file
	First    uint64 `json:"first"`    // the sequence of the first message
	Last     uint64 `json:"last"`
}

// inspect opens a copy of a message file. The checksums depend on the names of the stream and the file.
func (s *scratchServer) inspect(ctx context.Context, stream, file string, data []byte) (fileContent, error) {
	if err := s.put(stream, file, data); err != nil {
		return fileContent{}, err
	}
	state, err := s.describe(ctx, stream)
	content := fileContent{Intact: int64(len(data)), Messages: state.Msgs, First: state.FirstSeq, Last: state.LastSeq}
	if state.Lost != nil {
		content.Intact -= int64(state.Lost.Bytes)
	}
	return content, err
}

// put adds a message file to a stream that is not open.
func (s *scratchServer) put(stream, file string, data []byte) error {
	dir := messagesDir(s.dir, stream)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, file), data, 0o600)
}

// describe returns what NATS finds in the files that put has added to a stream, and deletes them.
func (s *scratchServer) describe(ctx context.Context, stream string) (server.StreamState, error) {
	if _, err := s.open(ctx, stream); err != nil {
		return server.StreamState{}, err
	}
	var info server.JSApiStreamInfoResponse
	details := server.JSApiStreamInfoRequest{DeletedDetails: true} // NATS reports losses only with these details.
	if err := request(ctx, s.store.rooms, fmt.Sprintf(server.JSApiStreamInfoT, stream), details, &info); err != nil {
		return server.StreamState{}, err
	}
	_, err := s.store.rooms.RequestWithContext(ctx, fmt.Sprintf(server.JSApiStreamDeleteT, stream), nil)
	// NATS leaves the files in place while it is still removing those of the previous call.
	return info.State, errors.Join(err, os.RemoveAll(filepath.Join(streamsDir(s.dir), stream)))
}
