package jetstreamlog

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard/roomlog"
)

// Schema is the newest storage format version that this program can open.
const Schema = roomlog.NewestVersion

const (
	// recordStreams is the number of streams over which partitions are distributed. Each stream has its own leader
	// and accepts 50 concurrent atomic batches, which is more than the number of partitions in it. recordStreams must
	// not change for an existing log, because it determines each stream's subjects.
	recordStreams = 8
	// registryMaxAge is how long an entry stays in the heartbeat registry without being renewed. It is longer than
	// any storage outage that nodes should survive.
	registryMaxAge = 24 * time.Hour
	// registryMaxBytes is the size of the registry stream if streams must have a limit. At the limit it would drop
	// entries of live nodes; this size is enough for about 20,000.
	registryMaxBytes = 16 << 20
)

// Keys of the streams' metadata.
const (
	metaIdentity    = "px-identity"
	metaSchema      = "px-schema"
	metaPartitions  = "px-partitions"
	metaPredecessor = "px-predecessor" // see roomlog.Origin
)

// registryStream and recordStream return the names of the heartbeat registry stream and of the k-th record stream.
func registryStream(cluster string) string      { return cluster + "-roll" }
func recordStream(cluster string, k int) string { return fmt.Sprintf("%s-records-%d", cluster, k) }

// DataStreams returns the names of the streams that hold a cluster's rooms and files.
func DataStreams(cluster string) (names []string) {
	for k := range recordStreams {
		names = append(names, recordStream(cluster, k))
	}
	return append(names, fileStream(cluster))
}

// ensureStreams creates or checks all streams and reads the log's identity.
func (l *Log) ensureStreams(ctx context.Context, opts Options) error {
	l.syncing.verify(ctx)
	ctx, cancel := context.WithTimeout(ctx, openTimeout)
	defer cancel()
	var random [12]byte
	rand.Read(random[:])
	meta := map[string]string{metaIdentity: hex.EncodeToString(random[:]), metaSchema: strconv.Itoa(roomlog.NewVersion(opts.Imports)), metaPartitions: strconv.Itoa(opts.Partitions), metaUploads: "on"}
	if opts.Embedded != nil && opts.Embedded.PredatesFiles {
		delete(meta, metaUploads)
	}
	if opts.Embedded != nil && opts.Embedded.Predecessor != "" {
		meta[metaPredecessor] = opts.Embedded.Predecessor
	}
	if opts.Embedded != nil {
		maps.Copy(meta, opts.Embedded.Metadata)
	}
	registry := jetstream.StreamConfig{
		Name: registryStream(opts.Cluster), Subjects: []string{registryStream(opts.Cluster) + ".>"}, Description: "px: the living processes of " + opts.Cluster,
		Storage: jetstream.FileStorage, Retention: jetstream.LimitsPolicy, Discard: jetstream.DiscardOld,
		MaxMsgsPerSubject: 1, MaxAge: registryMaxAge, Replicas: opts.Replicas, AllowDirect: true, Metadata: meta,
		MaxBytes: min(opts.streamBytes, registryMaxBytes),
	}
	// If several processes start at once, the first to create this stream sets the identity.
	info, err := l.ensureStream(ctx, registry, opts)
	if err != nil {
		return err
	}
	l.identity = info.Metadata[metaIdentity]
	if l.identity == "" {
		return fmt.Errorf("stream %s was not created by px: it has no %s in its metadata; use another --cluster name or another NATS account", registry.Name, metaIdentity)
	}
	l.predecessor = info.Metadata[metaPredecessor]
	meta[metaIdentity], l.predatesFiles = l.identity, info.Metadata[metaUploads] == ""
	version, err := strconv.Atoi(info.Metadata[metaSchema])
	l.hasVersion4.Store(err == nil && isVersion4(version))
	if opts.acceptsAnyReplicas() { // create missing streams with as many replicas as the existing ones
		opts.Replicas = info.Replicas
	}
	for k := range recordStreams {
		records := jetstream.StreamConfig{
			Name: recordStream(opts.Cluster, k), Description: "px: rooms of " + opts.Cluster,
			Storage: jetstream.FileStorage, Retention: jetstream.LimitsPolicy, Discard: jetstream.DiscardNew,
			Replicas: opts.Replicas, AllowRollup: true, AllowDirect: true, AllowAtomicPublish: true, Metadata: meta,
			MaxBytes: opts.streamBytes,
		}
		for p := k; p < opts.Partitions; p += recordStreams {
			records.Subjects = append(records.Subjects, l.partitions[p].filter)
		}
		if len(records.Subjects) == 0 {
			continue
		}
		have, err := l.ensureStream(ctx, records, opts)
		if err != nil {
			return err
		}
		for p := k; p < opts.Partitions; p += recordStreams {
			l.partitions[p].denyDelete = have.DenyDelete
		}
	}
	return nil
}

