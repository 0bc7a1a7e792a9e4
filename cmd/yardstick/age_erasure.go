package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/resources/ctxtime"
)

// On NATS, each erased version of a message rewrites a block. This file has the steps of the age scenario that produce
// thousands of versions to erase, or to keep.

const (
	streamedAnswers, answerBytes, editsPerAnswer = 200, 8000, 50
	streamingRooms                               = 40
	editPause                                    = 260 * time.Millisecond // just within the rate limit
	// quietTime is the idle minute after which a shard starts erasing, and checkTime suffices to look at all versions.
	quietTime, checkTime = time.Minute, 15 * time.Second

	backlogSize, backlogRooms = 5000, 10
	backlogTime               = 5 * time.Minute
	// openingPause lets a quiet room be unloaded before its next turn.
	openingPause = 5 * time.Second
)

// stream lets an agent stream its answers by editing. All rooms are in one stream, which is the worst case for its cache.
func (r *ageRun) stream(int) error {
	before, err := storedBytes(r.cluster.config(0).Data, r.cluster.servers[0].pid())
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(r.ctx)
	defer cancel()
	rebuilds := make(chan int, 1)
	go func() { rebuilds <- countRebuilds(ctx, r.cluster.config(0).Data) }()
	var agents errgroup.Group
	for n, started := 0, 0; started < streamingRooms; n++ {
		room := fmt.Sprint("answers-", n)
		if id := membership.Partition(room); id%8 == 0 && id > 2*bystanderRooms {
			agents.Go(func() error { return r.streamAnswers(room) })
			started++
		}
	}
	if err := agents.Wait(); err != nil {
		return err
	}
	if err := ctxtime.Sleep(ctx, quietTime+checkTime); err != nil {
		return err
	}
	cancel()
	after, err := storedBytes(r.cluster.config(0).Data, r.cluster.servers[0].pid())
	r.results.add("streaming, MB more on a server's disk", float64(after-before)/1e6)
	r.results.add("streaming, cache rebuilds of a server", float64(<-rebuilds))
	return cmp.Or(err, r.addBacklog("streaming"))
}

func (r *ageRun) streamAnswers(room string) error {
	agent, err := r.cluster.signIn(r.ctx, "agent")
	if err != nil {
		return err
	}
	defer agent.Close()
	if err := cmp.Or(agent.Create(r.ctx, room, ""), agent.Join(r.ctx, room, nil)); err != nil {
		return err
	}
	text := strings.Repeat("an answer ", answerBytes/10)
	for range streamedAnswers / streamingRooms {
		m, err := agent.Send(r.ctx, room, text[:2])
		for n := 1; n <= editsPerAnswer && err == nil; n++ {
			err = cmp.Or(ctxtime.Sleep(r.ctx, editPause), agent.Edit(r.ctx, room, m.Seq, text[:n*answerBytes/editsPerAnswer]+"▉"))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// countRebuilds counts how often a machine's read caches are replaced, until ctx ends.
func countRebuilds(ctx context.Context, data string) (count int) {
	salts := map[string][4]byte{} // Each cache file starts with a random salt.
	for ctxtime.Sleep(ctx, 250*time.Millisecond) == nil {
		paths, _ := filepath.Glob(filepath.Join(data, "store/check/read-cache/*.items")) // The pattern is valid.
		for _, path := range paths {
			file, err := os.Open(path)
			if err != nil {
				continue
			}
			var salt [4]byte
			if _, err := file.Read(salt[:]); err == nil {
				if former, isKnown := salts[path]; isKnown && former != salt {
					count++
				}
				salts[path] = salt
			}
			file.Close()
		}
	}
	return count
}

// deleteOldMessages creates the backlog, and measures the usual time of opening a room until its erasure starts.
func (r *ageRun) deleteOldMessages() error {
	rooms := min(backlogRooms, max(r.messages/messagesPerRoom/10, 1))
	for n := range rooms {
		var seqs []uint64
		for from := uint64(1); len(seqs) < backlogSize/rooms; {
			page, err := r.user.History(r.ctx, comms.History{Room: busyRoom(n), From: from, Limit: 100})
			if err != nil || len(page.Records) == 0 {
				return cmp.Or(err, fmt.Errorf("#%s has too few messages for the backlog", busyRoom(n)))
			}
			for _, m := range page.Records {
				if _, isSetting := m.Fields.Fact(); !isSetting {
					seqs = append(seqs, m.Seq)
				}
				from = m.Seq + 1
			}
		}
		for batch := range slices.Chunk(seqs[:backlogSize/rooms], comms.MaxChanged) {
			if err := r.user.Delete(r.ctx, busyRoom(n), batch...); err != nil {
				return err
			}
		}
	}
	return r.timeOpenings("backlog, usual opening ms", quietTime-openingPause)
}

// openDuringBacklog opens rooms while the shards erase.
func (r *ageRun) openDuringBacklog(int) error {
	return cmp.Or(r.timeOpenings("backlog, opening ms", backlogTime), r.addBacklog("backlog"))
}

// timeOpenings keeps opening the quiet rooms for a while, and adds the median time to the results.
func (r *ageRun) timeOpenings(name string, period time.Duration) error {
	var took []float64
	for range period / openingPause {
		if err := ctxtime.Sleep(r.ctx, openingPause); err != nil {
			return err
		}
		r.openings++
		s, err := r.cluster.signIn(r.ctx, "user0")
		if err != nil {
			return err
		}
		began := time.Now()
		err = openQuietRoom(r.ctx, s, quietRoom(r.openings%quietRooms))
		took = append(took, ms(time.Since(began)))
		s.Close()
		if err != nil {
			return err
		}
	}
	_, median, _ := minMedianMax(took)
	r.results.add(name, median)
	return nil
}

// addBacklog adds the erasure backlog of all shards to the results of a step.
func (r *ageRun) addBacklog(step string) error {
	report, err := r.user.Status(r.ctx)
	var left int
	for _, m := range report.Members {
		left += m.Unerased
	}
	r.results.add(step+", erasures left", float64(left))
	return err
}
