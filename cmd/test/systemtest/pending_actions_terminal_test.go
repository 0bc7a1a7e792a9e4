package systemtest

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/profile"
	"positivity-exchange/client/tui"
	"positivity-exchange/client/tui/term"
	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
)

// This file plays sequences of pending actions in the terminal client, on a simulated clock. It checks only the screen
// and what other users receive.

func TestPairsOfPendingActions(t *testing.T) {
	testlevel.System(t)
	playTrials(t, actionTrials(2))
}

func TestSomeTriplesOfPendingActions(t *testing.T) {
	testlevel.System(t)
	playTrials(t, actionTrials(3)[:100])
}

func TestSoakTriplesOfPendingActions(t *testing.T) {
	testlevel.Soak(t)
	playTrials(t, actionTrials(3))
}

const notPosted = "not posted"

type actionPace string

const (
	fastLink   actionPace = "fast"
	longLink   actionPace = "slow-link"
	inSlowMode actionPace = "slow-mode"
)

const (
	longLinkDelay = time.Second // in each direction
	slowModePause = 6 * time.Second
	untilSaved    = 3500 * time.Millisecond // after which a client has saved its outbox
)

type actionFault string

const (
	withoutFault   actionFault = "none"
	withOutage     actionFault = "outage"      // from before an action until after the last
	withLongOutage actionFault = "long-outage" // the same, for over a minute
	withLostAck    actionFault = "lost-ack"    // the connections fail after an action has reached the shard
	withRejection  actionFault = "rejection"   // the user loses her rights before an action
	withRestart    actionFault = "restart"     // the client is terminated after an action

	withSecondSession actionFault = "second-session" // the user is on SSH, and logs in again after an action
)

type actionTrial struct {
	actions  []pendingAction
	pace     actionPace
	fault    actionFault
	position int // of the action that has the fault
}

// actionTrials returns all trials with sequences of a length, in a seeded random order.
func actionTrials(length int) (all []actionTrial) {
	for _, actions := range actionSequences(length) {
		paces := []actionPace{fastLink, longLink}
		if slices.ContainsFunc(actions, func(a pendingAction) bool { return a.verb == verbSay && a.where == inHall }) {
			paces = append(paces, inSlowMode) // It affects no other action.
		}
		for _, pace := range paces {
			all = append(all, actionTrial{actions, pace, withoutFault, 0})
			for i, a := range actions {
				for _, fault := range []actionFault{withOutage, withLostAck, withRejection, withRestart} {
					all = append(all, actionTrial{actions, pace, fault, i})
				}
				if pace == inSlowMode {
					all = append(all, actionTrial{actions, pace, withSecondSession, i})
				}
				if a.verb == verbBan && pace == fastLink {
					all = append(all, actionTrial{actions, pace, withLongOutage, i})
				}
			}
		}
	}
	rand.New(rand.NewPCG(1, 1)).Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all
}

func playTrials(t *testing.T, trials []actionTrial) {
	for _, trial := range trials {
		name := regexp.MustCompile(`[][#]+`).ReplaceAllString(fmt.Sprint(trial.pace, ",", trial.fault, trial.position, trial.actions), ".")
		t.Run(name, func(t *testing.T) {
			inClientBubble(t, func(t *testing.T) {
				trial.actions = slices.Clone(trial.actions)
				site := onDevice
				if trial.fault == withSecondSession {
					site = onGateway
				}
				d := site.newActionDesk(t, trial.pace)
				d.play(&trial)
				d.check(trial)
			})
		})
	}
}

// actionDesk is the user's terminal client in the watched rooms.
type actionDesk struct {
	*watchedRooms
	simulatedTerminal
	site      clientSite
	router    string
	link      *slowLink
	delay     time.Duration
	open      place
	ended     chan struct{} // closed when the client has exited
	terminate func()
}

func newActionDesk(t *testing.T, pace actionPace) *actionDesk { return onDevice.newActionDesk(t, pace) }

