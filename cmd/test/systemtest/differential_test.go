package systemtest

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"positivity-exchange/comms"
)

// The same keys must have the same effect at any latency, also on routes that no table lists. A differential test
// therefore plays a generated sequence twice from the same state. The patient run waits for the screen after every step,
// and the hurried run types in bursts over a bad link. Both must store the same, except for mentions that were not
// completed. Only a request for another room or a line with two readings may stop the hurried run, visibly and with its
// text recoverable. This file has the parts that do not depend on the client.
//
// PX_USER_SEEDS selects the seeds, and PX_USER_BINARY the px under test.

// differential is the test of one client, whose keys and clicks have the type S.
type differential[S any] struct {
	generate func(*rand.Rand) []S
	// play runs the steps from the initial state. A hurried run passes them to playHurriedly.
	play     func(t *testing.T, steps []pacedStep[S], isHurried bool) runResult
	parallel int // how many seeds run at a time
}

// pacedStep is a step with its timing in the hurried run, which it keeps while a sequence shrinks.
type pacedStep[S any] struct {
	step  S
	delay time.Duration // of the link, in each direction
	link  linkCondition
}

// linkCondition is the state of the link during a step.
type linkCondition string

const (
	linkUp      linkCondition = "up"
	linkStalled linkCondition = "stalled" // it delivers its data later
	linkDown    linkCondition = "down"    // its connections are closed
)

// allowedQuestion is a kind of question that a hurried run may get.
type allowedQuestion string

const (
	askedAboutLines    allowedQuestion = "several unmarked lines"
	askedAboutEsc      allowedQuestion = "an ambiguous Esc"
	askedAboutReadings allowedQuestion = "a line with two readings" // The test leaves it unanswered.
)

// runResult is what one run has left behind. Names that differ between runs must not appear in it.
type runResult struct {
	stored []storedItem // in any order of the rooms, but in each room's own order

	// Of a patient run:
	replaced []storedItem // stored for a while, and then edited or deleted
	counts   bool         // a message was stored after a choice or an edit

	// Of a hurried run:
	asksForRoom bool   // one of the steps asks for another room
	recoverable string // the text that the user can still send
	questions   []allowedQuestion

	hasStopped bool   // the screen shows a question or a failure
	screen     string // for reports
}

// storedItem is a message, or another property of a room, such as a member.
type storedItem struct {
	where  place
	text   string // what the user has typed, if anything
	detail string // such as " (reply to 3)" or "role.bob=member"
}

// run plays seeds, starting with 1, until enough of them count. It shrinks and reports the first failure.
func (d differential[S]) run(t *testing.T, enough int) {
	var (
		mu              sync.Mutex
		played, counted int
		stopped         int
		asked           = map[allowedQuestion]int{}
		running         sync.WaitGroup
		shrinking       sync.Once
	)
	turns := make(chan struct{}, min(d.parallel, enough))
	for _, seed := range carelessSeeds(t, 1, uint64(4*enough)) {
		turns <- struct{}{}
		mu.Lock()
		isDone := userSeeds == "" && counted >= enough
		mu.Unlock()
		if isDone || t.Failed() {
			break
		}
		running.Go(func() {
			defer func() { <-turns }()
			t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
				random := rand.New(rand.NewPCG(seed, 0))
				steps := withRandomPace(random, d.generate(random))
				patient, hurried := d.playTwice(t, steps)
				if difference := compareRuns(patient, hurried); difference != "" {
					t.Errorf("%s\nsteps:\n%s", difference, formatSteps(steps))
					shrinking.Do(func() { d.reportShortest(t, steps) })
				}
				mu.Lock()
				defer mu.Unlock()
				played++
				if patient.counts {
					counted++
				}
				isAsking := slices.Contains(hurried.questions, askedAboutReadings)
				if hurried.hasStopped && !isAsking && !haveSameEffect(patient, hurried) {
					stopped++
				}
				for _, question := range slices.Compact(slices.Sorted(slices.Values(hurried.questions))) {
					asked[question]++
				}
			})
		})
	}
	running.Wait()
	t.Logf("%d seeds played, %d counted; %d hurried runs stopped on the way to another room; questions: %v",
		played, counted, stopped, asked)
	if userSeeds == "" && counted < enough && !t.Failed() {
		t.Errorf("%d seeds stored a message after a choice or an edit, want %d", counted, enough)
	}
	// A search or a new room cannot open during an outage.
	if counted >= 50 && stopped*5 >= played { // The share of a few seeds means nothing.
		t.Error("a fifth or more of the hurried runs stopped")
	}
}

