package jetstreamlog

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"positivity-exchange/comms/server/filestore"
	"positivity-exchange/resources/ctxtime"
)

// Files have a stream of their own, CLUSTER-files, which Open creates on embedded servers, and the first Put on external
// ones. A file consists of a header with the subject CLUSTER.files.ROOM.HASH.header, and of chunks with the subjects
// CLUSTER.files.ROOM.HASH.0, .1 and so on.
//
// Put writes the header first and the last chunk last, and Delete works in the opposite order. List therefore finds the
// remains of every interrupted call, and a file is complete if its last chunk exists. The NATS object store is not used,
// because it neither lists interrupted uploads nor overwrites deleted data.
const (
	chunkSize   = 256 << 10
	fileTimeout = time.Minute // time limit for one operation on a file; see timeoutFor

	// metaUploads is in the metadata of streams that were created by a release with files.
	metaUploads = "px-uploads"
)

// fileHeader is the content of a file's header message.
type fileHeader struct {
	Size     int64     `json:"size"`
	Uploaded time.Time `json:"uploaded"`
}

func (h fileHeader) chunks() int { return int((h.Size + chunkSize - 1) / chunkSize) }

// timeoutFor returns the time limit for writing a file: fileTimeout for each 10 MiB.
func timeoutFor(size int64) time.Duration { return fileTimeout * time.Duration(max(1, size/(10<<20))) }

// fileStore implements filestore.Store.
type fileStore struct {
	log    *Log
	stream string
	prefix string // of all subjects
}

// Files implements roomlog.FileStorer.
func (l *Log) Files() filestore.Store { return l.files }

func fileStream(cluster string) string { return cluster + "-files" }

func (l *Log) fileStore() fileStore {
	return fileStore{log: l, stream: fileStream(l.cluster), prefix: l.cluster + ".files."}
}

// createFileStream creates the stream for files, unless it exists.
func (l *Log) createFileStream(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, openTimeout)
	defer cancel()
	return l.fileStore().ensureStream(ctx)
}

// PredatesFiles implements roomlog.FileStorer.
func (l *Log) PredatesFiles() bool { return l.predatesFiles }

func (s fileStore) headerSubject(key filestore.Key) string {
	return s.prefix + key.Room + "." + key.Hash + ".header"
}

func (s fileStore) chunkSubject(key filestore.Key, i int) string {
	return s.prefix + key.Room + "." + key.Hash + "." + strconv.Itoa(i)
}

// Put implements filestore.Store.
func (s fileStore) Put(ctx context.Context, key filestore.Key, size int64, content io.Reader) error {
	ctx, done, err := s.log.calls.begin(ctx, timeoutFor(size))
	if err != nil {
		return err
	}
	defer done()
	if err := s.ensureStream(ctx); err != nil {
		return err
	}
	header := fileHeader{Size: size, Uploaded: time.Now()}
	encoded, err := json.Marshal(header)
	if err != nil {
		return err
	}
	if err := s.publish(ctx, s.headerSubject(key), encoded); err != nil {
		return err
	}
	if complete, err := s.isComplete(ctx, key, header); complete || err != nil {
		return err
	}
	if err := s.log.measureDisks(ctx).checkFile(size); err != nil {
		return err
	}
	buf := make([]byte, chunkSize)
	for i := range header.chunks() {
		chunk := buf[:min(chunkSize, size-int64(i)*chunkSize)]
		if _, err := io.ReadFull(content, chunk); err != nil {
			return err
		}
		// An existing chunk is never replaced, because NATS would drop the old copy without overwriting it.
		if err := s.publish(ctx, s.chunkSubject(key, i), chunk, jetstream.WithExpectLastSequencePerSubject(0)); err != nil {
			return err
		}
	}
	return nil
}

// publish stores a message, and retries until ctx ends. A failed expectation counts as success: the message exists.
func (s fileStore) publish(ctx context.Context, subject string, data []byte, opts ...jetstream.PublishOpt) error {
	for {
		attempt, cancel := s.log.canceler.begin(ctx, s.stream)
		_, err := s.log.js.Publish(attempt, subject, data, opts...)
		cancel()
		rejection, rejected := errors.AsType[*jetstream.APIError](err)
		switch {
		case err == nil, rejected && rejection.ErrorCode == codeStale:
			return nil
		case rejected && rejection.ErrorCode != codeInFlight && rejection.ErrorCode != codeUnavailable:
			return fmt.Errorf("stream %s: %w", s.stream, err)
		case ctxtime.Sleep(ctx, 20*time.Millisecond) != nil:
			return unreachableError(s.stream, err)
		}
	}
}

