package jetstreamlog

import (
	"context"
	"errors"
	"fmt"

	"github.com/nats-io/nats.go/jetstream"
)

// DiscardRooms permanently deletes the streams with the rooms. It is only for starting an unfinished copy over. The
// caller must then close the Log. The next Open creates the missing streams, even after an interrupted call.
func (l *Log) DiscardRooms(ctx context.Context) error {
	ctx, done, err := l.calls.begin(ctx, openTimeout)
	if err != nil {
		return err
	}
	defer done()
	for k := range recordStreams {
		name := recordStream(l.cluster, k)
		if err := l.js.DeleteStream(ctx, name); err != nil && !errors.Is(err, jetstream.ErrStreamNotFound) {
			return fmt.Errorf("cannot delete stream %s: %w", name, err)
		}
	}
	return nil
}