// expect plays a sequence that once failed, with the link in one condition throughout. want is the outcome of the hurried
// run; see runResult.outcome.
func (d differential[S]) expect(t *testing.T, link linkCondition, steps []S, want string) {
	var paced []pacedStep[S]
	for _, step := range steps {
		paced = append(paced, pacedStep[S]{step: step, link: link})
	}
	if result := d.play(t, paced, true); result.outcome() != want {
		t.Errorf("got  %s\nwant %s\n%s", result.outcome(), want, result.screen)
	}
}

// outcome returns a text such as "#general: one; @ps42: two (reply to 1); asked about an ambiguous Esc; stopped".
func (r runResult) outcome() string {
	var parts []string
	for _, item := range byPlace(r.stored) {
		if item.text != "" {
			parts = append(parts, fmt.Sprintf("%s: %s%s", item.where, item.text, item.detail))
		}
	}
	for _, question := range r.questions {
		parts = append(parts, "asked about "+string(question))
	}
	if r.hasStopped {
		parts = append(parts, "stopped")
	}
	return strings.Join(parts, "; ")
}

// playTwice uses subtests, so that each run releases its resources at once.
func (d differential[S]) playTwice(t *testing.T, steps []pacedStep[S]) (patient, hurried runResult) {
	havePlayed := t.Run("patient", func(t *testing.T) { patient = d.play(t, steps, false) }) &&
		t.Run("hurried", func(t *testing.T) { hurried = d.play(t, steps, true) })
	if !havePlayed {
		t.Fatalf("steps:\n%s", formatSteps(steps))
	}
	return patient, hurried
}

// reportShortest logs the shortest failing part of a sequence that it finds within five minutes.
func (d differential[S]) reportShortest(t *testing.T, steps []pacedStep[S]) {
	end, difference := time.Now().Add(5*time.Minute), "no shorter sequence has failed"
	steps = shrinkSteps(steps, func(fewer []pacedStep[S]) bool {
		if time.Now().After(end) {
			return false
		}
		found := compareRuns(d.playTwice(t, fewer))
		if found != "" {
			difference = found
		}
		return found != ""
	})
	t.Logf("shrunk to:\n%s%s", formatSteps(steps), difference)
}

// shrinkSteps removes ever smaller parts of a sequence, as long as the rest still fails.
func shrinkSteps[S any](steps []S, fails func([]S) bool) []S {
	for size := len(steps) / 2; size > 0; size /= 2 {
		for end := len(steps); end > 0; end -= size {
			if fewer := slices.Concat(steps[:max(0, end-size)], steps[end:]); len(fewer) > 0 && fails(fewer) {
				steps = fewer
			}
		}
	}
	return steps
}

func formatSteps[S any](steps []pacedStep[S]) (lines string) {
	for _, s := range steps {
		lines += fmt.Sprintf("  %v (delay %v, link %s)\n", s.step, s.delay, s.link)
	}
	return lines
}

// withRandomPace divides steps into bursts, each with a delay, a stall or an outage.
func withRandomPace[S any](random *rand.Rand, steps []S) (paced []pacedStep[S]) {
	var next pacedStep[S]
	for i, step := range steps {
		if i == 0 || random.IntN(6) == 0 {
			next.delay = time.Duration(random.IntN(4)) * 80 * time.Millisecond
			next.link = []linkCondition{linkUp, linkUp, linkStalled, linkStalled, linkDown}[random.IntN(5)]
		}
		next.step = step
		paced = append(paced, next)
	}
	return paced
}

// playHurriedly performs the steps without waiting for the screen, and then repairs the link.
func playHurriedly[S any](link *slowLink, steps []pacedStep[S], perform func(S)) {
	defer link.repair()
	condition := linkUp
	for _, s := range steps {
		if s.link != condition {
			link.repair()
			switch condition = s.link; condition {
			case linkStalled:
				link.hold()
			case linkDown:
				link.unplug()
			}
		}
		link.setDelay(s.delay)
		perform(s.step)
	}
}

func haveSameEffect(patient, hurried runResult) bool {
	return slices.EqualFunc(byPlace(patient.stored), byPlace(hurried.stored), isSameItem)
}