// ensureStream creates the stream if it is missing, with the replicas and the size limit of the record streams.
func (s fileStore) ensureStream(ctx context.Context) error {
	if _, exists, err := s.info(ctx, "", 0); exists || err != nil {
		return err
	}
	records, err := s.log.awaitInfo(ctx, recordStream(s.log.cluster, 0), "", 0)
	if err != nil {
		return err
	}
	err = s.log.retry(ctx, s.stream, func(ctx context.Context) error {
		_, err := s.log.js.CreateStream(ctx, jetstream.StreamConfig{
			Name: s.stream, Subjects: []string{s.prefix + ">"}, Description: "px: files of " + s.log.cluster,
			Storage: jetstream.FileStorage, Retention: jetstream.LimitsPolicy, Discard: jetstream.DiscardNew, MaxMsgsPerSubject: 1,
			Replicas: records.Config.Replicas, MaxBytes: records.Config.MaxBytes, AllowDirect: true,
			Duplicates: 100 * time.Millisecond, // the minimum; at its start, NATS reads all chunks that are newer
		})
		return err
	})
	if err != nil && !errors.Is(err, jetstream.ErrStreamNameAlreadyInUse) {
		return fmt.Errorf("cannot create stream %s: %w", s.stream, err)
	}
	return nil
}

// info returns the stream's state, with one page of the subjects that match filter.
func (s fileStore) info(ctx context.Context, filter string, offset int) (info streamInfo, exists bool, err error) {
	err = s.log.retry(ctx, s.stream, func(ctx context.Context) (err error) {
		info, err = s.log.fetchInfo(ctx, s.stream, filter, offset)
		return err
	})
	if errors.Is(err, jetstream.ErrStreamNotFound) {
		return streamInfo{}, false, nil
	}
	return info, err == nil, err
}

// subjects returns the sorted subjects that match filter and have a message.
func (s fileStore) subjects(ctx context.Context, filter string) (subjects []string, err error) {
	for {
		info, _, err := s.info(ctx, filter, len(subjects))
		if err != nil {
			return nil, err
		}
		subjects = slices.AppendSeq(subjects, maps.Keys(info.State.Subjects))
		if len(info.State.Subjects) == 0 || len(subjects) >= info.Total {
			slices.Sort(subjects)
			return slices.Compact(subjects), nil
		}
	}
}

func (s fileStore) isComplete(ctx context.Context, key filestore.Key, header fileHeader) (bool, error) {
	last := s.chunkSubject(key, header.chunks()-1)
	if found, err := s.subjects(ctx, last); err != nil || len(found) > 0 {
		return err == nil, err
	}
	// A lagging follower may have sent the subjects: a stream's first leader keeps responding for some seconds.
	_, err := s.get(ctx, last)
	if errors.Is(err, filestore.ErrNotFound) {
		return false, nil
	}
	return err == nil, err
}

// get returns the message with a subject, or filestore.ErrNotFound. The stream must exist.
func (s fileStore) get(ctx context.Context, subject string) (message, error) {
	m, err := s.log.getFromLeader(ctx, s.stream, getMessageRequest{LastFor: subject})
	if errors.Is(err, errNoMessage) {
		return m, filestore.ErrNotFound
	}
	return m, err
}

// getChunk is like get, but asks any replica first, which avoids the base64 encoding of the leader's response. A chunk
// never changes, so a lagging replica can only lack it.
func (s fileStore) getChunk(ctx context.Context, key filestore.Key, i int) (message, error) {
	subject := s.chunkSubject(key, i)
	if found, _, err := s.log.getFromReplica(ctx, s.stream, getMessageRequest{LastFor: subject}); err == nil && len(found) == 1 {
		return found[0], nil
	}
	return s.get(ctx, subject)
}

// header returns a file's header and its stream sequence, or filestore.ErrNotFound.
func (s fileStore) header(ctx context.Context, key filestore.Key) (header fileHeader, streamSeq uint64, err error) {
	if _, exists, err := s.info(ctx, "", 0); !exists {
		return header, 0, cmp.Or(err, filestore.ErrNotFound)
	}
	m, err := s.get(ctx, s.headerSubject(key))
	if err == nil {
		err = json.Unmarshal(m.data, &header)
	}
	return header, m.streamSeq, err
}

