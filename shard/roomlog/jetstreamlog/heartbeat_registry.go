package jetstreamlog

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard/roomlog"
)

// The heartbeat registry is a stream that keeps one message per boot ID. Each heartbeat replaces the previous one, so
// the stream stays as small as the cluster. Removing an entry purges its subject.

// minRegistryReadLimit is the least time that a replica gets to return the registry.
const minRegistryReadLimit = 50 * time.Millisecond

// registry implements roomlog.Registry for a Log, whose connection it uses.
type registry struct {
	log        *Log
	streamName string
	ownEntries sync.Map // by boot ID: the registryEntry that this process wrote last
}

// entrySubject returns the subject of a node's registry entry.
func (r *registry) entrySubject(boot string) (string, error) {
	if !validToken(boot) {
		return "", fmt.Errorf("%w: %q is not a valid boot ID", roomlog.ErrRefused, boot)
	}
	return r.streamName + "." + boot, nil
}

// registryEntry is an entry and the stream sequence of its message.
type registryEntry struct {
	roomlog.Entry
	streamSeq uint64
}

// Register adds p to the heartbeat registry.
func (r *registry) Register(ctx context.Context, p roomlog.Process) error {
	ctx, done, err := r.log.calls.begin(ctx, ownerTimeout)
	if err != nil {
		return err
	}
	defer done()
	_, err = r.writeEntry(ctx, roomlog.Entry{Process: p, Beat: 1}, nil)
	return err
}

// writeEntry writes the registry entry e, and returns its stream sequence. If expected is not nil, it returns errStale
// unless that is still the stored entry.
func (r *registry) writeEntry(ctx context.Context, e roomlog.Entry, expected *registryEntry) (uint64, error) {
	subject, err := r.entrySubject(e.Boot)
	if err != nil {
		return 0, err
	}
	m := nats.NewMsg(subject)
	if m.Data, err = json.Marshal(e); err != nil {
		return 0, err
	}
	if expected != nil {
		expectNewest(m, subject, expected.streamSeq)
	}
	findOutcome := func(ctx context.Context, _ uint64) (uint64, bool, error) {
		now, err := r.log.getFromLeader(ctx, r.streamName, getMessageRequest{LastFor: subject})
		if errors.Is(err, errNoMessage) { // the entry was removed meanwhile
			return 0, false, nil
		}
		return now.streamSeq, string(now.data) == string(m.Data), err
	}
	at, err := r.log.publish(ctx, write{stream: r.streamName, msgs: []*nats.Msg{m}, failpoint: "roomlog.beat.inWrite", findOutcome: findOutcome})
	if err != nil {
		return 0, fmt.Errorf("heartbeat registry: %w", err)
	}
	r.ownEntries.Store(e.Boot, registryEntry{e, at})
	return at, nil
}

// Beat records a heartbeat for the node with the given boot ID.
func (r *registry) Beat(ctx context.Context, boot string, wants []int) ([]roomlog.Entry, error) {
	ctx, done, err := r.log.calls.begin(ctx, readTimeout)
	if err != nil {
		return nil, err
	}
	defer done()
	began := time.Now()
	own, err := r.renewEntry(ctx, boot, wants)
	if err != nil {
		return nil, err
	}
	entries, err := r.readRegistryAfter(ctx, own.streamSeq, time.Since(began))
	for _, e := range entries {
		if e.Name == own.Name && e.Boot > boot {
			return nil, fmt.Errorf("%w: %s is %s", roomlog.ErrNameTaken, e.Name, e.Boot)
		}
	}
	return entriesOf(entries), err
}

// renewEntry writes a heartbeat, and returns the new entry.
func (r *registry) renewEntry(ctx context.Context, boot string, wants []int) (next registryEntry, err error) {
	// Only this process writes the entry, so errStale means that an earlier heartbeat, which timed out, was stored
	// late, that an outdated server lacked the entry, or that the entry was removed. The next attempt reads it.
	for err = errStale; errors.Is(err, errStale); {
		var own registryEntry
		if own, err = r.takeOwnEntry(ctx, boot); err == nil {
			next.Entry = roomlog.Entry{Process: own.Process, Beat: own.Beat + 1, Wants: wants}
			next.streamSeq, err = r.writeEntry(ctx, next.Entry, &own)
		}
	}
	return next, err
}

// takeOwnEntry returns the entry that the next heartbeat replaces. It needs no request if the last heartbeat succeeded.
func (r *registry) takeOwnEntry(ctx context.Context, boot string) (registryEntry, error) {
	if written, ok := r.ownEntries.LoadAndDelete(boot); ok {
		return written.(registryEntry), nil
	}
	own, found, err := r.readEntry(ctx, boot)
	if err == nil && !found {
		err = r.missingEntryError(ctx, boot)
	}
	return own, err
}

// missingEntryError is called when a read did not find this node's own entry. It returns errStale if the entry exists
// after all, and roomlog.ErrNameTaken, which makes the node exit, if it was removed.
//
// No read proves the removal: a leader that was cut off responds for up to 20 s, without the entries written since. It
// cannot acknowledge a write, however, so the entry is read from a server that has a new write.
func (r *registry) missingEntryError(ctx context.Context, boot string) error {
	subject, err := r.entrySubject(boot)
	if err != nil {
		return err
	}
	written, err := r.writeNotice(ctx)
	if err != nil {
		return err
	}
	for began := time.Now(); ; {
		found, err := r.readEntries(ctx, []string{subject, r.noticeSubject()}, written)
		switch {
		case err == nil && len(decodeEntries(r.streamName, found)) > 0:
			return errStale
		case err == nil:
			return roomlog.EntryRemovedError(boot)
		case ctxtime.Backoff(ctx, began, 5*time.Millisecond) != nil:
			return unreachableError(r.streamName, err)
		}
	}
}