// isSameItem reports whether two items are equal, except for mentions of the hurried run that name no user.
func isSameItem(patient, hurried storedItem) bool {
	pattern := regexp.MustCompile(`@\w+ ?`).ReplaceAllStringFunc(regexp.QuoteMeta(hurried.text), func(mention string) string {
		if _, isUser := confusableNames()[strings.Trim(mention, "@ ")]; isUser {
			return mention
		}
		return `(@\w+ ?)+` + strings.Join(typedWord.FindAllString(mention, -1), "") + " ?"
	})
	hasSameText := patient.text == hurried.text || regexp.MustCompile("^"+pattern+"$").MatchString(patient.text)
	return hasSameText && patient.where == hurried.where && patient.detail == hurried.detail
}

func byPlace(items []storedItem) []storedItem {
	return slices.SortedStableFunc(slices.Values(items), func(a, b storedItem) int {
		return strings.Compare(string(a.where), string(b.where))
	})
}

// typedWord matches the unique words of a generated sequence.
var typedWord = regexp.MustCompile(`(apple|olive|pear|quince|vanilla)\d\d`)

func isStoredWord(text string, stored []storedItem) bool {
	return typedWord.MatchString(text) && slices.ContainsFunc(stored, func(item storedItem) bool { return strings.Contains(item.text, text) })
}

// compareRuns describes how the hurried run has gone wrong, or returns "".
func compareRuns(patient, hurried runResult) string {
	extra, missing := surplus(hurried.stored, patient.stored), surplus(patient.stored, hurried.stored)
	isUnexpected := func(item storedItem) bool {
		return !slices.ContainsFunc(slices.Concat(missing, patient.replaced), func(other storedItem) bool { return isSameItem(other, item) })
	}
	for _, item := range extra {
		hurried.recoverable += " " + item.text
	}
	mayStop := patient.hasStopped || hurried.asksForRoom || slices.Contains(hurried.questions, askedAboutReadings)
	isLost := func(item storedItem) bool {
		if words := typedWord.FindAllString(item.text, -1); words != nil { // Completions and links were not typed.
			return len(surplus(words, typedWord.FindAllString(hurried.recoverable, -1))) > 0
		}
		return len(surplus(strings.Fields(item.text), strings.Fields(hurried.recoverable))) > 0
	}
	var problem string
	switch {
	case hurried.hasStopped && !mayStop:
		problem = "the hurried run stopped, although it never asked for another room"
	case haveSameEffect(patient, hurried):
		return ""
	case !hurried.hasStopped:
		problem = "the runs differ in what they stored, or in its order"
	case slices.ContainsFunc(extra, isUnexpected):
		problem = "the hurried run stopped, but stored something else"
	case slices.ContainsFunc(missing, isLost):
		problem = "the hurried run stopped, and lost text"
	default:
		return ""
	}
	return fmt.Sprintf("%s\nonly patient: %q\nonly hurried: %q\npatient screen:\n%s\nhurried screen:\n%s",
		problem, missing, extra, patient.screen, hurried.screen)
}

// surplus returns what remains of list after removing one element for each of others.
func surplus[T comparable](list, others []T) []T {
	list = slices.Clone(list)
	for _, other := range others {
		if i := slices.Index(list, other); i >= 0 {
			list = slices.Delete(list, i, i+1)
		}
	}
	return list
}

// storedItems returns what the user has written in an office, and the members of its private rooms and groups.
func (o *office) storedItems() (items []storedItem) {
	for _, s := range o.stored() {
		text := regexp.MustCompile(`http://\S+?#(\w+)\S*/`).ReplaceAllString(s.text, "#$1/") // Links have ports and random names.
		item := storedItem{where: s.where, text: text}
		if s.isTopic {
			item.detail = " (topic)"
		} else if s.replyTo != 0 {
			item.detail = fmt.Sprintf(" (reply to %d)", s.replyTo)
		}
		items = append(items, item)
	}
	for where, room := range o.rooms {
		if !comms.IsPrivate(room) || comms.RoomPeople(room) != nil {
			continue
		}
		facts, err := o.sessions[randomUserName].Facts(o.t.Context(), room)
		o.must(err)
		slices.SortFunc(facts, func(a, b comms.Fact) int { return strings.Compare(a.Key, b.Key) })
		for _, fact := range facts {
			if strings.HasPrefix(fact.Key, comms.FactRole) {
				items = append(items, storedItem{where: where, detail: fact.Key + "=" + fact.Value})
			}
		}
	}
	return items
}

func dialTCP(ctx context.Context, addr string) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, "tcp", addr)
}
