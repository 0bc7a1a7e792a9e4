package filetransfer

import (
	"fmt"
	"time"

	"positivity-exchange/comms"
)

// Progress is the state of a transfer.
type Progress struct {
	Verb        string // "uploading" or "downloading"
	Name        string
	Done, Total int64
}

// String returns a text such as "uploading shot.png: 40% of 1.2 MB".
func (p Progress) String() string {
	return fmt.Sprintf("%s %s: %d%% of %s", p.Verb, p.Name, p.Done*100/max(p.Total, 1), comms.FormatSize(p.Total))
}

// Throttle returns a function that calls show at most once per interval, and not during the first, so that a fast
// transfer shows no progress at all.
func Throttle(interval time.Duration, show func(Progress)) func(Progress) {
	last := time.Now()
	return func(p Progress) {
		if time.Since(last) >= interval {
			last = time.Now()
			show(p)
		}
	}
}
