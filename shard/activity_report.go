package shard

import (
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/clocks"
)

// maxThrottledListed is the most rate-limited users that are listed per room.
const maxThrottledListed = 3

// activityCollector builds the shard's activity report, which px top displays.
type activityCollector struct {
	filter      comms.Focus
	shardName   string // the shard's name
	now         time.Time
	lags        map[string]map[*session]uint64 // how many records each session is behind, by room
	openRooms   map[int]int                    // number of open public rooms, by partition
	shardReport comms.ShardActivity
	delays      comms.Delays // commit latencies across all rooms
	report      comms.Activity
}

// activityReport returns the shard's activity report. It does no I/O and takes only locks that are never held during I/O,
// so it works while storage is unresponsive.
func (s *Server) activityReport(filter comms.Focus) *comms.Activity {
	v := activityCollector{
		filter: filter, shardName: s.opts.Name, now: time.Now(), lags: map[string]map[*session]uint64{}, openRooms: map[int]int{},
		shardReport: comms.ShardActivity{Boot: s.opts.Boot, Start: s.opts.RestartCommand, Load: new(s.counts.load.Load())},
	}
	for _, sess := range s.open.allSessions() {
		v.addLags(sess)
	}
	loads := map[int]uint64{}
	for _, p := range s.open.allPartitions() {
		p.mu.Lock()
		loads[p.id] = p.load
		for _, r := range p.rooms {
			v.addRoom(r)
		}
		p.mu.Unlock()
	}
	for _, held := range s.manager.Held() {
		v.shardReport.Held = append(v.shardReport.Held, comms.HeldPartition{
			Partition: held.Partition, Rooms: v.openRooms[held.Partition], Load: loads[held.Partition],
		})
	}
	v.shardReport.Flow.P99 = v.delays.P99()
	v.report.Shards = []comms.ShardActivity{v.shardReport}
	v.report.Trim(filter)
	return &v.report
}

// addLags records, for each room in which a session has fallen behind, how many records have not been sent to it yet.
func (v *activityCollector) addLags(s *session) {
	lags := s.out.Lags()
	if len(lags) > 0 {
		v.shardReport.Behind++
	}
	for _, lag := range lags {
		room := lag.Source.(catchUpSource).room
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
		Room: shown, Partition: r.partition.id, Shard: v.shardName, People: r.ClientCount(),
		Flow: r.meter.ratesPerMinute(clocks.Monotonic(v.now), &v.delays), Behind: len(v.lags[r.Name()]),
	}
	a.Waiting, a.Waited = r.Backlog(clocks.Monotonic(v.now))
	if shown != "" {
		v.openRooms[a.Partition]++
		a.Slowed = r.Throttled(maxThrottledListed)
	}
	v.shardReport.Flow.Add(a.Flow)
	if v.filter.Shard != "" && v.filter.Shard != v.shardName {
		return
	}
	selected := shown != "" && shown == v.filter.Room
	// List only a sample of the idle rooms: sorting them all would cost more than handling the messages.
	if selected || a.Flow.Messages > 0 || a.IsSlow() || shown != "" && len(v.report.Rooms) < comms.MaxPage {
		v.report.Rooms = append(v.report.Rooms, a)
	}
	if selected || a.Behind > 0 || v.filter.User != "" && r.IsPresent(v.filter.User) {
		v.addSubscribers(r, shown)
	}
}

// addSubscribers adds to the report the room's users that match the requested filter, and routers that are behind. The
// caller holds the partition's mu.
func (v *activityCollector) addSubscribers(r *openRoom, shown string) {
	lags := v.lags[r.Name()]
	add := func(s *session, reader comms.ReaderActivity) {
		if reader.Room, reader.Member = shown, v.shardName; v.filter.Lists(&reader) {
			if reader.Through == "" {
				reader.From = s.remoteAddr.String()
			}
			v.report.Readers = append(v.report.Readers, reader)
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
