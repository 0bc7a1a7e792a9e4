package sim

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/comms/attention"
	"positivity-exchange/membership"
	"positivity-exchange/shard/push"
	"positivity-exchange/shard/roomlog"
)

const (
	pushDelay = 3 * time.Second
	// pushSlack is how long after a message was read or deleted its notification may still be on the way.
	pushSlack = time.Second
	// forgotten is how much reading a crash may forget.
	forgotten = 10 * time.Minute

	pushRounds          = 3
	actionsPerPushPhase = 16
	keyword             = "outage"
)

// TestAttentionWithPush lets the users of TestAttention be absent in turn, while shards restart, crash and move, and the push
// service fails. Each unread message for the absent user must be notified, and no user may be notified of another message.
// It takes its seeds like TestAttention, and logs the number of duplicates.
func TestAttentionWithPush(t *testing.T) {
	skipIfShortOrRace(t)
	var total pushCounts
	from := envUint(t, "PX_SIM_FROM", 1)
	for i := range envUint(t, "PX_SIM_SEEDS", 2) {
		t.Run(fmt.Sprint(from+i), func(t *testing.T) {
			service := newFlakyService(t)
			synctest.Test(t, func(t *testing.T) {
				m := newPushModel(t, from+i, service, &total)
				for range pushRounds {
					m.playRound()
				}
				m.checkNotified()
			})
		})
	}
	t.Logf("%+v", total)
}

// pushCounts sums up the runs.
type pushCounts struct {
	Rejected, Accepted int // requests to the push service
	Messages           int // lines of the accepted notifications
	Required           int // messages that had to be notified
	OnlyAsMore         int // of those, the ones that a notification covered only with "and more"
	Duplicates         int
	ReadBeforeCrash    int // messages that were notified although they were read
}

// flakyService is a push server with one topic for each user. It runs outside the bubble.
type flakyService struct {
	*httptest.Server
	mu       sync.Mutex
	status   int // with which it rejects requests; 0 while it works
	rejected int
	accepted []notification // until the model takes them
}

type notification struct {
	user, body string
	at         time.Time
}

func newFlakyService(t *testing.T) *flakyService {
	s := &flakyService{}
	s.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.status != 0 {
			s.rejected++
			w.Header().Set("Retry-After", "5")
			w.WriteHeader(s.status)
		} else if err == nil {
			s.accepted = append(s.accepted, notification{user: r.URL.Path[1:], body: string(body)})
		}
	}))
	t.Cleanup(s.Close)
	return s
}

func (s *flakyService) setStatus(status int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.status = status
}

// addressee is a message and one user.
type addressee struct {
	user string
	post *post
}

// claim is what the model knows about notifying a user of a message.
type claim struct {
	isRequired   bool      // it is unread and for the user
	isAllowed    bool      // like isRequired, or it is in badges.optional
	isAddressed  bool      // like isAllowed, if the user had read nothing
	requiredFrom time.Time // the start of the action that made it required
	allowedTo    time.Time // the end of the last action during which it may have been allowed
	addressedTo  time.Time // likewise
}

// pushModel adds notifications to a team. Like the model of the badges, it does not use the rules of px.
type pushModel struct {
	*team
	service  *flakyService
	counts   *pushCounts
	levels   map[string]map[string]string // by user and room
	claims   map[addressee]*claim
	received []notification
	silenced map[string]comms.Spans // by user: the numbers of the texts that were written during Do not disturb
}

func newPushModel(t *testing.T, seed uint64, service *flakyService, counts *pushCounts) *pushModel {
	m := &pushModel{
		service: service, counts: counts, claims: map[addressee]*claim{}, silenced: map[string]comms.Spans{},
		levels: map[string]map[string]string{"eve": {"tea": "always"}, "ada": {"general": "always"}, "bob": {"tea": "none"}},
	}
	m.team = newTeam(t, seed, func(c *cluster) {
		hosts, _ := push.ParseHosts([]string{service.Listener.Addr().String()})
		c.push, c.pushDelay = push.NewPoster(hosts), pushDelay
		createTeamRoom(t, c.sharedLog, "tea")
	})
	m.cluster.isPrivate.Store(true)
	m.isGentle, m.onStep = seed%2 == 0, m.receive
	for i, user := range m.users {
		for room, level := range m.levels[user] {
			m.set(user, comms.FactNotify+room, level)
		}
		m.set(user, attention.FactKeywords, `["`+keyword+`"]`)
		m.device(user).run("/push %s/%s text", service.URL, user)
		m.await("the test notification", func() bool { return len(m.received) > i })
	}
	m.received = nil
	m.pass(quietTime)
	return m
}

