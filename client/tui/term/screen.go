package term

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/gdamore/tcell/v2"
)

// SupportsTerminal reports whether the full-screen client supports a TERM value.
func SupportsTerminal(name string) bool {
	_, err := tcell.LookupTerminfo(name)
	return err == nil
}

// NewScreen returns a screen on the process's terminal that reassembles split escape sequences and holds Esc back briefly.
// It is for programs other than the chat client.
func NewScreen() (tcell.Screen, error) {
	keys, info, err := (*Terminal)(nil).Keyboard()
	if err != nil {
		return nil, err
	}
	keys.SetEscapeDelay(standaloneEscapeDelay)
	return tcell.NewTerminfoScreenFromTtyTerminfo(keys, info)
}

// OpenScreen returns the screen of a terminal.
func OpenScreen(t *Terminal) (tcell.Screen, error) {
	keys, info, err := t.Keyboard()
	if err != nil {
		return nil, err
	}
	screen, err := tcell.NewTerminfoScreenFromTtyTerminfo(keys, info)
	keys.OnBackground = func(colour tcell.Color) {
		screen.PostEvent(tcell.NewEventInterrupt(colour)) //nolint:errcheck // if the event queue is full, the default colours stay
	}
	keys.wheel = func(button tcell.ButtonMask) {
		screen.PostEvent(tcell.NewEventMouse(0, 0, button, tcell.ModNone)) //nolint:errcheck // if the event queue is full, the notch can be dropped
	}
	return screen, err
}

// Locale returns the locale that determines the character set of the process's terminal.
func Locale() string { return cmp.Or(os.Getenv("LC_ALL"), os.Getenv("LC_CTYPE"), os.Getenv("LANG")) }

// InitScreen takes over the terminal.
func InitScreen(s tcell.Screen) error {
	err := s.Init()
	if errors.Is(err, tcell.ErrNoCharset) {
		err = fmt.Errorf("%w: set a UTF-8 locale, for example LC_ALL=C.UTF-8", err)
	}
	return err
}

// HasPanicked reports whether the screen gets no more input because its Keyboard has panicked.
func HasPanicked(s tcell.Screen) bool {
	tty, _ := s.Tty()
	keys, ok := tty.(*Keyboard)
	return ok && keys.hasPanicked.Load()
}

// CloseScreen releases the terminal. Screen.Fini alone waits forever if unread input has filled tcell's queues, as when
// a client ends during a paste.
func CloseScreen(s tcell.Screen) {
	if queue, ok := s.(interface{ EventQ() chan tcell.Event }); ok {
		closed := make(chan struct{})
		defer close(closed)
		go discardEvents(queue.EventQ(), closed)
	}
	tty, _ := s.Tty()
	if keys, ok := tty.(*Keyboard); ok {
		keys.isClosed.Store(true)
		for tries := 1000; tries > 0 && keys.isDelivering.Load(); tries-- { // A suspended screen never reads again.
			time.Sleep(time.Millisecond)
		}
	}
	s.Fini()
}

// discardEvents has a limit, because one escape sequence can repeat a key any number of times.
func discardEvents(events <-chan tcell.Event, closed <-chan struct{}) {
	for range 1 << 20 {
		select {
		case <-events:
		case <-closed:
			return
		}
	}
}

// IsLineTerminal reports whether a value of TERM names a terminal without cursor addressing, which needs line mode.
func IsLineTerminal(term string) bool {
	return term == "" || term == "unknown" || strings.HasPrefix(term, "dumb")
}

// standaloneEscapeDelay is how long a screen from NewScreen waits for the rest of an escape sequence before it delivers
// ESC as the Esc key.
const standaloneEscapeDelay = 300 * time.Millisecond
