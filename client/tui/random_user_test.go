package tui

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

// randomUser drives the client with keys alone, and remembers what it has chosen.
type randomUser struct {
	*testing.T
	*rand.Rand
	app    *app
	server *recordingServer
	steps  []string

	room   string // the room that the user chose last
	thread uint64 // the root of the thread that the user opened there, or 0

	unseen map[string]target // the mentions of the user that were neither on the screen nor dismissed, by their text
}

// TestRandomUser checks that text is stored where the user last chose, and that a command without a number changes only
// a message of the room or thread on screen. It also checks that a mention stays in Activity until it was on screen.
func TestRandomUser(t *testing.T) {
	for seed := range testlevel.Size[uint64](t, 1, 12) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				u := newRandomUser(t, seed)
				actions := []func(){
					u.post, u.post, u.changeMessage, u.changeMessage, u.changeMessage, u.joinRoom, u.findRoom, u.findColleague,
					u.writeToColleagues, u.openThread, u.openThread, u.followLink, u.closeThread, u.findNothing,
					u.receiveMessages, u.receiveMessages, u.receiveMessages, u.goToNextUnread, u.scroll, u.markAsRead,
					u.share,
				}
				for range 80 {
					actions[u.IntN(len(actions))]()
					u.checkScreen()
					u.checkActivity()
				}
			})
		})
	}
}

func newRandomUser(t *testing.T, seed uint64) *randomUser {
	u := &randomUser{T: t, Rand: rand.New(rand.NewPCG(seed, 0)), server: newRecordingServer(t), room: "go"}
	u.app, _ = newOfflineApp(t, "go", u.server.Addr())
	u.app.st = u.app.st.Take("tea")
	u.app.st.OpensAtUnread, u.unseen = true, map[string]target{}
	u.app.logIn(t, u.server.Server)
	u.wait()
	return u
}

// wait lets the client finish its requests, and draw.
func (u *randomUser) wait() {
	for range 3 { // A frame can cause a request, whose result causes the next.
		u.app.settle()
		u.app.draw()
		screen := u.screen()
		maps.DeleteFunc(u.unseen, func(text string, _ target) bool { return strings.Contains(screen, text) })
		u.app.chat.Maintain()
		<-time.After(100 * time.Millisecond) // On the simulated clock, this sends the delayed requests.
	}
}

// hurry types text without waiting for the server. A tab is Tab, and a newline is Enter.
func (u *randomUser) hurry(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	u.steps = append(u.steps, fmt.Sprintf("%q", text))
	for i, part := range strings.Split(text, "\t") {
		if i > 0 {
			press(u.app, tcell.KeyTab)
		}
		u.app.typed(part)
	}
}

func (u *randomUser) types(format string, args ...any) {
	u.hurry(format, args...)
	u.wait()
}

func (u *randomUser) alt(key rune) {
	u.steps = append(u.steps, "Alt-"+string(key))
	u.app.handleTerminalEvent(tcell.NewEventKey(tcell.KeyRune, key, tcell.ModAlt))
	u.wait()
}

func (u *randomUser) fail(format string, args ...any) {
	u.Helper()
	last := u.steps[max(0, len(u.steps)-8):]
	u.Fatalf("%s, after %s:\n%s", fmt.Sprintf(format, args...), last, u.screen())
}

func (u *randomUser) screen() string { return dump(u.app.screen.(tcell.SimulationScreen)) }

func (u *randomUser) choose(room string) { u.room, u.thread = room, 0 }

func (u *randomUser) newText() string { return fmt.Sprintf("text-%d.", len(u.steps)) }

func (u *randomUser) checkScreen() {
	if showsThread := strings.Contains(u.screen(), "Thread in"); showsThread != (u.thread != 0) {
		u.fail("the screen shows a thread: %v, want thread %d", showsThread, u.thread)
	}
}

func (u *randomUser) checkActivity() {
	for text, m := range u.unseen {
		if _, isListed := u.app.st.Item(m.room, m.seq); !isListed {
			u.fail("%s (%v) was not on the screen, but is not in Activity", text, m)
		}
	}
}

// receiveMessages has a colleague post a few messages, or more than a screenful. Some stay in a thread.
func (u *randomUser) receiveMessages() {
	room, n := u.publicRoom(), []int{1, 3, 40}[u.IntN(3)]
	u.steps = append(u.steps, fmt.Sprintf("%d messages in %s", n, room))
	for i := range n {
		text, root := "news", []uint64{0, 0, 0, 0, 1, 2}[u.IntN(6)]
		isMention := u.IntN(3) == 0
		if isMention {
			text = fmt.Sprintf("@ada see-%d-%d.", len(u.steps), i)
		}
		m, err := u.server.deliver(room, text, root)
		if err != nil {
			u.Fatal(err)
		}
		if isMention {
			u.unseen[text] = m
		}
		u.app.settle()
	}
	u.wait()
}

func (u *randomUser) goToNextUnread() {
	u.alt('a')
	u.room, u.thread = u.app.st.Active, u.app.st.Current().Thread.Root
}

