package faulttest

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"time"
)

// Names of the files that arm the append failpoints; see package shard/failpoint.
const (
	armSlow   = "append-slow"
	armRefuse = "append-refuse"
	armLose   = "append-lose"
)

// appendFailpoints returns the settings of the failpoints that delay or fail appends while their files exist.
func appendFailpoints(folder string) (env string) {
	for _, a := range []struct{ place, file string }{
		{"roomlog.append.beforeBegin=delay:700ms-1200ms", armSlow},
		{"roomlog.append.refuse=fail", armRefuse},
		{"roomlog.append.lose=fail", armLose},
	} {
		env += a.place + "@" + filepath.Join(folder, a.file) + ";"
	}
	return env
}

func appendNemeses() []Nemesis {
	return []Nemesis{
		{Name: "refuse", MinLength: time.Second, MaxLength: 3 * time.Second, Limits: Limits{Max: 5 * time.Second}, OtherRoomLimits: bystanderLimits, NoMoves: true, Run: failAppend(armSlow, armRefuse)},
		{Name: "lose-answer", MinLength: time.Second, MaxLength: 3 * time.Second, Limits: bystanderLimits, OtherRoomLimits: bystanderLimits, NoMoves: true, Run: failAppend(armLose)},
	}
}

// failAppend arms the failpoints on the hot room's owner until one append has failed. With armSlow, appends are also
// delayed, so that a writer has sent more messages by the time it learns that one was rejected.
func failAppend(files ...string) func(context.Context, *Episode) error {
	return func(ctx context.Context, e *Episode) error {
		p, err := e.ClaimOwnerOf(e.Load.HotRoom())
		if err != nil {
			return err
		}
		failed := func() int { return strings.Count(p.Logged(), ": fail\n") }
		before := failed()
		disarm := func() {
			for _, name := range files {
				p.disarm(name)
			}
		}
		defer disarm()
		e.RecordStart(p.Name)
		for _, name := range files {
			if err := p.arm(name); err != nil {
				return err
			}
		}
		err = waitFor(ctx, 5*time.Second, "append that fails", func() bool { return failed() > before })
		disarm()
		sleep(ctx, e.Length)
		if err != nil {
			return fmt.Errorf("of %s: %w", p.Name, err)
		}
		return nil
	}
}
