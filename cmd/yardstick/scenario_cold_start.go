package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/membership"
)

// measureColdStart starts a shard on a full store, and reads the newest page of 40 rooms that are not loaded, each in a
// different partition.
func measureColdStart(b *bench, f *metrics) error {
	rooms := roomPerPartition()
	store := filepath.Join(b.dir, "full")
	if b.turn == 0 {
		if err := fillStore(b.Context.Context, store, rooms, storedMessages/membership.Partitions, numberedText); err != nil {
			return err
		}
	}
	r, err := b.pxCluster(1, store).start(b.Context.Context)
	if err != nil {
		return err
	}
	defer r.stop()
	ctx, cancel := context.WithTimeout(b.Context.Context, time.Minute)
	defer cancel()
	ticket, err := r.dialect.Login(ctx, "reader")
	if err != nil {
		return err
	}
	nc, err := r.dialect.Connect(ctx, r.shardAddr, "reader", ticket)
	if err != nil {
		return err
	}
	conn := comms.NewClientConn(nc)
	defer conn.Close()
	var slowest time.Duration
	for _, room := range rooms[:40] {
		asked := time.Now()
		page, err := request[comms.HistoryPage](conn, comms.History{Room: room, Before: comms.MaxSeq, Limit: 50})
		if err != nil {
			return fmt.Errorf("history of #%s: %w", room, err)
		}
		slowest = max(slowest, time.Since(asked))
		if len(page.Records) != 50 {
			return fmt.Errorf("#%s: the history page has %d records instead of 50", room, len(page.Records))
		}
	}
	f.add("ms from process start until the shard is ready", ms(r.shardReady))
	f.add("ms to read a history page of an unloaded room, slowest of 40", ms(slowest))
	return nil
}

func ms(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }

// request sends a command and waits for its response, an event of type E.
func request[E comms.Event](conn *comms.Conn, c comms.Command) (answer E, err error) {
	if err := conn.WriteCommand(c); err != nil {
		return answer, err
	}
	for {
		event, err := conn.ReadEvent()
		if err != nil {
			return answer, err
		}
		switch event := event.(type) {
		case E:
			return event, nil
		case comms.Error:
			return answer, &event
		case comms.Redirect:
			return answer, errors.New("redirected to another shard")
		}
	}
}
