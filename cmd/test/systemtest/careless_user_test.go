package systemtest

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"positivity-exchange/resources/testkit/testlevel"
)

// The careless user mistypes rooms and names, and types on without waiting, over a link with delays and cuts. The same
// user operates the terminal client and the page. A ledger checks two promises against storage:
//
//   - Text that she writes after asking to go elsewhere is never posted in the room that she was leaving.
//   - A line changes only the message, room or user that the screen named before she pressed Enter or, without a
//     description, the one that follows from what was displayed.
//
// PX_USER_SEEDS selects the seeds, and PX_USER_BINARY the px that serves the page. A seed fixes her choices, but not the
// timing. To teach her another mistake, add it to carelessEpisodes.

func TestCarelessUserInTerminal(t *testing.T) {
	testlevel.System(t)
	runCarelessInTerminal(t, 1, 3)
}

func TestSoakCarelessUserInTerminal(t *testing.T) {
	testlevel.Soak(t)
	runCarelessInTerminal(t, 1, 100)
}

func TestLongWebCarelessUser(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	runCarelessInBrowser(t, 1, 1)
}

func TestSoakWebCarelessUser(t *testing.T) {
	testlevel.Soak(t)
	runCarelessInBrowser(t, 2, 13)
}

func runCarelessInTerminal(t *testing.T, first, last uint64) {
	for _, seed := range carelessSeeds(t, first, last) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			atTerminalDesk(t, func(d *desk) { playCarelessly(d, seed) })
		})
	}
}

// runCarelessInBrowser runs a few seeds at a time, because each mostly waits for its link.
func runCarelessInBrowser(t *testing.T, first, last uint64) {
	turns := make(chan struct{}, 3)
	for _, seed := range carelessSeeds(t, first, last) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			t.Parallel()
			turns <- struct{}{}
			t.Cleanup(func() { <-turns })
			playCarelessly(newBrowserDesk(t), seed)
		})
	}
}

func carelessSeeds(t *testing.T, first, last uint64) (seeds []uint64) {
	for _, field := range strings.Fields(userSeeds) {
		seed, err := strconv.ParseUint(field, 10, 64)
		if err != nil {
			t.Fatalf("PX_USER_SEEDS: %v", err)
		}
		seeds = append(seeds, seed)
	}
	for seed := first; seed <= last && userSeeds == ""; seed++ {
		seeds = append(seeds, seed)
	}
	return seeds
}

// linkFault is what happens to the link during an episode.
type linkFault struct {
	delay     time.Duration // in each direction
	isCut     bool          // the connections break while the user's last lines are in flight
	isOffline bool
	isStalled bool // no data arrives before she has typed her last line, however busy the machine is
}

// longStall is the shortest stall after which a request may have timed out.
const longStall = 2 * time.Second

// carelessUser plays episodes. In each, she types several lines without waiting, and only then reads the screen.
type carelessUser struct {
	*desk
	ledger
	random *rand.Rand

	fault   linkFault
	began   time.Time // when the fault began; zero if the link is healthy
	isHarsh bool      // the episode's fault may have made a correct request fail
	cleared string    // the rejected lines that she has cleared from the input in this episode
	where   place     // the place that she last asked for; failed if that cannot open
	visited []place   // the place where the episode began, and those that she has asked for since
}

// playCarelessly plays every episode once, in random order and with random faults.
func playCarelessly(d *desk, seed uint64) {
	u := &carelessUser{desk: d, random: rand.New(rand.NewPCG(seed, 0)), where: "#general"}
	u.visited = []place{u.where}
	episodes := carelessEpisodes()
	faults := []linkFault{
		{delay: 3 * time.Second}, {delay: 600 * time.Millisecond}, {delay: 100 * time.Millisecond, isCut: true},
		{isOffline: true},
	}
	for len(faults) < len(episodes) {
		delay := time.Duration(u.random.IntN(4)) * 40 * time.Millisecond
		faults = append(faults, anyOf(u, linkFault{delay: delay}, linkFault{isStalled: true}))
	}
	faultOrder := u.random.Perm(len(faults))
	for _, i := range u.random.Perm(len(episodes)) {
		// With a generator for each episode, a choice that depends on timing does not change the later ones.
		u.random = rand.New(rand.NewPCG(seed, uint64(i+1)))
		u.fault = faults[faultOrder[i]]
		u.note("%s, in %s, with %+v", episodes[i].name, u.where, u.fault)
		episodes[i].play(u)
		u.catchUp()
	}
	// A text that was wrongly kept back could still be sent when its room opens.
	u.joinByCommand("general")
	u.say()
	u.catchUp()
	d.t.Logf("%d of %d texts were stored", len(u.stored()), len(u.texts))
}

func anyOf[T any](u *carelessUser, list ...T) T { return list[u.random.IntN(len(list))] }

func (u *carelessUser) oneIn(n int) bool { return u.random.IntN(n) == 0 }

// hurry starts the episode's fault.
func (u *carelessUser) hurry() {
	u.note("  the fault begins")
	u.began = time.Now()
	u.link.setDelay(u.fault.delay)
	if u.fault.isOffline {
		u.link.unplug()
	}
	if u.fault.isStalled {
		u.link.hold()
	}
}