// createTeamRoom stores a room that is a team, before any shard runs.
func createTeamRoom(t *testing.T, log roomlog.Log, name string) {
	ctx, id := t.Context(), membership.Partition(name)
	owner, err := log.Acquire(ctx, id, roomlog.Owner{}, roomlog.Owner{Name: "setup", Boot: "gone"})
	err = errors.Join(err, log.Append(ctx, id, owner.Epoch, []roomlog.Record{
		{Room: name, Kind: roomlog.KindCreated},
		{Room: name, Kind: roomlog.KindSet, Content: roomlog.SetContent("made it a team", comms.Fact{Key: comms.FactTeam, Value: "yes"})},
	}), log.Release(ctx, id, owner.Epoch, roomlog.Release{}))
	if err != nil {
		t.Fatal(err)
	}
}

func (m *pushModel) set(user, key, value string) {
	d := m.device(user)
	m.awaitStorage(d)
	if err := d.Session().SetFact(m.t.Context(), comms.PersonalRoom(user), comms.Fact{Key: key, Value: value}); err != nil {
		m.t.Fatal(err)
	}
}

// receive takes the service's new notifications.
func (m *pushModel) receive() {
	m.service.mu.Lock()
	defer m.service.mu.Unlock()
	for _, n := range m.service.accepted {
		n.at = time.Now()
		m.t.Logf("%s is notified at %s: %.600q", n.user, n.at.Format("04:05.0"), n.body)
		m.received = append(m.received, n)
	}
	m.counts.Accepted += len(m.service.accepted)
	m.counts.Rejected += m.service.rejected
	m.service.accepted, m.service.rejected = nil, 0
}

// playRound lets all users act, and then all but one, who must be notified.
func (m *pushModel) playRound() {
	m.playPhase()
	user, isSilenced := pick(m.team, m.users), m.oneIn(5)
	if isSilenced {
		m.set(user, comms.FactPause, fmt.Sprint(time.Now().Add(time.Hour).UnixMilli()))
	}
	for _, d := range m.running(user) {
		m.toggle(d)
	}
	m.pass(pushSlack)
	m.observe(time.Now())
	m.t.Logf("%s is absent; do not disturb: %v", user, isSilenced)
	since, firstText := time.Now(), m.written+1
	m.absent = user
	m.playPhase()
	m.service.setStatus(0)
	m.awaitCluster()
	if isSilenced {
		m.silenced[user] = m.silenced[user].Add(uint64(firstText), uint64(m.written))
		m.pass(patience * 3 / 4)
		m.set(user, comms.FactPause, "")
	} else {
		m.awaitRequired(user, since)
	}
	m.absent = ""
}

func (m *pushModel) playPhase() {
	for range actionsPerPushPhase {
		began := time.Now()
		m.t.Log("at", began.Format("04:05.0"))
		switch n := m.rng.IntN(100); {
		case n < 4:
			m.restartAll()
		case n < 12:
			status := pick(m.team, []int{0, 0, 0, 0, 404, 429, 500, 503})
			m.t.Logf("the push service responds with %d", status)
			m.service.setStatus(status)
		case n < 20:
			m.pass(pushDelay * 2)
		case n < 35:
			m.postAlert()
		default:
			m.act()
		}
		m.observe(began)
	}
}

// restartAll stops or kills all shards, and starts new ones.
func (m *pushModel) restartAll() {
	m.pass(pushSlack) // A shard cannot remember what it has not been told.
	m.awaitCluster()
	isCrash := !m.isGentle && m.oneIn(2)
	m.t.Logf("all shards restart; crash: %v", isCrash)
	for _, p := range m.cluster.living(membership.RoleShard) {
		if isCrash {
			p.kill()
			m.crashedAt = append(m.crashedAt, time.Now())
		} else {
			p.cancel()
		}
	}
	m.await("the shutdown", m.cluster.shutdownsComplete)
	m.pass(quietTime)
	m.cluster.restartMissing()
	m.awaitCluster()
}

// postAlert posts a message with the keyword, or for the team.
func (m *pushModel) postAlert() {
	r := pick(m.team, m.rooms)
	if len(m.present(r.users())) == 0 {
		return
	}
	d := m.device(pick(m.team, m.present(r.users())))
	p, word := &post{author: d.user, hasKeyword: true}, keyword
	if m.oneIn(2) {
		p, word = &post{author: d.user, hasTeam: true}, "@tea"
	}
	text := m.number(p) + " " + word
	m.open(d, r)
	m.write(d, r, 1, func() {
		d.Post(client.Pending{Room: r.name, Content: text})
		d.draw()
	})
	p.seq, r.posts = r.head, append(r.posts, p)
	m.t.Logf("%s posts %s %d: %q", d, r.name, p.seq, text)
	d.lookAway()
}

// notifiable returns the messages of a room that must notify a user, and those that may.
func (m *pushModel) notifiable(r *modelRoom, user string) (required, optional []uint64) {
	level, member := m.levels[user][r.name], r.members[user]
	if level == "none" || member == nil {
		return nil, nil
	}
	b := r.badges(user)
	for _, p := range r.posts {
		_, isDisplayed := member.displayed[p.seq]
		isUnseen := !isDisplayed && p.seq > member.dismissed && !p.isDeleted && p.author != user
		isOrdinary := level == "always" && !p.inThread
		isForTeam := p.hasTeam && m.room("tea").members[user] != nil
		switch {
		case isUnseen && (p.hasKeyword || isForTeam || isOrdinary && p.seq > member.position):
			b.activity = append(b.activity, p.seq)
		case isUnseen && isOrdinary: // The user has jumped over it.
			b.optional = append(b.optional, p.seq)
		}
	}
	return b.activity, b.optional
}