// ensureStream checks a stream and returns its configuration. It creates a missing stream, or fails if opts.Existing
// is set. It retries while the servers have no leader.
func (l *Log) ensureStream(ctx context.Context, want jetstream.StreamConfig, opts Options) (jetstream.StreamConfig, error) {
	waiting := roomlog.NewOutage(l.logger, "waiting for JetStream", "")
	var answer error // last server error, which is more useful than a timeout
	for {
		attempt, cancel := context.WithTimeout(ctx, 5*time.Second)
		s, err := l.js.Stream(attempt, want.Name)
		if errors.Is(err, jetstream.ErrStreamNotFound) && opts.Existing {
			cancel()
			return want, roomlog.MissingError(fmt.Sprintf("no storage found for cluster %q: stream %s does not exist; check --cluster", l.cluster, want.Name))
		}
		if unverified := l.syncing.failure(); errors.Is(err, jetstream.ErrStreamNotFound) && unverified != nil {
			cancel()
			return want, fmt.Errorf("px creates no streams unless NATS syncs every write to disk: %w; %s", unverified, syncRemedy)
		}
		if errors.Is(err, jetstream.ErrStreamNotFound) {
			s, err = l.js.CreateStream(attempt, want)
			if err == nil {
				l.logger.Info("created a stream", "stream", want.Name, "replicas", want.Replicas)
			}
		}
		cancel()
		var api *jetstream.APIError
		if errors.As(err, &api) {
			answer = err
		}
		switch {
		case err == nil:
			have := s.CachedInfo().Config
			if opts.acceptsAnyReplicas() {
				want.Replicas = have.Replicas
			}
			// The metadata has the version of the stream's leader, which may not be directly reachable.
			if err := checkServerVersion("the NATS server that leads stream "+want.Name, have.Metadata["_nats.ver"]); err != nil {
				return have, err
			}
			return have, l.compareConfig(have, want, opts.Imports)
		case errors.Is(err, jetstream.ErrStreamNameAlreadyInUse):
			continue // another process has just created it
		case api != nil && api.ErrorCode == codeNotClustered && opts.replicasNotGiven && want.Replicas > 1:
			want.Replicas = 1
			continue
		case errors.As(err, &api) && api.ErrorCode == jetstream.JSErrCodeJetStreamNotEnabledForAccount,
			errors.As(err, &api) && api.ErrorCode == jetstream.JSErrCodeJetStreamNotEnabled:
			return want, fmt.Errorf("JetStream is not enabled on the NATS server: start nats-server with -js or a jetstream block, and enable JetStream for px's NATS account: %w", err)
		case errors.As(err, &api) && api.ErrorCode == codeNeedsSize:
			return want, fmt.Errorf("the NATS account requires a size limit for each stream: set one with --nats-stream-size, such as 1GB (px creates %d streams of that size for the rooms): %w", recordStreams, err)
		case errors.As(err, &api) && api.ErrorCode == codeSizeTooLarge:
			return want, fmt.Errorf("--nats-stream-size %s is more than the NATS account allows for one stream: %w", opts.StreamSize, err)
		case errors.As(err, &api) && opts.streamBytes > 0 && (api.ErrorCode == codeNoStorage || api.ErrorCode == codeAccountFull || api.ErrorCode == codeServerFull):
			return want, fmt.Errorf("not enough space for stream %s with %d replicas of %s each: lower --nats-stream-size, or raise the storage limit of the NATS account or servers (px creates %d streams of that size): %w", want.Name, want.Replicas, opts.StreamSize, recordStreams, err)
		case errors.As(err, &api) && (api.Code < 500 || api.ErrorCode == codeNotClustered) && api.ErrorCode != codeNoPeers || ctx.Err() != nil:
			return want, setupError(want, cmp.Or(answer, err))
		}
		waiting.Observe(err, "stream", want.Name)
		if ctxtime.Sleep(ctx, 250*time.Millisecond) != nil {
			return want, setupError(want, cmp.Or(answer, err))
		}
	}
}

