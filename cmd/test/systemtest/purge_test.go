package systemtest

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

// raiders are users from five addresses who spam rooms.
type raiders struct {
	t        *testing.T
	router   string
	rooms    []string
	victim   string // receives invitations and direct messages
	sessions []*client.Session
	blocked  sync.WaitGroup // done when all are blocked
}

// spamMarker is part of every text that raiders write.
const spamMarker = "cheap pills"

// connect connects one raider and sends its spam. Unless own is set, the raider is a guest.
func (r *raiders) connect(i int, user string, own bool) *client.Session {
	from := &net.TCPAddr{IP: net.IPv4(127, 0, 0, byte(2+i%5))}
	opts := client.Options{Routers: []string{r.router}, User: user, Dial: func(ctx context.Context, addr string) (net.Conn, error) {
		return (&net.Dialer{LocalAddr: from}).DialContext(ctx, "tcp", addr)
	}}
	if own {
		opts.Key, opts.Claim = newKey(r.t), true
	}
	s, err := client.Connect(testContext(r.t), opts)
	if own && err != nil { // Registration is closed.
		opts.Key, opts.Claim = nil, false
		s, err = client.Connect(testContext(r.t), opts)
	}
	if err != nil {
		r.t.Error(err)
		return nil
	}
	r.blocked.Add(1)
	go func() {
		defer drainEvents(s)
		defer r.blocked.Done()
		for e := range s.Events() {
			var refused *client.RefusedError
			if link, ok := e.(client.RouterLink); ok && errors.As(link.Err, &refused) && refused.Code == comms.CodeNameBlocked {
				return
			}
		}
	}()
	ctx := r.t.Context()
	for n := range 2 {
		room := r.rooms[(i+n)%len(r.rooms)]
		s.Join(ctx, room, nil) //nolint:errcheck // the messages show the result
		for range 3 {
			s.Post(room, spamMarker) //nolint:errcheck // only stored messages matter
		}
		s.PostTopic(room, spamMarker+" here") //nolint:errcheck // as above
	}
	if own {
		alone := comms.Conversation(user, r.victim)
		s.Join(ctx, alone, nil)                                                                               //nolint:errcheck // as above
		s.Post(alone, spamMarker)                                                                             //nolint:errcheck // as above
		s.SetFact(ctx, comms.PersonalRoom(r.victim), comms.Fact{Key: comms.FactInvited + alone, Value: user}) //nolint:errcheck // as above
		s.Create(ctx, "pills-of-"+user, spamMarker)                                                           //nolint:errcheck // as above
	}
	return s
}

// connectAll connects the given numbers of registering raiders and guests.
func (r *raiders) connectAll(names, guests int) {
	var wg sync.WaitGroup
	r.sessions = make([]*client.Session, names+guests)
	next := make(chan int)
	for range 8 {
		wg.Go(func() {
			for i := range next {
				own := i < names
				r.sessions[i] = r.connect(i, fmt.Sprintf("%s-%d", map[bool]string{true: "eve", false: "gus"}[own], i), own)
			}
		})
	}
	for i := range r.sessions {
		next <- i
	}
	close(next)
	wg.Wait()
}

// TestInviteOnlyRegistrationStopsRaid checks that users without an invitation can only read.
func TestInviteOnlyRegistrationStopsRaid(t *testing.T) {
	testInviteOnlyRegistrationStopsRaid(t, 6, 3)
}

func TestSoakInviteOnlyRegistrationStopsRaid(t *testing.T) {
	testlevel.Soak(t)
	testInviteOnlyRegistrationStopsRaid(t, 200, 50)
}

func testInviteOnlyRegistrationStopsRaid(t *testing.T, names, guests int) {
	t.Parallel()
	dir := t.TempDir()
	startShard(t, dir, "s1", "--limit-exempt", "none")
	router := startRouter(t, dir).addr("client")
	ada := connectWithKey(t, "ada", newKey(t), router)
	drainEvents(ada)
	if out, errs, code := px("registration", "--router", router, "--data", dir, "invited"); code != 0 {
		t.Fatal(out, errs)
	}
	await(t, "the door", func() bool {
		_, _, code := px("send", "--router", router, "--user", "guest", "--room", "go", "hi")
		return code == exitFailed
	})
	r := &raiders{t: t, router: router, rooms: []string{"general", "go"}, victim: "ada"}
	r.connectAll(names, guests)
	for _, s := range r.sessions {
		if page, err := s.History(t.Context(), comms.History{Room: "general", From: 1, Limit: 1}); err != nil {
			t.Errorf("a raider cannot read: %+v, %v", page, err)
		}
	}
	if out, errs, code := px("export", "--data", dir, "--files", "off", "-"); code != 0 || strings.Contains(out, spamMarker) || strings.Contains(out, "eve-") {
		t.Errorf("they have done something: %d, %s\n%s", code, errs, out)
	}
}

// latencyProbe records the send latency of ordinary users in two phases: before and during px purge.
type latencyProbe struct {
	mu    sync.Mutex
	phase int
	took  [2][]time.Duration
}

// run sends ten messages per second until ctx is cancelled.
func (k *latencyProbe) run(ctx context.Context, s *client.Session, room string) {
	for ctx.Err() == nil {
		began := time.Now()
		if _, err := s.Send(ctx, room, "tick"); err == nil {
			k.mu.Lock()
			k.took[k.phase] = append(k.took[k.phase], time.Since(began))
			k.mu.Unlock()
		}
		time.Sleep(100 * time.Millisecond)
	}
}

