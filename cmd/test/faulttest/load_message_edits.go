package faulttest

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/cmd/internal/load/simuser"
	"positivity-exchange/comms"
)

// editRoom is the room in which messages are edited and deleted. It is not part of the checker's history, which
// assumes one text per message.
const editRoom = "second-thoughts"

// editor posts, edits and deletes messages in editRoom. Deleted text must never reappear, whatever the faults, and
// all readers must end up with the same texts.
type editor struct {
	load *Load
	rand *rand.Rand
	key  ed25519.PrivateKey

	mu      sync.Mutex
	texts   map[uint64][]string // every text that a message had or may have had, by sequence
	deleted map[uint64][]string // the former texts of messages whose deletion was acknowledged, by sequence
	view    []string            // the reader's view of the room, indexed by sequence - 1
}

func newEditor(l *Load, seed uint64) *editor {
	e := &editor{load: l, rand: rand.New(rand.NewPCG(seed, 4)), texts: map[uint64][]string{}, deleted: map[uint64][]string{}}
	_, e.key, _ = ed25519.GenerateKey(nil) // Key generation with the default random source never fails.
	return e
}

// start creates the room and starts the editor, a reader and periodic new readers.
func (e *editor) start(ctx context.Context) error {
	limited, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	s, err := client.Connect(limited, client.Options{Routers: e.load.routers, User: "editor", Key: e.key, Claim: true})
	if err == nil && !s.Own() {
		err = errors.New("the name is not given")
	}
	if err != nil {
		return fmt.Errorf("editor: %w", err)
	}
	stored := make(chan client.Message, 100)
	go func() {
		for event := range s.Events() {
			if m, ok := event.(client.Message); ok && m.Mine {
				stored <- m
			}
		}
	}()
	reader, err := e.load.connect(ctx, "reader-of-edits")
	if err == nil {
		err = cmp.Or(createRoom(limited, s, editRoom), s.Join(limited, editRoom, nil))
	}
	if err != nil {
		return fmt.Errorf("editor: %w", err)
	}
	e.load.writers.Go(func() {
		defer s.Close()
		for e.load.writeCtx.Err() == nil {
			e.makeRandomChange(e.load.writeCtx, s, stored)
			sleep(e.load.writeCtx, time.Duration(e.rand.IntN(300))*time.Millisecond)
		}
	})
	e.load.writers.Go(func() {
		for e.load.writeCtx.Err() == nil {
			sleep(e.load.writeCtx, 2*time.Second)
			e.checkAsNewClient(e.load.writeCtx)
		}
	})
	go reader.Join(e.load.readCtx, editRoom, client.FromStart) //nolint:errcheck // fails only when the run ends
	e.load.readers.Go(func() {
		defer reader.Close()
		e.applyReceivedRecords(e.load.readCtx, reader)
	})
	return nil
}

// makeRandomChange posts, edits, deletes or reacts to one message at random.
func (e *editor) makeRandomChange(ctx context.Context, s *client.Session, stored <-chan client.Message) {
	text := fmt.Sprintf("text-%d.", e.rand.Uint64())
	e.mu.Lock()
	seqs := slices.Sorted(maps.Keys(e.texts))
	e.mu.Unlock()
	do := e.rand.IntN(5)
	if do < 2 || len(seqs) == 0 {
		id, err := s.Post(editRoom, text)
		if err != nil {
			e.load.fail("editor: post: %w", err)
			return
		}
		for {
			select {
			case m := <-stored:
				if m.ID == id {
					e.mu.Lock()
					e.texts[m.Seq] = []string{text}
					e.mu.Unlock()
					return
				}
			case <-ctx.Done():
				return
			}
		}
	}
	seq := seqs[e.rand.IntN(len(seqs))]
	if do == 2 {
		e.mu.Lock()
		e.texts[seq] = append(e.texts[seq], text)
		e.mu.Unlock()
		if err := s.Edit(ctx, editRoom, seq, text); err != nil && ctx.Err() == nil {
			e.load.fail("editor: edit %d: %w", seq, err)
		}
		return
	}
	if do == 3 {
		if err := s.React(ctx, editRoom, seq, "👍"); err != nil && ctx.Err() == nil {
			e.load.fail("editor: react to %d: %w", seq, err)
		}
		return
	}
	err := s.Delete(ctx, editRoom, seq)
	e.mu.Lock()
	defer e.mu.Unlock()
	if err == nil {
		e.deleted[seq] = e.texts[seq]
	} else if ctx.Err() == nil {
		e.load.fail("editor: delete %d: %w", seq, err)
	}
	delete(e.texts, seq)
}