func (site clientSite) newActionDesk(t *testing.T, pace actionPace) *actionDesk {
	c := startBubbleCluster(t)
	dial := c.network.Host().Dial
	d := &actionDesk{watchedRooms: newWatchedRooms(t, c.router, dial), site: site, router: c.router, link: &slowLink{dial: dial}}
	d.create(inHall, "hall")
	d.create(inBoard, comms.NewPrivateRoom("board"))
	for _, variable := range []string{"XDG_STATE_HOME", "XDG_CACHE_HOME", "XDG_CONFIG_HOME"} {
		t.Setenv(variable, t.TempDir())
	}
	t.Cleanup(func() {
		d.terminate()
		<-d.ended
		d.link.close()
	})
	d.delay = 30 * time.Millisecond
	if pace == longLink {
		d.delay = longLinkDelay
	}
	d.start()
	if pace == inSlowMode {
		d.startSlowMode(slowModePause)
	}
	return d
}

// startSlowMode makes the user's next message in #hall wait.
func (d *actionDesk) startSlowMode(pause time.Duration) {
	d.set(inHall, comms.FactSlow, fmt.Sprint(pause.Seconds()))
	d.must(d.sessions[randomUserName].Delete(d.t.Context(), "hall", d.post(randomUserName, inHall, "starts the pause")))
	time.Sleep(2 * d.delay)
}

// start starts the client, and has it load both rooms.
func (d *actionDesk) start() {
	d.link.repair()
	d.screen, d.open, d.ended = tcell.NewSimulationScreen("UTF-8"), inHall, make(chan struct{})
	opts := tui.Options{
		Routers: []string{d.router}, Screen: d.screen, Dial: d.link.connect, User: randomUserName, Room: "hall", Config: profile.Defaults(),
		LogIn: func(ctx context.Context, opts client.Options) (*client.Session, error) {
			opts.Key = d.key
			return client.Connect(ctx, opts)
		},
	}
	if d.site == onGateway {
		opts.Terminal = d.openTerminal()
	}
	var ctx context.Context
	ctx, d.terminate = context.WithCancel(context.Background())
	go func() {
		defer close(d.ended)
		tui.Run(ctx, opts)
	}()
	time.Sleep(300 * time.Millisecond)
	d.goTo(inBoard)
	d.link.setDelay(d.delay)
}

// openTerminal returns a remote user's terminal. The client draws on the simulated screen instead.
func (d *actionDesk) openTerminal() *term.Terminal {
	d.t.Setenv("LC_ALL", "C.UTF-8")
	userEnd, clientEnd := net.Pipe()
	d.t.Cleanup(func() { userEnd.Close() })
	go io.Copy(io.Discard, userEnd)
	terminal, err := term.ServeTerminals().Open(clientEnd, map[string]string{"TERM": "xterm-256color"})
	d.must(err)
	return terminal
}

// startSecond starts another client of the user.
func (d *actionDesk) startSecond() {
	second := *d
	second.start()
	d.t.Cleanup(func() {
		second.terminate()
		<-second.ended
	})
}

// write types a line too fast for a frame after each letter, which would take most of the test's time.
func (d *actionDesk) write(line string) {
	for _, r := range line {
		d.screen.InjectKey(tcell.KeyRune, r, tcell.ModNone)
	}
	time.Sleep(100 * time.Millisecond)
}

func (d *actionDesk) goTo(where place) {
	if d.open != where {
		d.inject(tcell.KeyCtrlN, 0, tcell.ModNone)
		time.Sleep(100 * time.Millisecond)
		d.open = where
	}
}

func (d *actionDesk) text() string { return strings.Join(d.rows(), "\n") }

// confirm accepts the question of an /edit or /delete, and reports whether there is one.
func (d *actionDesk) confirm() bool {
	if !regexp.MustCompile(`(Replace|Delete) it`).MatchString(d.text()) {
		return false
	}
	d.inject(tcell.KeyDown, 0, tcell.ModNone)
	d.inject(tcell.KeyEnter, 0, tcell.ModNone)
	return true
}

// report returns what the screen shows of who sees a changed message, or "".
func (d *actionDesk) report() string {
	return regexp.MustCompile(notPosted + "|others may see").FindString(d.text())
}

