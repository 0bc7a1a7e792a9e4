package term

import "github.com/gdamore/tcell/v2"

// sizeLatch works around a bug in tcell 2.13. Right after Start, tcell resizes its cell buffer to the window, but not its
// own width and height. If the window has just changed and then changes back, every draw loops forever outside that
// buffer. So the first WindowSize after Start repeats the previous result; the next draw picks up the real size.
//
// tcell calls both methods under its lock.
type sizeLatch struct {
	lastSize   tcell.WindowSize
	repeatSize bool
}

// Start implements tcell.Tty.
func (k *Keyboard) Start() error {
	k.repeatSize = k.lastSize.Width > 0
	return k.Tty.Start()
}

// WindowSize implements tcell.Tty.
func (k *Keyboard) WindowSize() (tcell.WindowSize, error) {
	if k.repeatSize {
		k.repeatSize = false
		return k.lastSize, nil
	}
	size, err := k.Tty.WindowSize()
	if err == nil {
		k.lastSize = size
	}
	return size, err
}
