package room

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

// epoch is the start time of most tests.
var epoch = time.Unix(1e9, 0)

// users maps the connection letters of scenarios to usernames. gus and gil are guests.
var users = map[byte]string{'a': "ada", 'b': "ada", 'p': "pia", 'q': "pia", 'x': "bob", 'y': "cem", 'g': "gus", 'h': "gil", 'o': "operator"}

// scenario drives a room from a script, and stands in for the shard, storage and clients.
type scenario struct {
	t         *testing.T
	room      *Room
	effects   Effects
	now       time.Time
	users     map[byte]*Person // by connection
	entered   map[byte]bool    // connections that have joined at least once
	log       []roomlog.Record // the room's stored records
	appending []roomlog.Record // the batch that is being stored
	unstored  map[byte]int64   // bytes of uncommitted messages, by connection
	blocked   bool             // ada's account is blocked
	closed    bool             // the registration policy does not let cem post
	changes   int              // number of changes proposed
	output    []string
}

func newScenario(t *testing.T, limits Limits) *scenario {
	return &scenario{t: t, room: Open("go", InitialState{}, limits), now: epoch, users: map[byte]*Person{}, entered: map[byte]bool{}, unstored: map[byte]int64{}}
}

// CheckPolicy implements Standing.
func (s *scenario) CheckPolicy(name, _ string) error {
	if s.closed && name == "cem" {
		return NotAllowed("new people read")
	}
	return nil
}

// IsExternal implements Standing.
func (*scenario) IsExternal(string) bool { return false }

func (*scenario) IsBlocked(string) bool { return false }

// Private implements Standing.
func (s *scenario) Private() bool { return s.closed }

// Since implements Standing.
func (s *scenario) Since(string) int64 { return 0 }

// TokenCreator implements Standing.
func (s *scenario) TokenCreator(string) string { return "" }

func (s *scenario) BotOwner(string) (string, bool) { return "", false }

// Age implements Standing. Only cem's account is new.
func (s *scenario) Age(name string) time.Duration {
	if name == "cem" {
		return time.Minute
	}
	return 48 * time.Hour
}

// play runs a script of space-separated steps, and returns the resulting effects.
//
// In the steps, "a" stands for any connection letter in users:
//
//	a1               send message 1; a1+ resends it, and a1* resends it with a different text
//	a1:full          send message 1 while the partition is unavailable or the log cannot be searched
//	a=bob:owner      grant a role; an empty role revokes it
//	a=guests:no      set another fact; in a=until.bob:50s the value is a time from now
//	a#2:text         edit record 2; an empty text deletes it
//	a>               join, which a connection's first message also does
//	a<               leave
//	a~               disconnect, with a minute to return
//	batch            begin appending the queued records
//	ok, refused      complete that append with success or failure
//	store            append batches until the queue is empty
//	second, minute   advance time, release throttled messages and expire sanctions
//	later            advance time by a second, and do nothing else
//	block            block ada's account
//	door             close registration, so that cem may not post
//	forget           empty the dedup window
//
// The effects are:
//
//	1                message 1 was published
//	[banned bob]     a change was published
//	a=1              a resend was acknowledged as a duplicate
//	a-1              message 1 was rejected with a retryable error
//	a!1              message 1 was rejected permanently
//	a out            the connection lost its seat
func (s *scenario) play(steps string) string {
	s.t.Helper()
	s.output = nil
	for step := range strings.FieldsSeq(steps) {
		s.step(step)
		s.applyEffects()
	}
	if !s.room.HasQueued() && len(s.appending) == 0 && len(s.room.limiter.holding) == 0 {
		for name, n := range s.unstored {
			if n != 0 {
				s.t.Errorf("%s: %d bytes of %c wait, though no message does", steps, n, name)
			}
		}
	}
	return strings.Join(s.output, " ")
}

func (s *scenario) step(step string) {
	switch step {
	case "batch":
		s.appending = s.room.BeginBatch(&s.effects, nil, 100, 1, s.now.UnixMilli())
	case "ok", "refused":
		s.end(step == "ok")
	case "store":
		for s.room.HasQueued() {
			s.appending = s.room.BeginBatch(&s.effects, nil, 100, 1, s.now.UnixMilli())
			s.end(true)
		}
	case "second", "minute":
		s.now = s.now.Add(map[string]time.Duration{"second": time.Second, "minute": time.Minute}[step])
		s.room.ReleaseThrottled(&s.effects, s.now, false, func(who *Person) error {
			if who.User == "ada" && s.blocked {
				return &comms.Error{Code: comms.CodeNameBlocked}
			}
			return nil
		})
		s.room.ExpireSanctions(s.now)
	case "later":
		s.now = s.now.Add(time.Second)
	case "block":
		s.blocked = true
	case "door":
		s.closed = true
	case "forget":
		s.room.dedup.forgetOlder(0)
	default:
		s.act(step[0], step[1:])
	}
}

func (s *scenario) end(stored bool) {
	var err error = roomlog.ErrRefused
	if stored {
		err = nil
		for _, rec := range s.appending {
			if rec.Seq <= uint64(len(s.log)) { // replaces a changed message
				s.log[rec.Seq-1] = rec
			} else {
				s.log = append(s.log, rec)
			}
		}
	}
	s.room.EndBatch(&s.effects, s.appending, nil, err)
	s.appending = nil
}

