package app

import (
	"context"
	"os"
	"path/filepath"
	"sync"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
)

const (
	// namesEvery is how often a process reads whose names have changed hands. Whoever is blocked, or no operator any
	// more, is that everywhere within twice this time.
	namesEvery = time.Second / 2
	// saveAfter is how many changes of names are read before what is known is saved: a start reads no more
	// than that from the room log.
	saveAfter = 1000
)

// names knows whose names are whose. Its members share it, so that one of them reads for all.
type names struct {
	*accounts.Directory
	log  roomlog.Log
	file string // in the data directory: has what was known when it was last saved; "": nothing is saved

	mu       sync.Mutex
	readAt   time.Time // end of the last reading
	readErr  error     // its outcome
	savedSeq uint64    // newest record that the file takes into account
	gone     int       // how many people were deleted as it was saved: there is nothing more of them in it
}

// newNames returns what was saved of the names in log. They count once refresh has found out that the log
// still has them.
func newNames(cfg Config, log roomlog.Log) *names {
	n := &names{Directory: accounts.Unread(), log: log}
	if cfg.Data == "" {
		return n
	}
	n.file = filepath.Join(cfg.Data, "names")
	if saved, err := os.ReadFile(n.file); err == nil && n.Load(saved, log.Identity()) {
		n.savedSeq, n.gone = n.UpTo().Seq, n.Gone()
	}
	return n
}

// read reads which names have changed hands since it was last called.
func (n *names) read(ctx context.Context) error {
	return roomlog.ReadNames(ctx, n.log, membership.Partition(accounts.Room), n.Directory)
}

// readActs returns what operators have done: see roomlog.ReadActs.
func (n *names) readActs(ctx context.Context, before uint64, limit int) ([]comms.Act, error) {
	return roomlog.ReadActs(ctx, n.log, membership.Partition(accounts.Room), before, limit)
}

// refresh is read, unless another member of the process has just done it: then its outcome is the same. It
// saves what is known if there is much that is new.
func (n *names) refresh(ctx context.Context) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if time.Since(n.readAt) < namesEvery/2 {
		return n.readErr
	}
	err := n.read(ctx)
	if ctx.Err() != nil { // this member ends, and the others go on
		return err
	}
	n.readAt, n.readErr = time.Now(), err
	seq, gone := n.UpTo().Seq, n.Gone()
	if err == nil && n.file != "" && (seq < n.savedSeq || seq >= n.savedSeq+saveAfter || gone != n.gone) {
		n.savedSeq, n.gone = seq, gone
		os.WriteFile(n.file, n.Save(n.log.Identity()), 0o600) //nolint:errcheck // the file only saves time, and Load refuses half of one
	}
	return err
}

// changeName has the owner of the names' room decide about a change.
func (m *member) changeName(ctx context.Context, change comms.ChangeName) error {
	return m.peers.ChangeName(ctx, m.ownerOf(accounts.Room), change)
}

// reinvite sends an invitation to the shard that serves a user's personal room.
func (m *member) reinvite(ctx context.Context, invitation comms.SetFact) error {
	return m.peers.SetFact(ctx, m.ownerOf(invitation.Room), invitation)
}

// call tells the owner of a person's own room of a message.
func (m *member) call(ctx context.Context, call comms.Call) error {
	return m.peers.Tell(ctx, m.ownerOf(comms.PersonalRoom(call.User)), call)
}

// ownerOf returns a function that says at which address the shard is likely to be that serves a room.
func (m *member) ownerOf(room string) func() string {
	return func() string {
		owner, _ := m.cluster.Table().Owner(membership.Partition(room))
		return owner.Client
	}
}

// watchNames keeps the names up to date until ctx ends, and the cluster's secret, which they tell of.
func (m *member) watchNames(ctx context.Context) error {
	outage := roomlog.NewOutage(m.logger, "the names cannot be read; the log is asked again", "the names are read again")
	for {
		err := m.names.refresh(ctx)
		if ctx.Err() == nil {
			outage.Note(err)
			m.health.Set("names", m.namesFault(err)...)
			if err := m.followSecret(ctx); err != nil {
				return err
			}
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(namesEvery):
		}
	}
}

// namesFault says what follows if the names cannot be read; nil: they can.
func (m *member) namesFault(err error) []comms.Fault {
	what := "changes of names are not known"
	switch {
	case err == nil:
		return nil
	case !m.names.WasRead():
		what = "nobody can use a name"
	}
	return []comms.Fault{{What: what + ", since the names cannot be read: " + err.Error(), Remedy: "mend the store; px goes on by itself then"}}
}