// setupError explains why a stream can be neither read nor created.
func setupError(want jetstream.StreamConfig, cause error) error {
	err := fmt.Errorf("cannot set up stream %s with %d replicas: %w", want.Name, want.Replicas, cause)
	if api, ok := errors.AsType[*jetstream.APIError](cause); ok && api.ErrorCode == codeNoPeers {
		return fmt.Errorf("%w; start that many NATS servers, or lower --nats-replicas", err)
	}
	return err
}

// compareConfig returns an error that lists where a stream's configuration differs from what px requires. It ignores
// settings that an operator may choose: placement, compression, and a byte limit that rejects new messages.
func (l *Log) compareConfig(have, want jetstream.StreamConfig, imports bool) error {
	stored, noNumber := strconv.Atoi(have.Metadata[metaSchema])
	schema, err := roomlog.OpenVersion(stored, imports)
	if err != nil {
		return fmt.Errorf("stream %s: %w", want.Name, err)
	}
	var diff []string
	note := func(what string, have, want any) {
		if fmt.Sprint(have) != fmt.Sprint(want) {
			diff = append(diff, fmt.Sprintf("%s is %v, but must be %v", what, have, want))
		}
	}
	slices.Sort(have.Subjects)
	slices.Sort(want.Subjects)
	note("px-identity", have.Metadata[metaIdentity], l.expectedIdentity(have, want))
	if noNumber != nil || schema < 1 || schema > Schema {
		note("px-schema", have.Metadata[metaSchema], want.Metadata[metaSchema])
	}
	note("px-partitions", have.Metadata[metaPartitions], want.Metadata[metaPartitions])
	note("subjects", have.Subjects, want.Subjects)
	note("storage", have.Storage, want.Storage)
	note("retention", have.Retention, want.Retention)
	note("discard", have.Discard, want.Discard)
	note("max age", have.MaxAge, want.MaxAge)
	note("max messages", max(have.MaxMsgs, 0), 0)
	note("max messages per subject", max(have.MaxMsgsPerSubject, 0), want.MaxMsgsPerSubject)
	note("max message size", max(have.MaxMsgSize, 0), 0)
	note("sealed", have.Sealed, false)
	note("no ack", have.NoAck, false)
	note("deny purge", have.DenyPurge, false)
	note("allow rollup", have.AllowRollup, want.AllowRollup)
	note("allow direct", have.AllowDirect, true)
	note("allow atomic publish", have.AllowAtomicPublish, want.AllowAtomicPublish)
	note("persist mode", have.PersistMode, jetstream.DefaultPersistMode)
	note("replicas", have.Replicas, want.Replicas) // listed last, so that the advice about replicas follows it in the error
	if len(diff) == 0 {
		return nil
	}
	remedy := fmt.Sprintf("change the settings with nats stream edit %s, where NATS allows it", want.Name)
	if have.Replicas != want.Replicas {
		remedy = fmt.Sprintf("to keep the current replica count, pass --nats-replicas %d; otherwise, %s", have.Replicas, remedy)
	}
	if schema > Schema {
		remedy = "run a newer px"
	}
	return fmt.Errorf("stream %s has an incompatible configuration: %s (%s)", want.Name, strings.Join(diff, "; "), remedy)
}

// expectedIdentity returns the log identity that the existing stream have must carry in its metadata. The heartbeat
// registry's stream defines the identity, so its own is always accepted. Other streams must have the one in want.
func (l *Log) expectedIdentity(have, want jetstream.StreamConfig) string {
	if want.Name == registryStream(l.cluster) {
		return have.Metadata[metaIdentity]
	}
	return want.Metadata[metaIdentity]
}

// ParseSize parses a size such as 500MB, 10G or 1TiB. Units are powers of 1,024, as in the nats command.
func ParseSize(s string) (int64, error) {
	unit := strings.TrimSuffix(strings.TrimSuffix(strings.ToUpper(strings.TrimSpace(s)), "B"), "I")
	shift := 0
	if i := strings.IndexAny(unit, "KMGT"); i >= 0 && i == len(unit)-1 {
		shift = 10 * (1 + strings.IndexByte("KMGT", unit[i]))
		unit = unit[:i]
	}
	n, err := strconv.ParseInt(strings.TrimSpace(unit), 10, 64)
	if err != nil || n < 1 || n > math.MaxInt64>>shift {
		return 0, errors.New("use a size such as 500MB or 10GB")
	}
	return n << shift, nil
}
