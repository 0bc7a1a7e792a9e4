package shard

import (
	"time"

	"positivity-exchange/comms"
)

// maxSlowed is how many of a room's users are named who speak too fast.
const maxSlowed = 3

// survey collects what goes on at the shard, for operators.
type survey struct {
	focus    comms.Focus
	name     string // of the shard
	now      time.Time
	lags     map[string]map[*session]uint64 // records that connections are behind, by room
	open     map[int]int                    // number of open rooms that are not private, by partition
	own      comms.ShardActivity
	delays   comms.Delays // of all rooms
	activity comms.Activity
}

// activity returns what goes on at the shard. It holds each lock for a look at memory alone, so it also answers while the
// store does not.
func (s *Server) activity(focus comms.Focus) *comms.Activity {
	v := survey{
		focus: focus, name: s.opts.Name, now: time.Now(), lags: map[string]map[*session]uint64{}, open: map[int]int{},
		own: comms.ShardActivity{Boot: s.opts.Boot, Start: s.opts.Start},
	}
	for _, sess := range s.open.allSessions() {
		v.addLags(sess)
	}
	for _, p := range s.open.allPartitions() {
		p.mu.Lock()
		for _, r := range p.rooms {
			v.addRoom(r)
		}
		p.mu.Unlock()
	}
	for _, held := range s.keeper.Held() {
		v.own.Held = append(v.own.Held, comms.HeldPartition{Partition: held.Partition, Rooms: v.open[held.Partition]})
	}
	v.own.Flow.P99 = v.delays.P99()
	v.activity.Shards = []comms.ShardActivity{v.own}
	v.activity.Trim(focus)
	return &v.activity
}

// addLags notes in which rooms a connection is behind.
func (v *survey) addLags(s *session) {
	lags := s.out.Lags()
	if len(lags) > 0 {
		v.own.Behind++
	}
	for _, lag := range lags {
		room := lag.Source.(logSource).room
		if v.lags[room] == nil {
			v.lags[room] = map[*session]uint64{}
		}
		v.lags[room][s] = lag.Records
	}
}

// addRoom adds an open room and its readers. The caller holds the partition's mu.
func (v *survey) addRoom(r *openRoom) {
	shown := comms.ShownRoom(r.Name())
	a := comms.RoomActivity{
		Room: shown, Partition: r.partition.id, Shard: v.name, People: r.Seats(),
		Flow: r.meter.flow(v.now.UnixNano(), &v.delays), Behind: len(v.lags[r.Name()]),
	}
	a.Waiting, a.Waited = r.Backlog(v.now.UnixNano())
	if shown != "" {
		v.open[a.Partition]++
		a.Slowed = r.Slowed(maxSlowed)
	}
	v.own.Flow.Add(a.Flow)
	if v.focus.Shard != "" && v.focus.Shard != v.name {
		return
	}
	inFocus := shown != "" && shown == v.focus.Room
	// Of many silent rooms some will do: to sort them all would cost more than the talk.
	if inFocus || a.Flow.Messages > 0 || a.IsSlow() || shown != "" && len(v.activity.Rooms) < comms.MaxPage {
		v.activity.Rooms = append(v.activity.Rooms, a)
	}
	if inFocus || a.Behind > 0 || v.focus.User != "" && r.IsPresent(v.focus.User) {
		v.addReaders(r, shown)
	}
}

// addReaders adds the people in a room that the focus lists, and routers that are behind. The caller holds the partition's mu.
func (v *survey) addReaders(r *openRoom, shown string) {
	lags := v.lags[r.Name()]
	add := func(s *session, reader comms.ReaderActivity) {
		if reader.Room, reader.Member = shown, v.name; v.focus.Lists(&reader) {
			if reader.Through == "" {
				reader.From = s.userAt.String()
			}
			v.activity.Readers = append(v.activity.Readers, reader)
		}
	}
	for person := range r.People() {
		if s := speakerOf(person).session; s.role == comms.AsRouter {
			add(s, comms.ReaderActivity{User: person.User, Through: s.speaker.User})
		} else {
			add(s, comms.ReaderActivity{User: person.User, Behind: lags[s]})
		}
	}
	for s, behind := range lags {
		if r.audience[s] && s.role == comms.AsRouter {
			add(s, comms.ReaderActivity{User: s.speaker.User, Router: true, Behind: behind})
		}
	}
}