// addressed is like notifiable, if the user had read nothing. It also has the mentions in a room that the user has left.
func (m *pushModel) addressed(r *modelRoom, user string) (seqs []uint64) {
	if r.members[user] == nil {
		for _, p := range r.posts {
			if _, isNamed := p.mentions[user]; isNamed && r.away[user] != nil {
				seqs = append(seqs, p.seq)
			}
		}
		return seqs
	}
	unread := *r
	unread.members = map[string]*member{user: {choices: r.members[user].choices}}
	required, optional := m.notifiable(&unread, user)
	return append(required, optional...)
}

// observe updates the claims after an action.
func (m *pushModel) observe(began time.Time) {
	for _, r := range m.rooms {
		for _, user := range m.users {
			required, optional := m.notifiable(r, user)
			addressed := m.addressed(r, user)
			if r.members[user] == nil {
				optional = addressed
			}
			for _, p := range r.posts {
				c := m.claims[addressee{user, p}]
				isNew := c == nil
				if isNew {
					c = &claim{}
					m.claims[addressee{user, p}] = c
				}
				was := *c
				c.isRequired = slices.Contains(required, p.seq)
				c.isAllowed = c.isRequired || slices.Contains(optional, p.seq)
				c.isAddressed = c.isAllowed || slices.Contains(addressed, p.seq)
				if c.isRequired && !was.isRequired {
					c.requiredFrom = began
				}
				if c.isAllowed || was.isAllowed || c.isAddressed && !was.isAddressed {
					c.allowedTo = time.Now()
				}
				if c.isAddressed || was.isAddressed {
					c.addressedTo = time.Now()
				}
			}
		}
	}
}

var textNumber = regexp.MustCompile(`(?m)^.*?text (\d+)`)

// numbers returns the number of the text in each line.
func (n notification) numbers() (numbers []int) {
	for _, match := range textNumber.FindAllStringSubmatch(n.body, -1) {
		number, _ := strconv.Atoi(match[1])
		numbers = append(numbers, number)
	}
	return numbers
}

// awaitRequired waits for the notifications of the messages that have become unread for a user since a time.
func (m *pushModel) awaitRequired(user string, since time.Time) {
	for _, r := range m.rooms {
		for _, p := range r.posts {
			c := m.claims[addressee{user, p}]
			if !c.isRequired || c.requiredFrom.Before(since) {
				continue
			}
			isLater := func(n notification) bool { return n.user == user && !n.at.Before(c.requiredFrom) }
			shows := func(n notification) bool {
				return isLater(n) && slices.ContainsFunc(n.numbers(), func(number int) bool { return m.postOf[number] == p })
			}
			covers := func(n notification) bool { return shows(n) || isLater(n) && strings.HasSuffix(n.body, "\nand more") }
			m.await(fmt.Sprintf("the notification of %s about %s %d", user, r.name, p.seq), func() bool {
				return slices.ContainsFunc(m.received, covers)
			})
			defer func() { // The notification that shows it may come after one with "and more".
				m.counts.Required++
				if !slices.ContainsFunc(m.received, shows) {
					m.counts.OnlyAsMore++
				}
			}()
		}
	}
}

// checkNotified checks each line of each notification.
func (m *pushModel) checkNotified() {
	m.pass(patience * 3 / 4)
	m.observe(time.Now())
	sent := map[string]bool{}
	for _, n := range m.received {
		for _, number := range n.numbers() {
			c, what := m.claims[addressee{n.user, m.postOf[number]}], fmt.Sprintf("%s is notified of text %d", n.user, number)
			m.counts.Messages++
			if sent[what] {
				m.counts.Duplicates++
				m.t.Log(what, "again")
			}
			sent[what] = true
			forgetsReading := func(crash time.Time) bool { return crash.Before(n.at) && crash.Sub(c.allowedTo).Abs() < forgotten }
			switch {
			case m.silenced[n.user].Overlaps(uint64(number), uint64(number)):
				m.t.Errorf("%s, which arrived during Do not disturb", what)
			case n.at.After(c.addressedTo.Add(pushSlack)):
				m.t.Errorf("%s at %s, which is not for the user", what, n.at.Format("04:05.0"))
			case !n.at.After(c.allowedTo.Add(pushSlack)):
			case slices.ContainsFunc(m.crashedAt, forgetsReading):
				m.counts.ReadBeforeCrash++
			default:
				m.t.Errorf("%s at %s, which was read by %s", what, n.at.Format("04:05.0"), c.allowedTo.Format("04:05.0"))
			}
		}
	}
}
