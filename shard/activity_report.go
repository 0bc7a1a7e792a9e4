package shard

import (
	"time"

	"positivity-exchange/comms"
)

// maxThrottledListed is the most rate-limited users that are listed per room.
const maxThrottledListed = 3

// activityCollector builds the shard's activity report, which px top displays.
type activityCollector struct {
	focus    comms.Focus
	name     string // the shard's name
	now      time.Time
	lags     map[string]map[*session]uint64 // how many records each session is behind, by room
	open     map[int]int                    // number of open public rooms, by partition
	own      comms.ShardActivity
	delays   comms.Delays // commit latencies across all rooms
	activity comms.Activity
}

// activity returns the shard's activity report. It does no I/O and takes only locks that are never held during I/O,
// so it works while storage is unresponsive.
func (s *Server) activity(focus comms.Focus) *comms.Activity {
	v := activityCollector{
		focus: focus, name: s.opts.Name, now: time.Now(), lags: map[string]map[*session]uint64{}, open: map[int]int{},
		own: comms.ShardActivity{Boot: s.opts.Boot, Start: s.opts.RestartCommand},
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
	for _, held := range s.manager.Held() {
		v.own.Held = append(v.own.Held, comms.HeldPartition{Partition: held.Partition, Rooms: v.open[held.Partition]})
	}
	v.own.Flow.P99 = v.delays.P99()
	v.activity.Shards = []comms.ShardActivity{v.own}
	v.activity.Trim(focus)
	return &v.activity
}

// addLags records the rooms in which a session lags.
func (v *activityCollector) addLags(s *session) {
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

// addRoom adds an open room and its subscribers to the report. The caller holds the partition's mu.
func (v *activityCollector) addRoom(r *openRoom) {
	shown := comms.ShownRoom(r.Name())
	a := comms.RoomActivity{
		Room: shown, Partition: r.partition.id, Shard: v.name, People: r.Seats(),
		Flow: r.meter.flow(v.now.UnixNano(), &v.delays), Behind: len(v.lags[r.Name()]),
	}
	a.Waiting, a.Waited = r.Backlog(v.now.UnixNano())
	if shown != "" {
		v.open[a.Partition]++
		a.Slowed = r.Throttled(maxThrottledListed)
	}
	v.own.Flow.Add(a.Flow)
	if v.focus.Shard != "" && v.focus.Shard != v.name {
		return
	}
	inFocus := shown != "" && shown == v.focus.Room
	// List only a sample of the idle rooms: sorting them all would cost more than handling the messages.
	if inFocus || a.Flow.Messages > 0 || a.IsSlow() || shown != "" && len(v.activity.Rooms) < comms.MaxPage {
		v.activity.Rooms = append(v.activity.Rooms, a)
	}
	if inFocus || a.Behind > 0 || v.focus.User != "" && r.IsPresent(v.focus.User) {
		v.addReaders(r, shown)
	}
}

// addReaders adds to the report the room's users that match the requested filter, and routers that are behind. The
// caller holds the partition's mu.
func (v *activityCollector) addReaders(r *openRoom, shown string) {
	lags := v.lags[r.Name()]
	add := func(s *session, reader comms.ReaderActivity) {
		if reader.Room, reader.Member = shown, v.name; v.focus.Lists(&reader) {
			if reader.Through == "" {
				reader.From = s.remoteAddr.String()
			}
			v.activity.Readers = append(v.activity.Readers, reader)
		}
	}
	for person := range r.People() {
		if s := actorOf(person).session; s.role == comms.AsRouter {
			add(s, comms.ReaderActivity{User: person.User, Through: s.actor.User})
		} else {
			add(s, comms.ReaderActivity{User: person.User, Behind: lags[s]})
		}
	}
	for s, behind := range lags {
		if r.subscribers[s] && s.role == comms.AsRouter {
			add(s, comms.ReaderActivity{User: s.actor.User, Router: true, Behind: behind})
		}
	}
}
