package roomlog_test

import (
	"bytes"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/shard/roomlog"
)

// A long outage needs an operator, who may read only errors, and only recent ones. It is therefore logged as an error
// once a minute, and not in between.
func TestLastingOutageIsLoggedEveryMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var logged bytes.Buffer
		outage := roomlog.NewOutage(slog.New(slog.NewTextHandler(&logged, nil)), "cut off", "back")
		observe := func(err error, d time.Duration) {
			for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(500 * time.Millisecond) {
				outage.Observe(err, "disk", "d")
			}
		}
		for name, c := range map[string]struct {
			lasts        time.Duration
			warn, errors int
		}{
			"a moment":      {10 * time.Second, 1, 0},
			"three minutes": {190 * time.Second, 1, 3},
		} {
			logged.Reset()
			observe(errors.New("disk full"), c.lasts)
			observe(nil, 10*time.Second)
			count := func(description string) int { return strings.Count(logged.String(), description) }
			if count("level=WARN msg=\"cut off\"") != c.warn || count("level=ERROR msg=\"cut off\"") != c.errors || count("level=INFO msg=back") != 1 || count("\n") != c.warn+c.errors+1 {
				t.Errorf("%s:\n%s", name, logged.String())
			}
			if c.errors > 0 && !strings.Contains(logged.String(), "for=1m0s") {
				t.Errorf("%s: the duration is not logged:\n%s", name, logged.String())
			}
			time.Sleep(2 * time.Minute)
		}
	})
}

func TestOutageEndsOnSuccessOrInactivity(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := roomlog.NewOutage(slog.New(slog.DiscardHandler), "", "")
		first, began := errors.New("disk full"), time.Now()
		o.Observe(first)
		time.Sleep(5 * time.Second)
		o.Observe(errors.New("another"))
		if since, err := o.Ongoing(began); err != first || !since.Equal(began) {
			t.Errorf("%v since %s", err, since)
		}
		time.Sleep(time.Second)
		if _, err := o.Ongoing(time.Now()); err != nil {
			t.Errorf("after the store was repaired: %v", err)
		}
		time.Sleep(time.Minute)
		if _, err := o.Ongoing(began); err != nil {
			t.Errorf("a minute after the last failure: %v", err)
		}
		o.Observe(first)
		time.Sleep(4 * time.Second)
		o.Observe(nil)
		if _, err := o.Ongoing(began); err != nil {
			t.Errorf("after a success: %v", err)
		}
	})
}
