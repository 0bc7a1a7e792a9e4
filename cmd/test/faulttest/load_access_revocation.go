package faulttest

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/cmd/internal/load/simuser"
	"positivity-exchange/comms"
)

// accessTest is a room whose owner repeatedly revokes and restores the access of one user, who posts whenever
// possible. Its records are not part of the checker's history, because role changes have IDs that only the shards
// know.
type accessTest struct {
	load       *Load
	room       string
	owner      string
	targetUser string             // the user whose access is revoked (eve in the methods below)
	roles      [2]string          // targetUser's role without access, and with access
	key        ed25519.PrivateKey // the room owner's account key

	mu      sync.Mutex
	revoked int               // number of acknowledged revocations
	acked   map[string]uint64 // sequences of acknowledged messages, by ID
}

// newAccessTests returns a test with a public room, from which eve is banned, and one with a private room, from whose
// members she is removed.
func newAccessTests(l *Load) []*accessTest {
	return []*accessTest{
		{load: l, room: "bans", owner: "ban-owner", targetUser: "ban-eve", roles: [2]string{comms.RoleBanned, ""}},
		{load: l, room: comms.NewPrivateRoom("board"), owner: "board-owner", targetUser: "board-eve", roles: [2]string{"", comms.RoleMember}},
	}
}

// start creates the room and starts both users. They stop with the load's writers.
func (d *accessTest) start(ctx context.Context) error {
	d.acked = map[string]uint64{}
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	var err error
	if _, d.key, err = ed25519.GenerateKey(nil); err != nil {
		return err
	}
	owner, err := client.Connect(ctx, client.Options{Routers: d.load.routers, User: d.owner, Key: d.key, Claim: true})
	if err != nil {
		return err
	}
	discardEvents(owner)
	options := client.Options{Routers: d.load.routers, User: d.targetUser}
	if comms.IsPrivate(d.room) { // guests cannot be members
		_, options.Key, err = ed25519.GenerateKey(nil)
		options.Claim = true
	}
	if err == nil {
		err = createRoom(ctx, owner, d.room)
	}
	if err != nil {
		return errors.Join(err, owner.Close())
	}
	eve, err := client.Connect(ctx, options)
	if err != nil {
		return errors.Join(err, owner.Close())
	}
	d.load.writers.Go(func() { d.toggleAccess(d.load.writeCtx, owner, eve) })
	d.load.writers.Go(func() { d.postLoop(d.load.writeCtx, eve) })
	return nil
}

// toggleAccess alternately grants and revokes eve's access. Each change is retried until it is acknowledged.
func (d *accessTest) toggleAccess(ctx context.Context, owner, eve *client.Session) {
	defer owner.Close()
	for n := 1; ctx.Err() == nil; n++ {
		fact := comms.Fact{Key: comms.FactRole + d.targetUser, Value: d.roles[n%2]}
		err := owner.SetFact(ctx, d.room, fact)
		for err != nil && ctx.Err() == nil {
			sleep(ctx, 50*time.Millisecond)
			err = owner.SetFact(ctx, d.room, fact)
		}
		if err == nil && fact.Value == d.roles[0] {
			d.mu.Lock()
			d.revoked++
			d.mu.Unlock()
			d.checkCannotRead(ctx, eve)
		}
		sleep(ctx, 200*time.Millisecond+rand.N(800*time.Millisecond))
	}
}

// checkCannotRead fails the run if eve can read the room's history while she has no access.
func (d *accessTest) checkCannotRead(ctx context.Context, eve *client.Session) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	if page, err := eve.History(ctx, comms.History{Room: d.room, Before: comms.MaxSeq, Limit: 1}); err == nil {
		d.load.fail("%s is out of #%s and reads it up to %d, from the owner with epoch %d, at %s", d.targetUser, d.room, page.Head, page.Epoch, time.Now().UTC().Format(time.StampMilli))
	}
}

// postLoop posts every few milliseconds, and rejoins the room whenever it can.
func (d *accessTest) postLoop(ctx context.Context, s *client.Session) {
	defer s.Close()
	beat := time.NewTicker(20 * time.Millisecond)
	defer beat.Stop()
	for in := false; ; {
		select {
		case <-ctx.Done():
			return
		case <-beat.C:
			if !in {
				limited, cancel := context.WithTimeout(ctx, time.Second)
				err := s.Join(limited, d.room, nil)
				cancel()
				var refused *client.RefusedError
				in = err == nil || errors.As(err, &refused) && refused.Code == comms.CodeJoined
				continue
			}
			s.Post(d.room, "x") //nolint:errcheck // expected to fail while the user has no access
		case e := <-s.Events():
			switch e := e.(type) {
			case client.Left:
				in = false
			case client.Message:
				if e.Mine {
					d.mu.Lock()
					d.acked[e.ID] = e.Seq
					d.mu.Unlock()
				}
			}
		}
	}
}

// checkAt reads the room as its owner, and checks it.
func (d *accessTest) checkAt(ctx context.Context, router string) error {
	s, err := client.Connect(ctx, client.Options{Routers: []string{router}, User: d.owner, Key: d.key, EventBuffer: -1})
	if err != nil {
		return err
	}
	defer s.Close()
	all, err := simuser.ReadRoom(ctx, s, d.room)
	if err == nil {
		err = d.check(all)
	}
	if err != nil {
		return fmt.Errorf("#%s: %w", d.room, err)
	}
	d.load.logf("#%s: %s was shut out %d times, %d messages were acknowledged", d.room, d.targetUser, d.revoked, len(d.acked))
	return nil
}

// check compares the room's records with the acknowledgements: no message was posted without access, stored twice or
// lost.
func (d *accessTest) check(all []comms.Record) error {
	var errs []error
	out, shut, there := comms.IsPrivate(d.room), 0, map[string]bool{}
	for i, r := range all {
		if r.Seq != uint64(i)+1 {
			errs = append(errs, fmt.Errorf("%d stands where %d must be", r.Seq, i+1))
		}
		if fact, sets := r.Fields.Fact(); sets {
			if fact.Key == comms.FactRole+d.targetUser {
				if out = fact.Value == d.roles[0]; out {
					shut++
				}
			}
			continue
		}
		if out {
			errs = append(errs, fmt.Errorf("%s is out and says %d", r.User, r.Seq))
		}
		if there[r.ID] {
			errs = append(errs, fmt.Errorf("%d is there twice", r.Seq))
		}
		if seq := d.acked[r.ID]; seq != 0 && seq != r.Seq {
			errs = append(errs, fmt.Errorf("%d was acknowledged as %d", r.Seq, seq))
		}
		there[r.ID] = true
	}
	for id, seq := range d.acked {
		if !there[id] {
			errs = append(errs, fmt.Errorf("%d was acknowledged and is lost", seq))
		}
	}
	if shut != d.revoked && shut != d.revoked+1 { // The last revocation may be stored but unacknowledged.
		errs = append(errs, fmt.Errorf("she is shut out %d times in the room, %d were acknowledged", shut, d.revoked))
	}
	return errors.Join(errs...)
}