// Stat implements filestore.Store.
func (s fileStore) Stat(ctx context.Context, key filestore.Key) (filestore.Info, error) {
	ctx, done, err := s.log.calls.begin(ctx, appendTimeout)
	if err != nil {
		return filestore.Info{}, err
	}
	defer done()
	header, _, err := s.header(ctx, key)
	if err != nil {
		return filestore.Info{}, err
	}
	complete, err := s.isComplete(ctx, key, header)
	return filestore.Info{Size: header.Size, Uploaded: header.Uploaded, Complete: complete}, err
}

// Open implements filestore.Store. The reader fetches one chunk at a time.
func (s fileStore) Open(ctx context.Context, key filestore.Key) (io.ReadSeekCloser, error) {
	info, err := s.Stat(ctx, key)
	if err != nil || !info.Complete {
		return nil, cmp.Or(err, filestore.ErrNotFound)
	}
	chunks := &chunkReader{ctx: ctx, store: s, key: key, index: -1}
	return fileReader{io.NewSectionReader(chunks, 0, info.Size)}, nil
}

// fileReader is an open file.
type fileReader struct{ io.ReadSeeker }

func (fileReader) Close() error { return nil }

// chunkReader reads the content of a file. It is not safe for concurrent use.
type chunkReader struct {
	ctx   context.Context
	store fileStore
	key   filestore.Key
	index int // of chunk
	chunk []byte
}

func (r *chunkReader) ReadAt(p []byte, offset int64) (n int, err error) {
	for n < len(p) {
		at := offset + int64(n)
		if err := r.fetch(int(at / chunkSize)); err != nil {
			return n, err
		}
		if int(at%chunkSize) >= len(r.chunk) {
			return n, io.EOF
		}
		n += copy(p[n:], r.chunk[at%chunkSize:])
	}
	return n, nil
}

// fetch makes a chunk the current one.
func (r *chunkReader) fetch(index int) error {
	if index == r.index {
		return nil
	}
	ctx, done, err := r.store.log.calls.begin(r.ctx, appendTimeout)
	if err != nil {
		return err
	}
	defer done()
	m, err := r.store.getChunk(ctx, r.key, index)
	if err == nil {
		r.index, r.chunk = index, m.data
	}
	return err
}

// Evict implements filestore.Embedded. Erasing would rewrite a block for each chunk, although a move empties all blocks.
func (s fileStore) Evict(ctx context.Context, key filestore.Key) error {
	ctx, done, err := s.log.calls.begin(ctx, fileTimeout)
	if err != nil {
		return err
	}
	defer done()
	if err := s.log.awaitReplicas(ctx, s.stream, eraseMaxLag); err != nil {
		return err
	}
	request := fmt.Sprintf(`{"filter":%q}`, s.prefix+key.Room+"."+key.Hash+".>")
	return s.log.requestRemoval(ctx, s.stream, s.log.purgeSubject(s.stream), request)
}

// List implements filestore.Store.
func (s fileStore) List(ctx context.Context, room string) (keys []filestore.Key, err error) {
	ctx, done, err := s.log.calls.begin(ctx, fileTimeout)
	if err != nil {
		return nil, err
	}
	defer done()
	subjects, err := s.subjects(ctx, s.headerSubject(filestore.Key{Room: cmp.Or(room, "*"), Hash: "*"}))
	for _, subject := range subjects {
		tokens := strings.Split(strings.TrimPrefix(subject, s.prefix), ".")
		if key := (filestore.Key{Room: tokens[0], Hash: tokens[1]}); key.Valid() {
			keys = append(keys, key)
		}
	}
	return keys, err
}

// Usage implements filestore.Store. It counts one replica without deleted files, and describes the fullest disk of
// the embedded servers.
func (s fileStore) Usage(ctx context.Context) (u filestore.Usage, err error) {
	ctx, done, err := s.log.calls.begin(ctx, appendTimeout)
	if err != nil {
		return u, err
	}
	defer done()
	u.DiskFree, u.DiskSize = s.FreeSpace(ctx)
	info, _, err := s.info(ctx, "", 0)
	if err != nil {
		return u, err
	}
	deleted, err := s.deletedBytes(ctx)
	u.Bytes = max(info.State.Bytes-deleted, 0)
	return u, err
}

// FreeSpace implements filestore.Embedded. It describes the fullest disk.
func (s fileStore) FreeSpace(ctx context.Context) (free, size uint64) {
	ctx, cancel := context.WithTimeout(ctx, appendTimeout)
	defer cancel()
	fullest := s.log.measureDisks(ctx).fullest()
	return fullest.Free, fullest.Size
}
