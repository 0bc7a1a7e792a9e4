package memlog

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"positivity-exchange/shard/roomlog"
)

// Register adds p to the heartbeat registry.
func (l *Log) Register(ctx context.Context, p roomlog.Process) error {
	if err := l.lock(ctx); err != nil {
		return err
	}
	defer l.store.mu.Unlock()
	l.store.registry[p.Boot] = roomlog.Entry{Process: p, Beat: 1}
	return nil
}

// Beat records a heartbeat for the node with the given boot ID.
func (l *Log) Beat(ctx context.Context, boot string, wants []int) ([]roomlog.Entry, error) {
	if err := l.lock(ctx); err != nil {
		return nil, err
	}
	defer l.store.mu.Unlock()
	own, ok := l.store.registry[boot]
	if !ok {
		return nil, roomlog.EntryRemovedError(boot)
	}
	for _, e := range l.store.registry {
		if e.Name == own.Name && e.Boot > boot {
			return nil, fmt.Errorf("%w: %s is %s", roomlog.ErrNameTaken, e.Name, e.Boot)
		}
	}
	entries := l.entries()
	own.Beat++
	own.Wants = slices.Clone(wants)
	l.store.registry[boot] = own
	return entries, nil
}

// Renew records a heartbeat without reading the other entries.
func (l *Log) Renew(ctx context.Context, boot string) (notice uint64, err error) {
	if err := l.lock(ctx); err != nil {
		return 0, err
	}
	defer l.store.mu.Unlock()
	own, ok := l.store.registry[boot]
	if !ok {
		return 0, roomlog.EntryRemovedError(boot)
	}
	l.store.registry[boot] = roomlog.Entry{Process: own.Process, Beat: own.Beat + 1}
	return l.store.notice, nil
}

// Notify changes the heartbeat registry's notice.
func (l *Log) Notify(ctx context.Context) error {
	if err := l.lock(ctx); err != nil {
		return err
	}
	defer l.store.mu.Unlock()
	l.store.notice++
	return nil
}

// Entry reads one entry of the heartbeat registry.
func (l *Log) Entry(ctx context.Context, boot string) (e roomlog.Entry, found bool, err error) {
	if err := l.lock(ctx); err != nil {
		return e, false, err
	}
	defer l.store.mu.Unlock()
	e, found = l.store.registry[boot]
	return e, found, nil
}

// Deregister removes the node with the given boot ID from the heartbeat registry.
func (l *Log) Deregister(ctx context.Context, boot string) error {
	if err := l.lock(ctx); err != nil {
		return err
	}
	defer l.store.mu.Unlock()
	delete(l.store.registry, boot)
	return nil
}

// Entries reads the whole heartbeat registry.
func (l *Log) Entries(ctx context.Context) ([]roomlog.Entry, error) {
	if err := l.lock(ctx); err != nil {
		return nil, err
	}
	defer l.store.mu.Unlock()
	return l.entries(), nil
}

// entries returns the registry sorted by boot ID. The caller must hold the store's lock.
func (l *Log) entries() (entries []roomlog.Entry) {
	for _, e := range l.store.registry {
		entries = append(entries, e)
	}
	slices.SortFunc(entries, func(a, b roomlog.Entry) int { return strings.Compare(a.Boot, b.Boot) })
	return entries
}