// play enters the actions. It ends the sequence at a line that the input refuses.
func (d *actionDesk) play(trial *actionTrial) {
	isOffline := false
	for i := range trial.actions {
		a, fault := &trial.actions[i], withoutFault
		if i == trial.position {
			fault = trial.fault
		}
		d.goTo(a.where)
		switch fault {
		case withOutage, withLongOutage:
			d.link.unplug()
			isOffline = true
		case withRejection:
			d.set(inHall, comms.FactRole+randomUserName, comms.RoleMuted)
			d.set(inBoard, comms.FactRole+randomUserName, comms.RoleMember)
		}
		a.line = a.lineFor(d.first[a.where])
		d.write(a.line)
		a.followsFailedBan = regexp.MustCompile(`not \w+.*/ban`).MatchString(d.text())
		d.inject(tcell.KeyEnter, 0, tcell.ModNone)
		if trial.fault == withRestart && i > trial.position {
			time.Sleep(time.Second + 4*d.delay) // A question waits for the room's history.
		}
		d.confirm()
		if trial.fault == withRejection && strings.Contains(d.text(), "▸ "+a.line) {
			trial.actions = trial.actions[:i]
			break
		}
		a.enteredAt, a.wasOffline = time.Now(), isOffline
		a.report = d.report()
		if a.report == "" && a.deletes() && trial.fault == withSecondSession {
			time.Sleep(time.Second) // A session that has just begun takes a moment to announce its copies.
			a.report = d.report()
		}
		switch fault {
		case withSecondSession:
			time.Sleep(untilSaved)
			d.startSecond()
		case withLostAck:
			time.Sleep(d.delay)
			d.link.cut()
		case withRestart:
			d.terminate()
			<-d.ended
			d.link.cut()
			d.start()
		}
	}
	if trial.fault == withLongOutage {
		time.Sleep(70 * time.Second)
	}
	if trial.fault == withSecondSession {
		time.Sleep(slowModePause) // The screen does not show what waits in the other session.
	}
	d.link.repair()
	d.link.setDelay(d.delay)
}

// settledScreen waits until a room shows nothing that waits.
func (d *actionDesk) settledScreen(where place) string {
	d.goTo(where)
	for range 50 {
		time.Sleep(600 * time.Millisecond) // A mark appears at the first tick after 300 ms.
		if screen := d.text(); !strings.Contains(screen, "○") {
			return screen
		}
	}
	d.t.Fatalf("an action still waits:\n%s", d.text())
	return ""
}

func (d *actionDesk) check(trial actionTrial) {
	for _, where := range []place{inHall, inBoard} {
		screen := d.settledScreen(where)
		isListed := func(a pendingAction) bool {
			command, _, _ := strings.Cut(a.line, " ")
			if a.verb == verbSay {
				return strings.Contains(screen, "/discard")
			}
			return regexp.MustCompile(`not (sent|confirmed|done).*` + command).MatchString(screen)
		}
		got, want := d.current(where).String(), possibleRooms(trial.actions, where, isListed)
		mayFail := trial.fault == withRejection || (where == inBoard && (trial.fault == withRestart || trial.fault == withLongOutage))
		if !mayFail {
			want = want[:1]
		}
		if !slices.Contains(want, got) {
			d.t.Errorf("%s has %s, want one of %q, with the screen:\n%s", where, got, want, screen)
		}
	}
	d.checkSecrecy(trial.actions, func(written pendingAction) bool {
		return written.wasOffline || (trial.pace == inSlowMode && trial.fault == withoutFault && written.verb == verbSay)
	})
	for _, a := range trial.actions {
		isRead := a.deletes() && d.hasRead("bob", pendingAction{where: a.where, text: a.target})
		if isRead && a.report == notPosted {
			d.t.Errorf("bob has received %q, which was reported as not posted", a.target)
		}
		hasWaited := trial.fault == withSecondSession && !slices.Contains(strings.Fields(oldTexts), a.target)
		if isRead && hasWaited && a.report == "" {
			d.t.Errorf("bob has received %q, whose deletion had no warning", a.target)
		}
		took, limit := d.appliedAt(a).Sub(a.enteredAt), 2*time.Second+6*d.delay
		if trial.fault == withoutFault && took > limit {
			d.t.Errorf("%s has waited for %v, want at most %v", a.line, took, limit)
		}
		if a.verb == verbBan && took > time.Minute {
			d.t.Errorf("%s has run unasked after %v", a.line, took)
		}
	}
}
