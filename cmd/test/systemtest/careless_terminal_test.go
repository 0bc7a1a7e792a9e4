package systemtest

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/profile"
	"positivity-exchange/client/tui"
)

// keyInterval is the time between two keys of a fast typist.
const keyInterval = 20 * time.Millisecond

// simulatedTerminal is the frontEnd for the terminal client, with 80 columns. It requires a synctest bubble.
type simulatedTerminal struct {
	screen           tcell.SimulationScreen
	describedAtEnter string
}

// atTerminalDesk starts a cluster and the user's terminal client in a synctest bubble, and calls use there.
func atTerminalDesk(t *testing.T, use func(*desk)) {
	inClientBubble(t, func(t *testing.T) { use(newTerminalDesk(t)) })
}

// inClientBubble is synctest.Test for a test that starts the terminal client.
func inClientBubble(t *testing.T, test func(*testing.T)) {
	// The client asks for a signal. The first such request starts a goroutine, which must be outside the bubble.
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGCONT)
	defer signal.Stop(signals)
	synctest.Test(t, test)
}

func newTerminalDesk(t *testing.T) *desk {
	c := startBubbleCluster(t)
	term := &simulatedTerminal{screen: tcell.NewSimulationScreen("UTF-8")}
	d := &desk{frontEnd: term, link: &slowLink{dial: c.network.Host().Dial}}
	d.office = newOffice(t, c.router, c.secret, c.network.Host().Dial)
	d.startTerminalClient(tui.Options{Routers: []string{c.router}, Screen: term.screen, Dial: d.link.connect}, d.link)
	d.awaitDestination("#general")
	return d
}

// startTerminalClient runs the user's client until the test ends, and then closes its link.
func (o *office) startTerminalClient(opts tui.Options, link *slowLink) {
	t := o.t
	for _, variable := range []string{"XDG_STATE_HOME", "XDG_CACHE_HOME", "XDG_CONFIG_HOME"} {
		t.Setenv(variable, t.TempDir())
	}
	opts.User, opts.Room, opts.Config = randomUserName, "general", profile.Defaults()
	opts.LogIn = func(ctx context.Context, opts client.Options) (*client.Session, error) {
		opts.Key = o.key
		return client.Connect(ctx, opts)
	}
	ctx, stop := context.WithCancel(context.Background())
	ended := make(chan error)
	go func() { ended <- tui.Run(ctx, opts) }()
	t.Cleanup(func() {
		link.repair()
		stop()
		<-ended
		link.close()
	})
	time.Sleep(5 * time.Second) // On the simulated clock, the client loads all rooms and names.
}

func (term *simulatedTerminal) inject(key tcell.Key, r rune, modifiers tcell.ModMask) {
	term.screen.InjectKey(key, r, modifiers)
	time.Sleep(keyInterval)
}

func (term *simulatedTerminal) write(text string) {
	for _, r := range text {
		term.inject(tcell.KeyRune, r, tcell.ModNone)
	}
}

func (term *simulatedTerminal) press(key userKey) {
	if key == keyEnter {
		term.describedAtEnter = term.look().Description
	}
	switch key {
	case keyFinder:
		term.inject(tcell.KeyRune, 'k', tcell.ModAlt)
	case keyNextUnread:
		term.inject(tcell.KeyRune, 'a', tcell.ModAlt)
	case keyDiscard:
		term.write("/discard")
		term.inject(tcell.KeyEnter, 0, tcell.ModNone)
	default:
		keys := map[userKey]tcell.Key{
			keyEnter: tcell.KeyEnter, keyEscape: tcell.KeyEscape, keyDown: tcell.KeyDown, keyClear: tcell.KeyCtrlU,
			keyNextRoom: tcell.KeyCtrlN,
		}
		term.inject(keys[key], 0, tcell.ModNone)
	}
}

func (term *simulatedTerminal) rows() (rows []string) {
	synctest.Wait()
	cells, width, _ := term.screen.GetContents()
	for cells := range slices.Chunk(cells, width) {
		var row []rune
		for _, cell := range cells {
			row = append(row, cell.Runes...)
		}
		rows = append(rows, strings.TrimRight(string(row), " "))
	}
	return rows
}

// look reads the screen from the bottom: the status line, the input, the rows about unsent text and questions, the rule
// with the description, the messages, and the header.
func (term *simulatedTerminal) look() (s sight) {
	rows := term.rows()
	status := rows[len(rows)-1]
	input := lastRowWith(rows, `^ *(ada )?▸`)
	rule := lastRowWith(rows[:input], `^─`)
	s.Everything = strings.Join(rows, "\n")
	s.InFinder = strings.Contains(s.Everything, "rooms, users, commands")
	s.InThread = strings.Contains(s.Everything, "Thread in")
	s.Offline = strings.Contains(status, "connecting")
	s.Description = strings.Trim(rows[rule], "─┴ ")
	s.DescribedAtEnter = term.describedAtEnter
	s.Waiting = strings.Contains(status, "waiting to be sent")
	s.Messages = strings.Join(rows[min(1, rule):rule], "\n")
	if _, typed, _ := strings.Cut(rows[input], "▸"); !s.InFinder {
		s.Input = strings.TrimPrefix(typed, " ")
	}
	if strings.Contains(status, "failed: /retry") { // The server has rejected a message, which stays in its room.
		s.Unsent = s.Messages
	}
	s.readPending(rows[rule+1 : input])

	isJoined := strings.HasSuffix(rows[0], "here") // A public room is displayed before the server has answered.
	switch {
	case strings.Contains(s.Description, "Esc returns"):
		s.Destination = failed
	case strings.HasPrefix(s.Description, "opening") || !isJoined:
		s.Destination = opening
	default:
		s.Destination = placeInHeader(rows[0])
	}
	return s
}

// lastRowWith returns the index of the last row that matches a regular expression, or 0.
func lastRowWith(rows []string, pattern string) int {
	matches := regexp.MustCompile(pattern).MatchString
	for i, row := range slices.Backward(rows) {
		if matches(row) {
			return i
		}
	}
	return 0
}

// readPending reads the rows between the rule and the input.
func (s *sight) readPending(rows []string) {
	var text string
	for _, row := range rows {
		var count int
		_, err := fmt.Sscanf(row, "%d not ", &count)
		switch {
		case err == nil:
			s.UnlistedUnsent += count
		case strings.HasPrefix(row, " ! "):
			s.Unsent += row
			s.UnlistedUnsent--
		case strings.HasPrefix(row, "   ") || strings.HasPrefix(row, " ▸ "):
			s.Options = append(s.Options, row)
		case !strings.HasPrefix(row, " ○ "):
			text += row
		}
	}
	if s.Options != nil {
		s.Question = text
	}
}

// placeInHeader returns the place that the first row of the screen names.
func placeInHeader(header string) place {
	title, _, _ := strings.Cut(strings.TrimSpace(header), "  ")
	if room := regexp.MustCompile(`^(#[\w-]+|\[[\w-]+\])`).FindString(title); room != "" {
		return place(room)
	}
	var users []string
	for person := range strings.SplitSeq(title, ", ") {
		words := strings.FieldsFunc(person, func(r rune) bool { return strings.ContainsRune(" @()", r) })
		for user, name := range confusableNames() {
			if slices.Contains(words, user) || person == name {
				users = append(users, user)
			}
		}
	}
	return conversationWith(users...)
}
