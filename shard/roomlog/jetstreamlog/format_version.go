package jetstreamlog

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"strconv"

	"github.com/nats-io/nats.go/jetstream"

	"positivity-exchange/shard/roomlog"
)

// Version returns the storage format version, which is stored in the registry stream's metadata.
func (l *Log) Version(ctx context.Context) (int, error) {
	ctx, done, err := l.calls.begin(ctx, readTimeout)
	if err != nil {
		return 0, err
	}
	defer done()
	info, err := l.awaitInfo(ctx, registryStream(l.cluster), "", 0)
	if err != nil {
		return 0, err
	}
	version, err := strconv.Atoi(info.Config.Metadata[metaSchema])
	if isVersion4(version) {
		l.hasVersion4.Store(true)
	}
	return version, err
}

// SetVersion changes the version of all streams. The registry stream comes last, so that Version still returns the
// old version if the change is interrupted.
func (l *Log) SetVersion(ctx context.Context, version int) error {
	ctx, done, err := l.calls.begin(ctx, openTimeout)
	if err != nil {
		return err
	}
	defer done()
	ctx, stop := l.denials.watch(ctx, "")
	defer stop()
	for k := range recordStreams {
		if err := l.setStreamVersion(ctx, recordStream(l.cluster, k), version); err != nil {
			return err
		}
	}
	if err := l.setStreamVersion(ctx, registryStream(l.cluster), version); err != nil {
		return err
	}
	l.hasVersion4.Store(isVersion4(version))
	return nil
}

// setStreamVersion changes the version of a stream, if it exists.
func (l *Log) setStreamVersion(ctx context.Context, name string, version int) error {
	err := l.retry(ctx, name, func(ctx context.Context) error {
		s, err := l.js.Stream(ctx, name)
		if err != nil {
			return err
		}
		config := s.CachedInfo().Config
		if config.Metadata[metaSchema] == strconv.Itoa(version) {
			return nil // for example after an attempt whose reply was late
		}
		config.Metadata = maps.Clone(config.Metadata)
		config.Metadata[metaSchema] = strconv.Itoa(version)
		_, err = l.js.UpdateStream(ctx, config)
		return err
	})
	if errors.Is(err, jetstream.ErrStreamNotFound) {
		return nil // a cluster with few partitions has fewer streams
	}
	if err != nil {
		return fmt.Errorf("%w: cannot change the format version of stream %s: %w", roomlog.ErrRefused, name, explainDenial(ctx, err))
	}
	return nil
}