// Deregister removes the node with the given boot ID from the heartbeat registry.
func (r *registry) Deregister(ctx context.Context, boot string) error {
	subject, err := r.entrySubject(boot)
	if err != nil {
		return err
	}
	ctx, done, err := r.log.calls.begin(ctx, readTimeout)
	if err != nil {
		return err
	}
	defer done()
	for began := time.Now(); ; {
		attempt, cancel := r.log.canceler.begin(ctx, r.streamName)
		s, err := r.log.js.Stream(attempt, r.streamName)
		if err == nil {
			err = s.Purge(attempt, jetstream.WithPurgeSubject(subject))
		}
		cancel()
		if err == nil {
			return nil
		}
		if ctxtime.Backoff(ctx, began, 20*time.Millisecond) != nil {
			return fmt.Errorf("remove %s from the heartbeat registry: %w", boot, unreachableError(r.streamName, err))
		}
	}
}

// Entries reads the whole heartbeat registry, skipping damaged entries.
func (r *registry) Entries(ctx context.Context) ([]roomlog.Entry, error) {
	ctx, done, err := r.log.calls.begin(ctx, readTimeout)
	if err != nil {
		return nil, err
	}
	defer done()
	found, err := r.readRegistry(ctx)
	if err != nil {
		return nil, err
	}
	return entriesOf(found), nil
}

// entriesOf returns the registry entries without their stream sequences.
func entriesOf(found []registryEntry) []roomlog.Entry {
	entries := make([]roomlog.Entry, len(found))
	for i, e := range found {
		entries[i] = e.Entry
	}
	return entries
}

// readRegistry reads the registry from a replica that has caught up with the leader. On a lagging replica, live nodes
// would appear dead.
func (r *registry) readRegistry(ctx context.Context) ([]registryEntry, error) {
	began := time.Now()
	newest, err := r.log.getFromLeader(ctx, r.streamName, getMessageRequest{LastFor: r.streamName + ".>"})
	if errors.Is(err, errNoMessage) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return r.readRegistryAfter(ctx, newest.streamSeq, time.Since(began))
}

// readRegistryAfter reads the registry from a replica that has reached stream sequence upTo.
//
// NATS passes each request to a random replica, which may be on a paused machine. Waiting for that one would delay the
// heartbeats of a healthy node until it gave up its rooms. An attempt is therefore abandoned early if it takes much longer
// than the leader's last reply did, which is leaderTook. The limit grows, in case all replicas are slow.
func (r *registry) readRegistryAfter(ctx context.Context, upTo uint64, leaderTook time.Duration) ([]registryEntry, error) {
	limit := minRegistryReadLimit + 2*leaderTook
	for began := time.Now(); ; {
		attempt, cancel := context.WithTimeout(ctx, limit)
		found, err := r.readEntries(attempt, []string{r.streamName + ".>"}, upTo)
		cancel()
		if errors.Is(err, errTooManySubjects) {
			found, err = r.readRegistryPaged(ctx, upTo)
		}
		if err == nil {
			return decodeEntries(r.streamName, found), nil
		}
		if errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil {
			limit += limit / 3
			continue
		}
		if ctxtime.Backoff(ctx, began, 5*time.Millisecond) != nil {
			return nil, unreachableError(r.streamName, err)
		}
	}
}

// readEntries makes one attempt to read the entries of subjects from a replica that has reached stream sequence upTo.
func (r *registry) readEntries(ctx context.Context, subjects []string, upTo uint64) ([]message, error) {
	found, reached, err := r.log.getFromReplica(ctx, r.streamName, getMessageRequest{MultiLast: subjects})
	if err == nil && reached < upTo {
		err = errLagging
	}
	return found, err
}

// readRegistryPaged reads a heartbeat registry that is too large for one reply. That can happen because routers have
// random names, and the entries of dead routers remain for registryMaxAge. The pages are read at different times,
// which is harmless. However, the result must include every entry that existed at stream sequence upTo and still
// exists, because a node that cannot find its own entry exits.
func (r *registry) readRegistryPaged(ctx context.Context, upTo uint64) (found []message, err error) {
	var subjects []string
	for total := 1; len(subjects) < total; {
		info, err := r.log.fetchInfo(ctx, r.streamName, r.streamName+".>", len(subjects))
		if err == nil && info.State.LastSeq < upTo {
			err = errLagging
		}
		if err != nil {
			return nil, err
		}
		if len(info.State.Subjects) == 0 {
			break
		}
		subjects, total = slices.AppendSeq(subjects, maps.Keys(info.State.Subjects)), info.Total
	}
	slices.Sort(subjects)
	for page := range slices.Chunk(slices.Compact(subjects), pageMessages) {
		entries, err := r.readEntries(ctx, page, upTo)
		if err != nil {
			return nil, err // also fails if all entries of a page were removed, since that reply has no sequence
		}
		found = append(found, entries...)
	}
	return found, nil
}

// decodeEntries decodes registry messages and sorts them by boot ID. It skips damaged ones.
func decodeEntries(stream string, found []message) []registryEntry {
	var entries []registryEntry
	for _, m := range found {
		e := registryEntry{streamSeq: m.streamSeq}
		if json.Unmarshal(m.data, &e.Entry) == nil && stream+"."+e.Boot == m.subject {
			entries = append(entries, e)
		}
	}
	slices.SortFunc(entries, func(a, b registryEntry) int { return strings.Compare(a.Boot, b.Boot) })
	return entries
}