func (u *randomUser) scroll() {
	key := []tcell.Key{tcell.KeyPgUp, tcell.KeyPgDn}[u.IntN(2)]
	u.steps = append(u.steps, tcell.KeyNames[key])
	press(u.app, key)
	u.wait()
}

func (u *randomUser) markAsRead() {
	maps.DeleteFunc(u.unseen, func(_ string, m target) bool { return m.room == u.room })
	u.alt('x')
}

// checkStored checks that text is stored once, where the user chose, and is on the screen.
func (u *randomUser) checkStored(text string) {
	want := []string{fmt.Sprint(u.room, " thread ", u.thread)}
	if got := u.server.placesOf(text); !slices.Equal(got, want) {
		u.fail("%s is stored in %q, want %q", text, got, want)
	}
	if !strings.Contains(u.screen(), text) {
		u.fail("%s is not on the screen", text)
	}
}

func (u *randomUser) post() {
	text := u.newText()
	u.types("%s\n", text)
	u.checkStored(text)
}

// changeMessage runs a command without a number, which may be rejected.
func (u *randomUser) changeMessage() {
	commands := []string{"/delete", "/edit changed", "/edit \t!", "/react :thumbsup:", "/pin", "/later 2h", "/reply to you"}
	u.server.takeTargets()
	u.types("%s\n", commands[u.IntN(len(commands))])
	if _, isAsked := u.app.st.Pending.Destination().Question(); isAsked { // The message is off screen, and the user confirms.
		press(u.app, tcell.KeyDown)
		u.types("\n")
	}
	for _, got := range u.server.takeTargets() {
		isInThread := got.seq == u.thread || u.server.rootOf(got) == u.thread
		if got.room != u.room || u.thread != 0 && !isInThread {
			u.fail("the command acted on %v, want a message of %s, thread %d", got, u.room, u.thread)
		}
	}
	press(u.app, tcell.KeyCtrlU)
}

// share shares a new message in a public room, where it must have a preview.
func (u *randomUser) share() {
	shared := u.newText()
	u.post()
	comment, room := u.newText(), u.publicRoom()
	u.types("/share #%s %s\n", room, comment)
	u.checkScreen()
	u.choose(room)
	u.types("/join %s\n", room)
	u.post()
	u.checkStored(comment)
	if !strings.Contains(u.screen(), "┃ "+shared) {
		u.fail("%s has no preview", shared)
	}
}

func (u *randomUser) publicRoom() string { return []string{"go", "tea"}[u.IntN(2)] }

func (u *randomUser) joinRoom() {
	u.choose(u.publicRoom())
	u.types("/join %s\t\n", u.room[:len(u.room)-1])
}

func (u *randomUser) findRoom() {
	u.choose(u.publicRoom())
	u.alt('k')
	u.types("#%s\n", u.room)
}

func (u *randomUser) findColleague() {
	colleague := colleagues[u.IntN(len(colleagues))]
	_, surname, _ := strings.Cut(colleague.Name, " ")
	u.choose(comms.Conversation("ada", colleague.User))
	u.alt('k')
	u.types("%s", []string{colleague.User, surname, colleague.Name}[u.IntN(3)])
	u.types("\n")
	u.post()
}

// findNothing goes on typing although the finder has no match.
func (u *randomUser) findNothing() {
	text := u.newText()
	u.alt('k')
	u.types("q_q\n%s\n", text)
	if got := u.server.placesOf(text); got != nil {
		u.fail("%s is stored in %q, want nowhere", text, got)
	}
	press(u.app, tcell.KeyEscape)
}

// writeToColleagues completes one name or more after /dm. The text follows on the same line, or hastily on the next.
func (u *randomUser) writeToColleagues() {
	members, typed := []string{"ada"}, []string{}
	for _, i := range u.Perm(len(colleagues))[:u.IntN(len(colleagues)+1)] {
		members = append(members, colleagues[i].User)
		typed = append(typed, colleagues[i].User[:2]+"\t")
	}
	if len(typed) == 0 {
		typed = []string{"@ada "} // a note to herself
	}
	text := u.newText()
	if u.IntN(2) == 0 {
		u.types("/dm %s%s\n", strings.Join(typed, ","), text)
	} else {
		u.types("/dm %s\n%s\n", strings.Join(typed, ","), text)
		if !u.app.st.Current().Draft.Empty() { // The client has asked the user to wait.
			u.types("\n")
		}
	}
	u.choose(u.server.roomOf(members))
	u.checkStored(text)
}

func (u *randomUser) openThread() {
	if roots := u.server.rootsIn(u.room); len(roots) > 0 {
		u.thread = roots[u.IntN(len(roots))]
		u.types("/thread %d\n", u.thread)
	}
}

// followLink opens the thread of a linked message.
func (u *randomUser) followLink() {
	u.choose(u.publicRoom())
	seq := 1 + u.Uint64N(firstMessages)
	u.types("/goto #%s/%d\n", u.room, seq)
	u.alt('t')
	u.thread = u.server.rootOf(target{u.room, seq})
}

func (u *randomUser) closeThread() {
	if u.thread != 0 {
		u.choose(u.room)
		u.alt('t')
	}
}