// checkAsNewClient connects as a new client and checks a page that starts at a deleted message.
func (e *editor) checkAsNewClient(ctx context.Context) {
	e.mu.Lock()
	deleted := maps.Clone(e.deleted)
	e.mu.Unlock()
	if len(deleted) == 0 {
		return
	}
	s, err := e.load.connect(ctx, "newcomer")
	if err != nil {
		return // Logins are expected to fail during faults.
	}
	defer s.Close()
	discardEvents(s)
	for from := range deleted {
		page, err := s.History(ctx, comms.History{Room: editRoom, From: from, Limit: 50})
		if err == nil {
			e.checkNoDeletedText("a newcomer", page.Records, deleted)
		}
		return
	}
}

// checkNoDeletedText fails the run if records reveal the text of a deleted message.
func (e *editor) checkNoDeletedText(who string, records []comms.Record, deleted map[uint64][]string) {
	for _, r := range records {
		if _, gone := deleted[r.Seq]; gone && r.Content != comms.DeletedWords {
			e.load.fail("%s reads %q, which was deleted as message %d", who, r.Content, r.Seq)
		}
		fact, _ := r.Fields.Fact()
		seqs, _ := fact.Messages()
		for _, seq := range seqs {
			if fact.Value != "" && slices.Contains(deleted[seq], fact.Value) {
				e.load.fail("%s is told at %d that the deleted message %d says %q", who, r.Seq, seq, fact.Value)
			}
		}
	}
}

// applyReceivedRecords applies the records that the reader receives to its view until ctx is done.
func (e *editor) applyReceivedRecords(ctx context.Context, s *client.Session) {
	for {
		select {
		case <-ctx.Done():
			return
		case event := <-s.Events():
			m, ok := event.(client.Message)
			if !ok {
				continue
			}
			e.mu.Lock()
			if m.Seq != uint64(len(e.view)+1) {
				e.load.fail("the reader of edits gets %d after %d", m.Seq, len(e.view))
			}
			e.view = append(e.view, m.Content)
			fact, _ := m.Fields.Fact()
			seqs, _ := fact.Messages()
			for _, seq := range seqs {
				e.view[seq-1] = cmp.Or(fact.Value, comms.DeletedWords)
			}
			e.mu.Unlock()
		}
	}
}

// hasReceived reports whether the reader has received all records up to seq.
func (e *editor) hasReceived(seq uint64) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return uint64(len(e.view)) >= seq
}

// checkFinal compares the room, as read through a new shard, with the deletions and with the reader's view.
func (e *editor) checkFinal(ctx context.Context, s *client.Session) error {
	all, err := simuser.ReadRoom(ctx, s, editRoom)
	if err != nil {
		return err
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.checkNoDeletedText("a new shard", all, e.deleted)
	var wrong []string
	for i, text := range e.view {
		if i >= len(all) || all[i].Content != text {
			wrong = append(wrong, fmt.Sprintf("%d: %q", i+1, text))
		}
	}
	if len(wrong) > 0 {
		return fmt.Errorf("the reader of edits ends with other texts than the room: %s", strings.Join(wrong, ", "))
	}
	e.load.logf("%d messages were edited and deleted, %d are deleted; the reader has %d of %d records", len(e.texts)+len(e.deleted), len(e.deleted), len(e.view), len(all))
	return nil
}
