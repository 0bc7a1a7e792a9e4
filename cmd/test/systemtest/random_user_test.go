package systemtest

import (
	"cmp"
	"crypto/ed25519"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

// The random user operates the web client in Chromium and remembers what it meant to do. After each action it compares
// that with the screen, and at the end with storage. To teach it something new, add an entry to userActions.
//
// A seed fixes the order of the actions and their choices, but not the timing, so a failure may need several runs.

// These variables are read before TestMain unsets them.
var (
	userSeeds  = os.Getenv("PX_USER_SEEDS")  // seeds to run instead of the default ones, separated by spaces
	userBinary = os.Getenv("PX_USER_BINARY") // px to test instead of the one that is built from this source
	userSkip   = os.Getenv("PX_USER_SKIP")   // regular expression for actions to omit, to look past a known fault
)

func TestLongWebRandomUser(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	runRandomUsers(t, "1", 2)
}

func TestSoakWebRandomUser(t *testing.T) {
	testlevel.Soak(t)
	runRandomUsers(t, "2 3 4 5 6 7", 5)
}

// runRandomUsers runs one user for each seed. In each round, every action gets as many turns as its weight.
func runRandomUsers(t *testing.T, seeds string, rounds int) {
	for _, field := range strings.Fields(cmp.Or(userSeeds, seeds)) {
		seed, err := strconv.ParseUint(field, 10, 64)
		if err != nil {
			t.Fatalf("PX_USER_SEEDS: %v", err)
		}
		patience := 30 * time.Second
		if t.Failed() {
			patience = 10 * time.Second // A busy machine cannot change the result any more.
		}
		t.Run("seed="+field, func(t *testing.T) {
			u := newRandomUser(t, patience)
			defer u.checkStorage() // also after a failure on the screen, to show its consequences
			u.play(seed, rounds)
			u.finish()
		})
	}
}

// The accounts in the random user's cluster.
const (
	randomUserName   = "ada"
	offlineColleague = "carol"
)

// randomUser is a user with a browser, a network link and a cluster of its own.
type randomUser struct {
	t        *testing.T
	page     *tab
	link     *faultyNetwork
	gateway  *process
	router   string
	patience time.Duration // how long the page may take to show something
	random   *rand.Rand

	colleagues map[string]*client.Session // those who are online
	outsider   outsider
	offlineKey ed25519.PrivateKey
	public     []string // names of the public rooms that are meant to exist

	rooms       []*userRoom
	room        *userRoom // the room that the user last chose
	phone       bool
	lastTap     tap
	wasCut      bool // the link was cut, and the page may not have reconnected yet
	needsServer bool // only the server can complete the user's last choice of a room
	counter     int  // makes texts and names unique
	history     []string
}

// userRoom is what the user knows about a room.
type userRoom struct {
	heading string // displayed in place of title, if the room was given one

	name, title string
	colleague   string // a user who can read the room
	listed      bool   // the room list has it

	draft   string
	files   []string // names of the attachments
	replyTo uint64
	editing *userMessage
	edited  string // the text of the unfinished edit

	threadDrafts map[uint64]string // by root

	sent      []*userMessage
	reactedTo []uint64
	mentions  []string // the texts that mention the user, since the room was last marked as read
}

func (r *userRoom) shown() string { return cmp.Or(r.heading, r.title) }

func (r *userRoom) isDirect() bool { return r.title == r.colleague }

// input returns the text that belongs in the input while the room is displayed.
func (r *userRoom) input() *string {
	if r.editing != nil {
		return &r.edited
	}
	return &r.draft
}

func newRandomUser(t *testing.T, patience time.Duration) *randomUser {
	chromium, dir := startChromium(t), t.TempDir()
	u := &randomUser{t: t, link: newFaultyNetwork(t), patience: patience, offlineKey: newKey(t)}
	serve := func(args ...string) *process {
		p, err := launch(t, exec.Command(cmp.Or(userBinary, pxBinary()), append(args, "--data", dir, "--log-level", "warn")...))
		u.must(err)
		return p
	}
	serve("shard", "--name", "s1", "--gossip", "127.0.0.1:0")
	u.router = serve("router", "--listen", "127.0.0.1:0", "--http", "off", "--gossip", "127.0.0.1:0").addr("client")
	u.gateway = serve("web", "--router", u.router, "--listen", "127.0.0.1:0")
	u.colleagues = registerUsers(t, u.router, "bob", "dave-2")
	for _, s := range u.colleagues {
		drainEvents(s)
	}
	u.must(u.connectOfflineColleague().Close())
	u.public = u.publicRooms()
	u.link.switchTo(u.gateway)
	u.page = chromium.signUp(u.link.url, randomUserName)
	u.watchScreen()

	bob, plans := u.colleagues["bob"], comms.NewPrivateRoom("plans")
	u.must(bob.Create(t.Context(), plans, ""))
	u.inviteOutsider(chromium, dir, plans)
	u.rooms = []*userRoom{
		{name: "general", title: "general", colleague: "bob", listed: true},
		{name: "random", title: "random", colleague: "dave-2"},
		{name: "music", title: "music", colleague: "bob"},
		{name: plans, title: "plans", colleague: "bob", listed: true},
		{name: comms.Conversation(randomUserName, "bob"), title: "bob", colleague: "bob", listed: true},
		{name: comms.Conversation(randomUserName, "dave-2"), title: "dave-2", colleague: "dave-2", listed: true},
		{name: comms.Conversation(randomUserName, offlineColleague), title: offlineColleague, colleague: offlineColleague},
	}
	u.room = u.rooms[0]
	for _, r := range u.rooms {
		if s := u.colleagues[r.colleague]; s != nil {
			postAll(t, s, r.name, "welcome to "+r.title+r.marker())
			if comms.IsPrivate(r.name) {
				u.must(s.Invite(t.Context(), randomUserName, r.name))
				u.page.see("#rooms a", r.title)
			}
		}
	}
	return u
}

func (u *randomUser) connectOfflineColleague() *client.Session {
	s, err := client.Connect(testContext(u.t), client.Options{
		Routers: []string{u.router}, User: offlineColleague, Key: u.offlineKey, Claim: true, EventBuffer: -1,
	})
	u.must(err)
	return s
}

// play performs the actions in random order while colleagues post.
func (u *randomUser) play(seed uint64, rounds int) {
	defer u.startChatter(seed)()
	var turns []userAction
	for _, action := range userActions() {
		if userSkip == "" || !regexp.MustCompile(userSkip).MatchString(action.name) {
			turns = append(turns, slices.Repeat([]userAction{action}, action.weight)...)
		}
	}
	order, done := rand.New(rand.NewPCG(seed, 0)), map[string]int{}
	for range rounds {
		order.Shuffle(len(turns), func(i, j int) { turns[i], turns[j] = turns[j], turns[i] })
		for _, action := range turns {
			// With a generator for each action, a choice that depends on timing does not change the later ones.
			u.random = rand.New(rand.NewPCG(seed, order.Uint64()))
			if action.possible != nil && !action.possible(u) {
				continue
			}
			u.note("%s (in %s)", action.name, u.room.name)
			action.do(u)
			u.checkScreen()
			done[action.name]++
		}
	}
	u.t.Logf("actions: %v", done)
}

// startChatter has colleagues post in the background until stop is called.
func (u *randomUser) startChatter(seed uint64) (stop func()) {
	rooms := slices.DeleteFunc(slices.Clone(u.rooms), func(r *userRoom) bool { return r.colleague == offlineColleague })
	random, stopped := rand.New(rand.NewPCG(seed, 1)), make(chan struct{})
	var chatter sync.WaitGroup
	chatter.Go(func() {
		for n := 0; ; n++ {
			select {
			case <-stopped:
				return
			case <-time.After(time.Duration(random.IntN(1500)) * time.Millisecond):
			}
			r := rooms[random.IntN(len(rooms))]
			if _, err := u.colleagues[r.colleague].Post(r.name, fmt.Sprint("news ", n, r.marker())); err != nil {
				u.t.Errorf("%s cannot post in %s: %v", r.colleague, r.name, err)
			}
		}
	})
	return func() {
		close(stopped)
		chatter.Wait()
	}
}

// finish visits every room once more, and waits until nothing is left to be sent.
func (u *randomUser) finish() {
	u.link.setDelay(0)
	u.checkBadges()
	for _, r := range u.rooms {
		if r.listed {
			u.note("return to %s", r.name)
			u.clickRoom(r)
			u.checkScreen()
			u.expect("no unsent message", "!$('#outbox > *')")
		}
	}
	u.awaitStored()
	u.actAsOutsider()
}

// awaitConnection restores the link after a cut, and waits until the page receives news again. Actions that the page
// may refuse while it is offline call it first.
func (u *randomUser) awaitConnection() {
	if !u.wasCut {
		return
	}
	u.wasCut = false
	u.link.switchTo(u.gateway)
	u.awaitNews()
}

// awaitNews has a colleague post in the current room, and waits until the page shows that message.
func (u *randomUser) awaitNews() {
	poster := u.colleagues[u.room.colleague]
	if poster == nil {
		poster = u.connectOfflineColleague()
		defer poster.Close()
	}
	text := u.unique("are you there ")
	postAll(u.t, poster, u.room.name, text)
	u.expect("the message "+text, fmt.Sprintf("$('#rows').textContent.includes(%q) && !$('#status').textContent", text))
}

// unique returns prefix with a number that no other call returns.
func (u *randomUser) unique(prefix string) string {
	u.counter++
	return fmt.Sprintf("%s%04d", prefix, u.counter)
}

func (u *randomUser) oneIn(n int) bool { return u.random.IntN(n) == 0 }

func pickOne[T any](u *randomUser, list ...T) T { return list[u.random.IntN(len(list))] }

// note adds a line to the history that is printed after a failure.
func (u *randomUser) note(format string, args ...any) {
	u.history = append(u.history, time.Now().Format("04:05.000 ")+fmt.Sprintf(format, args...))
}

func (u *randomUser) must(err error) {
	u.t.Helper()
	if err != nil {
		u.t.Fatal(err)
	}
}