// pause ends the episode's fault.
func (u *carelessUser) pause() {
	if u.began.IsZero() {
		return
	}
	f := u.fault
	if f.isCut {
		time.Sleep(time.Duration(u.random.IntN(300)) * time.Millisecond)
		u.link.cut()
	}
	u.link.repair()
	u.isHarsh = f.isCut || f.isOffline || f.delay >= time.Second || (f.isStalled && time.Since(u.began) >= longStall)
	u.began = time.Time{}
}

// asksFor records that the following text is meant for a place.
func (u *carelessUser) asksFor(where place) {
	u.where = where
	u.visits++
	u.visited = append(u.visited, where)
}

// newText returns a text for the place that she last asked for.
func (u *carelessUser) newText() *writtenText {
	if u.where == failed {
		return u.add(nowhere)
	}
	w := u.add(u.where)
	w.needsServer = len(u.visited) > 1
	return w
}

// typeLine types a line. If the client has returned a rejected line to the input, she notices, and starts again.
func (u *carelessUser) typeLine(line string) {
	u.types(line)
	s := u.look()
	if returned := strings.Replace(s.Input, strings.TrimSpace(line), "", 1); returned != s.Input && !s.InFinder {
		if strings.TrimSpace(returned) == "" {
			return
		}
		u.cleared += returned
		u.presses(keyClear)
		u.types(line)
	}
}

// enter types a line and presses Enter.
func (u *carelessUser) enter(format string, args ...any) {
	u.typeLine(fmt.Sprintf(format, args...))
	u.presses(keyEnter)
}

func (u *carelessUser) say() *writtenText {
	w := u.newText()
	u.enter("%s", w.text)
	return w
}

// typeOn enters one or two messages, while a colleague may post.
func (u *carelessUser) typeOn() (texts []*writtenText) {
	for range 1 + u.random.IntN(2) {
		if u.oneIn(3) {
			u.post(anyOf(u, "bob", "ps42"), anyOf[place](u, "#general", "#tea", "@bob,ps42"), "news")
		}
		texts = append(texts, u.say())
		if s := u.look(); s.Question != "" { // The line may have stayed in the input.
			break
		}
	}
	return texts
}

// check compares storage with the ledger.
func (u *carelessUser) check() {
	u.t.Helper()
	if violation := u.violation(u.stored()); violation != "" {
		u.fail("%s", violation)
	}
}

// catchUp ends the fault, and waits until every text is stored or listed as not sent. She then leaves a failed
// destination, and discards what was not sent.
func (u *carelessUser) catchUp() {
	u.t.Helper()
	u.pause()
	last := u.texts[len(u.texts)-1]
	s := u.awaitNoComplaint(func(s sight) string {
		u.check()
		if s.Question != "" {
			u.fail("a line with one reading has caused a question")
		}
		if u.where == undecided && last.seq != 0 {
			u.asksFor(last.where)
		}
		hasFailed := s.Destination == failed && u.isHarsh && len(u.visited) > 1
		isThere := s.Destination == u.where || hasFailed
		if !isThere || s.InThread || s.Offline {
			return fmt.Sprintf("the destination is %s (thread: %v), want %s", s.Destination, s.InThread, u.where)
		}
		s.Unsent += u.cleared
		return u.missing(s, u.isHarsh)
	})
	u.withdrawUnsent()
	if s.Destination == failed {
		u.leaveFailure()
	}
	u.tidy()
	u.visited, u.isHarsh, u.cleared = []place{u.where}, false, ""
}

// leaveFailure returns with Esc to a room that she was in or on the way to, or chooses a room.
func (u *carelessUser) leaveFailure() {
	u.t.Helper()
	if u.visited[0] == nowhere || u.oneIn(2) {
		u.find("#general")
		u.asksFor("#general")
		u.awaitDestination(u.where)
		return
	}
	u.presses(keyEscape)
	s := u.awaitSight("a room after Esc", func(s sight) bool { return s.Destination != failed && s.Destination != opening })
	if !slices.Contains(u.visited, s.Destination) {
		u.fail("Esc has led to %s, want one of %v", s.Destination, u.visited)
	}
	u.where = s.Destination
}

// awaitQuestion ends the fault, and waits for the question about the line that contains text. It returns false if the
// line has failed instead, which only a harsh fault permits.
func (u *carelessUser) awaitQuestion(text string) bool {
	u.t.Helper()
	u.pause()
	s := u.awaitSight("a question about "+text, func(s sight) bool {
		u.check()
		isUnsent := strings.Contains(s.Unsent+s.Input+u.cleared, text) || s.UnlistedUnsent > 0
		return s.Question != "" || (u.isHarsh && isUnsent)
	})
	u.note("  sees %s %q", cmp.Or(s.Question, "no question"), s.Options)
	return s.Question != ""
}

// cancel presses Esc on a question.
func (u *carelessUser) cancel() {
	u.t.Helper()
	u.closeQuestion(func() { u.presses(keyEscape) })
}

func (u *carelessUser) choose(option string) {
	u.t.Helper()
	u.closeQuestion(func() { u.desk.choose(option) })
}

// closeQuestion calls answer, and then enters again the line that the question has kept in the input.
func (u *carelessUser) closeQuestion(answer func()) {
	u.t.Helper()
	kept := u.look().Input
	answer()
	u.awaitSight("the end of the question", func(s sight) bool { return s.Question == "" })
	if kept != "" {
		u.presses(keyClear)
		u.enter("%s", kept)
	}
}
