package sim

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog/sqlitelog"
)

const (
	// patience limits every wait, on the simulated clock.
	patience = time.Minute
	// quietTime is how long the users do nothing before the badges are compared. It outlasts a retry.
	quietTime = 8 * time.Second

	rounds          = 4
	actionsPerRound = 30
)

// TestAttention checks that a message that addresses a user stays marked on all of the user's devices until one has
// displayed it or the user has dismissed it, and that nothing else is marked. It runs PX_SIM_SEEDS seeds (4) from
// PX_SIM_FROM (1) on. A seed selects the actions, but not the order of goroutines, so repeat it with -count if need be.
func TestAttention(t *testing.T) {
	skipIfShortOrRace(t)
	from := envUint(t, "PX_SIM_FROM", 1)
	for i := range envUint(t, "PX_SIM_SEEDS", 4) {
		t.Run(fmt.Sprint(from+i), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newTeam(t, from+i)
				for range rounds {
					for range actionsPerRound {
						w.act()
					}
					w.compare()
				}
			})
		})
	}
}

// team holds the users' devices, their cluster and the model. One goroutine runs all devices in turn.
type team struct {
	t       *testing.T
	rng     *rand.Rand
	cluster *cluster
	users   []string
	devices []*device
	rooms   []*modelRoom
	written int // number of texts so far, which makes each unique

	postOf    map[int]*post // by the number in one of its texts
	absent    string        // the user who does nothing, and whose devices are off; may be empty
	isGentle  bool          // no shard is killed
	crashedAt []time.Time
	onStep    func() // called while the devices run; may be nil
}

// newTeam starts a cluster. All users are in #general, all but one in #tea, and all but another in a private room.
func newTeam(t *testing.T, seed uint64, changes ...func(*cluster)) *team {
	w := &team{t: t, cluster: startOnSQLite(t, seed, changes), users: []string{"ada", "bob", "eve", "kim"}}
	w.rng, w.postOf = w.cluster.rng(0), map[int]*post{}
	t.Cleanup(func() {
		for _, d := range w.running("") {
			d.stop()
		}
	})
	private := comms.NewPrivateRoom("board")
	w.rooms = []*modelRoom{newModelRoom("general"), newModelRoom("tea"), newModelRoom(private)}
	for _, user := range w.users {
		for _, kind := range []string{terminal, ssh, browser} {
			w.devices = append(w.devices, &device{team: w, user: user, kind: kind, home: t.TempDir()})
		}
		w.rooms[0].join(user)
		w.device(user)
	}
	for _, user := range w.users[1:] {
		w.join(w.device(user), w.rooms[1])
	}
	owner := w.device("ada")
	if err := owner.Session().Create(t.Context(), private, ""); err != nil {
		t.Fatal(err)
	}
	w.join(owner, w.rooms[2])
	w.write(owner, w.rooms[2], 2, func() { owner.run("/invite bob eve") })
	for _, user := range w.users[:3] {
		w.rooms[2].join(user)
		w.markRead(w.device(user), w.rooms[2])
	}
	return w
}

func startOnSQLite(t *testing.T, seed uint64, changes []func(*cluster)) *cluster {
	log, err := sqlitelog.Open(t.TempDir(), sqlitelog.Options{})
	if err != nil {
		t.Fatal(err)
	}
	c := newCluster(seed, Options{})
	c.sharedLog, c.hasAccounts, c.retention = log, true, 0
	c.rooms = []comms.Room{{Name: "general"}, {Name: "tea"}}
	for _, change := range changes {
		change(c)
	}
	t.Cleanup(func() { log.Close() })
	c.runDuring(t)
	return c
}

// runDuring starts the cluster, and stops it at the end of the test.
func (c *cluster) runDuring(t *testing.T) {
	c.startGossip()
	t.Cleanup(func() {
		c.stop()
		c.stopGossip()
	})
	if err := c.boot(); err != nil {
		t.Fatal(err)
	}
}

// startGossip keeps the members' views up to date until stopGossip is called.
func (c *cluster) startGossip() {
	ctx, cancel := context.WithCancel(context.Background())
	var gossip sync.WaitGroup
	gossip.Go(func() { c.views.Run(ctx) })
	c.stopGossip = func() {
		cancel()
		gossip.Wait()
	}
}

// room returns the model of a room, or nil.
func (w *team) room(name string) *modelRoom {
	if i := slices.IndexFunc(w.rooms, func(r *modelRoom) bool { return r.name == name }); i >= 0 {
		return w.rooms[i]
	}
	return nil
}

// running returns a user's devices that are switched on, or those of all users if user is empty.
func (w *team) running(user string) []*device {
	return slices.DeleteFunc(slices.Clone(w.devices), func(d *device) bool {
		return d.Controller == nil || user != "" && d.user != user
	})
}

// present returns users without the absent one.
func (w *team) present(users []string) []string {
	return slices.DeleteFunc(slices.Clone(users), func(user string) bool { return user == w.absent })
}

// device returns one of a user's running devices, and starts one if there is none.
func (w *team) device(user string) *device {
	if len(w.running(user)) == 0 {
		w.switchOn(w.devices[3*slices.Index(w.users, user)+w.rng.IntN(3)])
	}
	d := pick(w, w.running(user))
	w.awaitLogin(d)
	return d
}

// await runs the devices until a condition holds.
func (w *team) await(what string, holds func() bool) {
	w.t.Helper()
	err := w.cluster.waitFor(what, patience, func() bool {
		for _, d := range w.running("") {
			d.step()
		}
		if w.onStep != nil {
			w.onStep()
		}
		return holds()
	})
	if err != nil {
		w.t.Fatal(err)
	}
}

// pass runs the devices for some time.
func (w *team) pass(d time.Duration) {
	end := time.Now().Add(d)
	w.await("the end of a pause", func() bool { return !time.Now().Before(end) })
}

// compare waits until things are quiet, and compares the badges of all running devices with the model.
func (w *team) compare() {
	w.t.Log("comparing")
	for _, user := range w.users {
		w.device(user)
	}
	w.awaitCluster()
	w.pass(quietTime)
	for _, d := range w.running("") {
		d.acknowledge()
	}
	w.pass(quietTime / 4)
	for _, d := range w.running("") {
		for _, r := range w.rooms {
			if difference := d.difference(r); difference != "" {
				w.t.Errorf("%s, %s: %s", d, r.name, difference)
			}
		}
	}
	if w.t.Failed() {
		w.t.FailNow()
	}
}

func pick[T comparable](w *team, from []T) T { return from[w.rng.IntN(len(from))] }

// oneIn returns true with a probability of 1/n.
func (w *team) oneIn(n int) bool { return w.rng.IntN(n) == 0 }
