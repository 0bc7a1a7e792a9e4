package term

import (
	"io"
	"testing"
	"time"

	"github.com/gdamore/tcell/v2"
)

// shrinksOnce is a terminal whose window is smaller for one call of WindowSize, the first after Start.
type shrinksOnce struct {
	*remoteTTY
	shrunk bool
}

func (s *shrinksOnce) Start() error {
	s.shrunk = true
	return s.remoteTTY.Start()
}

func (s *shrinksOnce) WindowSize() (tcell.WindowSize, error) {
	if s.shrunk {
		s.shrunk = false
		return tcell.WindowSize{Width: 79, Height: 24}, nil
	}
	return tcell.WindowSize{Width: 80, Height: 24}, nil
}

func TestResizeDuringStartupDoesNotHangTheScreen(t *testing.T) {
	input, keys := io.Pipe()
	defer keys.Close()
	tty := &shrinksOnce{remoteTTY: newRemoteTTY(struct {
		io.Reader
		io.Writer
	}{input, io.Discard})}
	info, err := tcell.LookupTerminfo("xterm")
	if err != nil {
		t.Fatal(err)
	}
	screen, err := tcell.NewTerminfoScreenFromTtyTerminfo(&Keyboard{Tty: tty}, info)
	if err == nil {
		err = screen.Init()
	}
	if err != nil {
		t.Fatal(err)
	}
	drawn := make(chan struct{})
	go func() {
		defer close(drawn)
		screen.Show()
	}()
	select {
	case <-drawn:
		screen.Fini()
	case <-time.After(time.Minute):
		t.Fatal("the first draw does not end")
	}
}
