//go:build failpoint && linux

package failpoint

import (
	"fmt"
	"math/rand/v2"
	"os"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"
)

// point is one action configured for a failpoint.
type point struct {
	signal     syscall.Signal   // for stop and kill; otherwise 0
	fail       bool             // the action is to make Fails return true
	delayRange [2]time.Duration // shortest and longest delay

	fireAt   int    // for stop and kill, the hit at which they fire
	hitsLeft int    // hits until the signal fires; 0 once it has fired
	armedBy  string // hits count only while this file exists; if empty, they always count
}

// armedPoints returns the actions configured in the environment, by failpoint name.
var armedPoints = sync.OnceValue(func() map[string][]*point {
	points, err := parsePoints(os.Getenv("PX_FAILPOINTS"))
	if err != nil {
		panic(err) // A misconfigured test must not pass.
	}
	return points
})

var hitsMu sync.Mutex // guards hitsLeft of all points

// Hit runs the named failpoint's actions that are armed and due.
func Hit(name string) {
	for _, p := range armedPoints()[name] {
		p.hit(name)
	}
}

// Fails reports whether the named failpoint should fail now.
func Fails(name string) bool {
	for _, p := range armedPoints()[name] {
		if p.fail && p.isArmed() {
			fmt.Fprintf(os.Stderr, "failpoint %s: fail\n", name)
			return true
		}
	}
	return false
}

// hit counts a hit and runs the action, if it is a delay or a signal that is due.
func (p *point) hit(name string) {
	if p.fail {
		return // The fail action takes effect only in Fails.
	}
	if p.signal == 0 {
		if p.isArmed() {
			time.Sleep(p.delayRange[0] + rand.N(p.delayRange[1]-p.delayRange[0]+1))
		}
		return
	}
	hitsMu.Lock()
	due := p.due()
	hitsMu.Unlock()
	if due {
		fmt.Fprintf(os.Stderr, "failpoint %s: %s\n", name, p.signal)
		// Signal the calling thread. If another thread handled the signal, this goroutine could run past the
		// failpoint in the meantime.
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		syscall.Tgkill(os.Getpid(), syscall.Gettid(), p.signal) //nolint:errcheck // the calling thread exists
	}
}

// due counts a hit, and reports whether it is the one at which a stop or kill action sends its signal. The caller
// holds hitsMu.
func (p *point) due() bool {
	if p.hitsLeft == 0 {
		return false
	}
	if !p.isArmed() {
		return false
	}
	if p.hitsLeft--; p.hitsLeft > 0 {
		return false
	}
	if p.armedBy != "" && os.Remove(p.armedBy) == nil {
		p.hitsLeft = p.fireAt
	}
	return true
}

// isArmed reports whether the action is active: either it has no armedBy file, or that file exists.
func (p *point) isArmed() bool {
	if p.armedBy == "" {
		return true
	}
	_, err := os.Stat(p.armedBy)
	return err == nil
}

// parseDelay reads "50ms" or "50ms-500ms".
func parseDelay(text string) (d [2]time.Duration, err error) {
	low, high, ranged := strings.Cut(text, "-")
	if !ranged {
		high = low
	}
	for i, s := range []string{low, high} {
		if d[i], err = time.ParseDuration(s); err != nil {
			return d, err
		}
	}
	if d[0] < 0 || d[1] < d[0] {
		return d, fmt.Errorf("%s is not a valid delay", text)
	}
	return d, nil
}

// parsePoints reads the value of PX_FAILPOINTS.
func parsePoints(text string) (map[string][]*point, error) {
	points := map[string][]*point{}
	for item := range strings.SplitSeq(text, ";") {
		if item == "" {
			continue
		}
		name, rest, ok := strings.Cut(item, "=")
		rest, file, _ := strings.Cut(rest, "@")
		action, count, counted := strings.Cut(rest, "*")
		p := &point{fireAt: 1, hitsLeft: 1, armedBy: file}
		if counted {
			n, err := strconv.Atoi(count)
			if err != nil || n < 1 {
				return nil, fmt.Errorf("invalid failpoint %q: the hit count after * must be 1 or more", item)
			}
			p.fireAt, p.hitsLeft = n, n
		}
		action, length, _ := strings.Cut(action, ":")
		switch action {
		case "delay":
			var err error
			if p.delayRange, err = parseDelay(length); err != nil || counted {
				return nil, fmt.Errorf("invalid failpoint %q: use name=delay:50ms or name=delay:50ms-500ms, without a hit count", item)
			}
		case "fail":
			if p.fail = true; counted {
				return nil, fmt.Errorf("invalid failpoint %q: the fail action applies to every hit: remove the count after *", item)
			}
		case "stop":
			p.signal = syscall.SIGSTOP
		case "kill":
			p.signal = syscall.SIGKILL
		default:
			ok = false
		}
		if !ok || name == "" {
			return nil, fmt.Errorf("invalid failpoint %q: use name=stop, name=kill, name=fail or name=delay:50ms", item)
		}
		points[name] = append(points[name], p)
	}
	return points, nil
}