func (s *scenario) act(name byte, what string) {
	who := s.users[name]
	if who == nil {
		who = &Person{User: users[name], Handle: name, Operator: name == 'o', Standing: s}
		if name != 'g' && name != 'h' && name != 'o' {
			who.Key = "key of " + who.User
		}
		if name == 'p' || name == 'q' {
			who.Client = "px"
		}
		s.users[name] = who
	}
	switch what[0] {
	case '=', '#':
		s.change(who, what)
		return
	case '<':
		s.room.Leave(who, time.Time{})
		return
	case '~':
		s.room.Leave(who, s.now.Add(time.Minute))
		return
	}
	if !s.entered[name] || what == ">" {
		s.entered[name] = true
		s.room.Enter(&s.effects, who)
		s.applyEffects()
	}
	if what == ">" {
		return
	}
	id, full := strings.CutSuffix(what, ":full")
	id, again := strings.CutSuffix(id, "+")
	id, other := strings.CutSuffix(id, "*")
	rec := roomlog.Record{Kind: roomlog.KindMessage, User: who.User, ID: id, Content: fmt.Sprint(id, other)}
	s.submit(who, rec, Attempt{Again: again || other}, full)
}

// change mirrors request.setFact in package shard.
func (s *scenario) change(who *Person, what string) {
	key, value, _ := strings.Cut(what[1:], ":")
	change := &Change{}
	if what[0] == '#' {
		change.Decide = func(rec *roomlog.Record) (changes bool, err error) {
			seq, _ := strconv.ParseUint(key, 10, 64)
			change.Replaced, err = s.room.DecideChange(who, comms.ChangeOf(seq, value), s.log[seq-1:seq], s.now, rec)
			return len(change.Replaced) > 0, err
		}
	} else {
		fact := comms.Fact{Key: comms.FactRole + key, Value: value}
		if after, err := time.ParseDuration(value); err == nil && strings.HasPrefix(key, comms.FactUntil) {
			fact.Value = strconv.FormatInt(s.now.Add(after).UnixMilli(), 10)
		}
		if comms.CheckFact(comms.Fact{Key: key, Value: fact.Value}) == nil {
			fact.Key = key
		}
		change.Decide = func(rec *roomlog.Record) (bool, error) { return s.room.DecideFact(who, fact, true, s.now, rec) }
	}
	s.changes++
	s.room.Propose(&s.effects, who, roomlog.KindSet, fmt.Sprint("change", s.changes), change)
}

// submit mirrors actor.submit in package shard.
func (s *scenario) submit(who *Person, rec roomlog.Record, repeat Attempt, full bool) {
	if full && !repeat.Again {
		if s.room.InOrder(&s.effects, who, rec.ID) {
			s.room.Reject(&s.effects, who, rec.ID, repeat.Again, roomlog.ErrRefused)
		}
		return
	}
	upTo := s.room.DedupCompleteAfter()
	if s.room.Submit(&s.effects, who, rec, repeat, s.now.UnixNano()) != Search {
		return
	}
	i := slices.IndexFunc(s.log, func(r roomlog.Record) bool { return r.User == rec.User && r.ID == rec.ID })
	switch {
	case full:
		s.room.Reject(&s.effects, who, rec.ID, repeat.Again, roomlog.ErrRefused)
	case i >= 0:
		s.room.HandleFound(&s.effects, who, &rec, &s.log[i])
	default:
		repeat.Seen = upTo
		s.submit(who, rec, repeat, false)
	}
}

// applyEffects mirrors partition.applyEffects in package shard.
func (s *scenario) applyEffects() {
	for _, e := range s.effects {
		name := byte('?')
		if e.To != nil && e.To.Handle != nil {
			name = e.To.Handle.(byte)
			s.unstored[name] += e.Bytes
		}
		switch e.Type {
		case Rejected:
			s.output = append(s.output, string(name)+rejectionMark(e.Err)+e.ID)
		case Duplicate:
			s.output = append(s.output, string(name)+"="+e.Record.ID)
		case Answered:
			if e.Change.Answer != nil {
				e.Change.Answer(e.Err)
			}
			if e.Err != nil {
				s.output = append(s.output, string(name)+rejectionMark(e.Err))
			}
		case Published:
			if words := e.Record.Words(); e.Record.Kind == roomlog.KindSet {
				s.output = append(s.output, "["+words+"]")
			} else {
				s.output = append(s.output, e.Record.ID)
			}
		case Replaced, Evicted:
			s.output = append(s.output, string(name)+" out")
			s.room.Leave(e.To, s.now.Add(time.Minute))
		}
	}
	s.effects = s.effects[:0]
}

// rejectionMark returns "-" for a retryable error and "!" for a permanent one.
func rejectionMark(err error) string {
	if errors.Is(err, roomlog.ErrRefused) || comms.Retryable(comms.AsError(err).Code) {
		return "-"
	}
	return "!"
}

// runScenarios plays each script in a new room, and compares its output with the expected one.
func runScenarios(t *testing.T, limits Limits, all map[string][2]string) {
	for name, c := range all {
		t.Run(name, func(t *testing.T) {
			if got := newScenario(t, limits).play(c[0]); got != c[1] {
				t.Errorf("%s:\ngot  %s\nwant %s", c[0], got, c[1])
			}
		})
	}
}
