package jetstreamlog

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"

	"github.com/nats-io/nats.go/jetstream"

	"positivity-exchange/comms/server/filestore"
)

// All processes must agree on whether the files are in S3. One message in the stream of files records that, and its
// stream sequence is the revision.
const placementToken = "_placement"

// Placement implements filestore.Embedded.
func (s fileStore) Placement(ctx context.Context) (p filestore.Placement, revision uint64, err error) {
	ctx, done, err := s.log.calls.begin(ctx, appendTimeout)
	if err != nil {
		return p, 0, err
	}
	defer done()
	if found, err := s.subjects(ctx, s.prefix+placementToken); len(found) == 0 {
		return p, 0, err
	}
	m, err := s.get(ctx, s.prefix+placementToken)
	if errors.Is(err, filestore.ErrNotFound) { // Callers would conclude that a file is missing.
		return p, 0, filestore.ErrConflict
	}
	if err == nil {
		err = json.Unmarshal(m.data, &p)
	}
	return p, m.streamSeq, err
}

// SetPlacement implements filestore.Embedded.
func (s fileStore) SetPlacement(ctx context.Context, p filestore.Placement, revision uint64) error {
	ctx, done, err := s.log.calls.begin(ctx, fileTimeout)
	if err != nil {
		return err
	}
	defer done()
	data, err := json.Marshal(p)
	if err := errors.Join(err, s.ensureStream(ctx)); err != nil {
		return err
	}
	if err := s.publish(ctx, s.prefix+placementToken, data, jetstream.WithExpectLastSequencePerSubject(revision)); err != nil {
		return err
	}
	stored, err := s.get(ctx, s.prefix+placementToken)
	if err == nil && !bytes.Equal(stored.data, data) {
		return filestore.ErrConflict
	}
	return err
}
