package systemtest

import (
	"context"
	"fmt"
	"io"
	"regexp"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/plain"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

// lineTerminal is the frontEnd for interactive line mode. It types the commands that replace the keys of other front
// ends, and requires a synctest bubble.
type lineTerminal struct {
	office  *office
	entered chan string
	draft   string // the line that the terminal has not passed on yet
	picked  int    // the answer that Enter types

	mu     sync.Mutex
	output strings.Builder
}

func newLineModeDesk(t *testing.T) *desk {
	c := startBubbleCluster(t)
	term := &lineTerminal{office: newOffice(t, c.router, c.secret, c.network.Host().Dial), entered: make(chan string, 100)}
	d := &desk{office: term.office, frontEnd: term, link: &slowLink{dial: c.network.Host().Dial}}
	login := client.Options{Routers: []string{c.router}, User: randomUserName, Key: d.key, Dial: d.link.connect}
	session, err := client.Connect(t.Context(), login)
	d.must(err)
	ctx, stop := context.WithCancel(context.Background())
	ended := make(chan error)
	go func() { ended <- plain.Run(ctx, plain.Options{Session: session, Room: "general", In: term, Out: term}) }()
	t.Cleanup(func() {
		d.link.repair()
		stop()
		close(term.entered)
		<-ended
		session.Close()
		d.link.close()
	})
	d.awaitDestination("#general")
	return d
}

func (term *lineTerminal) Read(p []byte) (int, error) {
	line, isOpen := <-term.entered
	if !isOpen {
		return 0, io.EOF
	}
	return copy(p, line+"\n"), nil
}

func (term *lineTerminal) Write(p []byte) (int, error) {
	term.mu.Lock()
	defer term.mu.Unlock()
	return term.output.Write(p)
}

func (term *lineTerminal) write(text string) { term.draft, term.picked = term.draft+text, 0 }

func (term *lineTerminal) press(key userKey) {
	switch options := term.look().Options; {
	case key == keyDown:
		term.picked++
	case key == keyDiscard:
		term.mu.Lock()
		term.output.WriteString(clearScreen)
		term.mu.Unlock()
	case key == keyFinder:
		term.write("/join ")
	case key == keyEscape && options != nil:
		term.entered <- fmt.Sprint("/", len(options))
	case key == keyEscape:
		term.entered <- "/join general"
	case key == keyEnter && term.picked > 0:
		term.entered <- fmt.Sprint("/", term.picked)
	case key == keyEnter:
		term.entered <- term.draft
		term.draft = ""
	}
	time.Sleep(keyInterval)
}

// clearScreen marks where the user has discarded the text that was not sent.
const clearScreen = "\f\n"

var announcedRoom = regexp.MustCompile(`^\* (?:you are in|what you write goes to) ([^\s,]+)`)

func (term *lineTerminal) look() sight {
	synctest.Wait()
	term.mu.Lock()
	defer term.mu.Unlock()
	s := sight{Input: term.draft, Everything: term.output.String()}
	for line := range strings.Lines(s.Everything) {
		switch room := announcedRoom.FindStringSubmatch(line); {
		case line == clearScreen:
			s.Unsent = ""
		case strings.Contains(line, "not sent to "):
			s.Unsent += line
		case strings.HasPrefix(line, fmt.Sprintf("* /%d ", len(s.Options)+1)):
			s.Options = append(s.Options, line)
		case strings.Contains(line, "until you choose a room"):
			s.Destination, s.Options = failed, nil
		case room != nil:
			s.Destination, s.Options = term.placeOf(room[1]), nil
		}
	}
	s.Question = strings.Join(s.Options, "")
	return s
}

func (term *lineTerminal) placeOf(label string) place {
	switch name, isRoom := strings.CutPrefix(label, "#"); {
	case !isRoom:
		return conversationWith(name)
	case term.office.rooms[place(label)] == "":
		return place("[" + name + "]")
	}
	return place(label)
}

// A command that is rejected cannot stay in the input, as it does in the other front ends.
func TestLineModeFailsAfterARejectedCommand(t *testing.T) {
	testlevel.System(t)
	synctest.Test(t, func(t *testing.T) {
		d := newLineModeDesk(t)
		for i, lines := range []string{
			"/w bob hi", "/md bob", "/dm@bob hi", "/DM bob", "/ dm bob", "/join#tea", "/join", "/query #tea", "/dm @bob,,",
			"/goto tea", "/thread tea", "/connect elsewhere", "/2", " /w bob\n/1", " /w bob\n/3", "/dm priya\n/w bob\n/1",
			"/thread #999",
		} {
			text := fmt.Sprintf("secret %d.", i)
			enters := func(d *desk) {
				d.types(lines + "\n" + text)
				d.presses(keyEnter)
			}
			returns := func(d *desk) { d.find("#general") }
			steps := []transition{{enters, failed, ""}, {returns, "#general", ""}}
			transitions{lines, steps, map[string]place{text: nowhere}}.run(d)
		}
	})
}

func TestLineModeRefusesAReplyToADeletedMessage(t *testing.T) {
	testlevel.System(t)
	synctest.Test(t, func(t *testing.T) {
		d := newLineModeDesk(t)
		for _, line := range []string{"one", "two", "/delete", "/delete", "/1"} { // The user's own deletion is no surprise.
			d.types(line)
			d.presses(keyEnter)
			time.Sleep(time.Second)
		}
		d.post("alex", "#general", "@ada may I drop the database?")
		lunch := d.post("bob", "#general", "@ada lunch?")
		d.types("/reply yes")
		d.must(d.sessions["bob"].SetFact(t.Context(), "general", comms.DeletionOf(lunch)))
		time.Sleep(time.Second)
		d.presses(keyEnter)
		d.awaitSight("the refusal", func(s sight) bool { return strings.Contains(s.Everything, state.TargetIsGone) })
		if got := d.stored(); len(got) > 0 {
			d.fail("stored %+v, want nothing", got)
		}
	})
}
