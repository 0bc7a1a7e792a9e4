//go:build linux || darwin

package lineterm

import (
	"io"
	"os"
	"os/signal"

	"golang.org/x/sys/unix"
)

// OpenLocal takes over line editing on standard input, which keys reads, until restore is called. The kernel's own editor
// cuts long lines, and takes cursor keys for text. Ctrl-C and Ctrl-Z still send their signals.
func OpenLocal(keys io.Reader) (t *Terminal, restore func(), err error) {
	original, err := unix.IoctlGetTermios(unix.Stdin, getModes)
	if err != nil {
		return nil, nil, err
	}
	screen, err := os.OpenFile("/dev/tty", os.O_WRONLY, 0)
	if err != nil {
		return nil, nil, err
	}
	modes := *original
	modes.Lflag &^= unix.ICANON | unix.ECHO
	modes.Cc[unix.VMIN], modes.Cc[unix.VTIME] = 1, 0
	set := func(modes *unix.Termios) {
		unix.IoctlSetTermios(unix.Stdin, setModes, modes) //nolint:errcheck // fails only if the terminal is gone
	}
	resumed, ended := make(chan os.Signal, 1), make(chan struct{})
	signal.Notify(resumed, unix.SIGCONT)
	set(&modes)
	go func() {
		defer close(ended)
		for range resumed { // The shell has set its own modes meanwhile.
			set(&modes)
		}
	}()
	return New(keys, screen, original.Lflag&unix.ECHO != 0, func() {}), func() {
		signal.Stop(resumed)
		close(resumed)
		<-ended
		set(original)
		screen.Close()
	}, nil
}