// next starts the second phase, and returns the p99 of the current one.
func (k *latencyProbe) next() time.Duration {
	k.mu.Lock()
	defer k.mu.Unlock()
	took := slices.Sorted(slices.Values(k.took[k.phase]))
	k.phase = 1
	if len(took) == 0 {
		return 0
	}
	return took[len(took)*99/100]
}

// TestPurgeUndoesRaid has new accounts and guests flood rooms, change topics, and send invitations and direct
// messages.
func TestPurgeUndoesRaid(t *testing.T) {
	testPurgeUndoesRaid(t, 3, 4, 15, 5)
}

func TestSoakPurgeUndoesRaid(t *testing.T) {
	testlevel.Soak(t)
	testPurgeUndoesRaid(t, 24, 30, 200, 50)
}

func testPurgeUndoesRaid(t *testing.T, rooms, people, names, guests int) {
	t.Parallel()
	dir := t.TempDir()
	startShard(t, dir, "s1", "--limit-exempt", "none")
	router := start(t, "router", "--data", dir, "--listen", "127.0.0.1:0", "--http", "", "--gossip", "127.0.0.1:0", "--limit-exempt", "none").addr("client")
	r := &raiders{t: t, router: router, victim: "ada"}
	ada := connectWithKey(t, "ada", newKey(t), router)
	drainEvents(ada)
	for i := range rooms {
		r.rooms = append(r.rooms, fmt.Sprint("room-", i))
		if err := ada.Create(t.Context(), r.rooms[i], ""); err != nil {
			t.Fatal(err)
		}
		if err := ada.Join(t.Context(), r.rooms[i], nil); err != nil {
			t.Fatal(err)
		}
		ada.PostTopic(r.rooms[i], fmt.Sprint("about things ", i)) //nolint:errcheck // checked below
	}
	var others latencyProbe
	talkOn, stopTalk := context.WithCancel(t.Context())
	defer stopTalk()
	for i := range people {
		s := connectTo(t, fmt.Sprint("friend-", i), router)
		drainEvents(s)
		if err := s.Join(t.Context(), r.rooms[i%rooms], nil); err != nil {
			t.Fatal(err)
		}
		if _, err := s.Send(t.Context(), r.rooms[i%rooms], "good morning"); err != nil {
			t.Fatal(err)
		}
		go others.run(talkOn, s, r.rooms[i%rooms])
	}
	r.connectAll(names, guests)
	export := func() string {
		out, errs, code := px("export", "--data", dir, "--files", "off", "-")
		if code != 0 {
			t.Fatalf("px export: %d, %s", code, errs)
		}
		return out
	}
	await(t, "spam", func() bool { return strings.Count(export(), spamMarker) > names+guests })
	before, began := others.next(), time.Now()
	allOut := make(chan time.Duration, 1)
	go func() {
		r.blocked.Wait()
		allOut <- time.Since(began)
	}()
	args := []string{"purge", "--router", router, "--data", dir, "--reason", "raid", "--last", "10m"}
	for i := range 5 {
		args = append(args, "--address", fmt.Sprint("127.0.0.", 2+i))
	}
	out, errs, code := px(args...)
	if code != 0 || !strings.Contains(out, fmt.Sprint("purged ", names+guests, " users")) {
		t.Errorf("px purge: %d, %q, %q", code, out, errs)
	}
	t.Logf("it took %s, and others' words %s at p99, before %s: %s", time.Since(began).Round(time.Millisecond), others.next(), before, errs)
	stopTalk()
	if _, errs, _ := px(append(args, "Eve-0")...); !strings.Contains(errs, "blocks 1 user (eve-0)") {
		t.Errorf("px purge does not take capitals: %q", errs)
	}
	if left := strings.Count(export(), spamMarker); left > 0 {
		t.Errorf("%d texts of theirs are left", left)
	}
	for i, s := range r.sessions {
		await(t, fmt.Sprint("end of raider ", i), func() bool { return s == nil || s.Join(t.Context(), r.rooms[0], nil) != nil })
	}
	t.Logf("all were out after %s", <-allOut)
	if known, _, _ := px("user", "--data", dir, "list"); strings.Count(known, "  blocked until 20") != guests || strings.Count(known, "1 device, blocked\n") != names {
		t.Errorf("px user list does not tell who is blocked for how long:\n%s", known)
	}
	listed, _, _ := px("rooms", "--router", router)
	for i := range rooms {
		if !strings.Contains(listed, fmt.Sprint("about things ", i)) {
			t.Errorf("the description of room %d is not back:\n%s", i, listed)
		}
	}
	if strings.Contains(listed, "pills") {
		t.Errorf("their rooms are listed:\n%s", listed)
	}
	facts, err := ada.Facts(t.Context(), comms.PersonalRoom("ada"))
	if err != nil {
		t.Fatal(err)
	}
	for _, fact := range facts {
		if strings.HasPrefix(fact.Key, comms.FactInvited) {
			t.Errorf("%+v is left", fact)
		}
	}
	if said := strings.Count(export(), "good morning"); said != people {
		t.Errorf("%d of %d messages of others are left", said, people)
	}
}
