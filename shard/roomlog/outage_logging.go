package roomlog

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"
)

const (
	outageEndDelay         = 3 * time.Second  // time without failures before a success ends an outage
	outageResetDelay       = time.Minute      // time without failures after which a failure begins a new outage
	outageReportWindow     = 10 * time.Second // how long Ongoing reports a failure; storage may recover unnoticed while idle
	outageReminderInterval = time.Minute      // an outage this long is unlikely to end by itself
)

// Outage limits logging about storage failures. It logs a warning when an outage begins, an error for each minute
// that it lasts, because an operator must then intervene, and a line when it ends. All other failures are logged at
// Debug.
type Outage struct {
	logger      *slog.Logger
	failureMsg  string // logged when storage fails; empty logs nothing
	recoveryMsg string // message for the end of an outage; empty disables it

	failing atomic.Bool // an outage is in progress; while false, Observe(nil) takes no lock

	mu                        sync.Mutex
	firstFailure, lastFailure time.Time // first and latest failure of the current outage
	lastReminder              time.Time // when the outage was last logged above Debug level
	firstErr                  error     // the error that began the outage
}

// NewOutage returns an Outage that logs failureMsg for failures and recoveryMsg on recovery. An empty message is not
// logged.
func NewOutage(logger *slog.Logger, failureMsg, recoveryMsg string) *Outage {
	return &Outage{logger: logger, failureMsg: failureMsg, recoveryMsg: recoveryMsg}
}

// Observe records the result of a storage call; err is nil on success. Cancelled calls are ignored. logAttrs holds
// key-value pairs for the log line.
func (o *Outage) Observe(err error, logAttrs ...any) {
	if err == nil && !o.failing.Load() || errors.Is(err, context.Canceled) {
		return
	}
	now := time.Now()
	o.mu.Lock()
	defer o.mu.Unlock()
	quiet := now.Sub(o.lastFailure)
	if err == nil {
		if o.failing.Load() && quiet >= outageEndDelay {
			o.failing.Store(false)
			o.log(slog.LevelInfo, o.recoveryMsg, append(logAttrs, "away", o.lastFailure.Sub(o.firstFailure).Round(time.Millisecond)))
		}
		return
	}
	level, logAttrs := slog.LevelDebug, append(logAttrs, "err", err)
	switch {
	case !o.failing.Load() || quiet >= outageResetDelay:
		o.failing.Store(true)
		o.firstFailure, o.firstErr, o.lastReminder, level = now, err, now, slog.LevelWarn
	case now.Sub(o.lastReminder) >= outageReminderInterval:
		o.lastReminder, level, logAttrs = now, slog.LevelError, append(logAttrs, "for", now.Sub(o.firstFailure).Round(time.Second))
	}
	o.lastFailure = now
	o.log(level, o.failureMsg, logAttrs)
}

// Active reports whether an outage has begun and Observe has not yet seen it end.
func (o *Outage) Active() bool { return o.failing.Load() }

// Ongoing returns the start time and first error of the current outage. healthySince is when the caller last found
// the store healthy. The error is nil if there is no outage, or if the latest failure happened before healthySince or
// more than outageReportWindow ago.
func (o *Outage) Ongoing(healthySince time.Time) (since time.Time, err error) {
	if !o.failing.Load() {
		return since, nil
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if time.Since(o.lastFailure) > outageReportWindow || o.lastFailure.Before(healthySince) {
		return since, nil
	}
	return o.firstFailure, o.firstErr
}

// log logs text, unless it is empty.
func (o *Outage) log(level slog.Level, text string, logAttrs []any) {
	if text != "" {
		o.logger.Log(context.Background(), level, text, logAttrs...)
	}
}
