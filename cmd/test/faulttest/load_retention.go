package faulttest

import (
	"context"
	"crypto/ed25519"
	"fmt"
	"strconv"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/cmd/internal/load/checker"
	"positivity-exchange/comms"
)

// retentionRoom is a room with traffic whose messages expire after retentionPeriod.
const (
	retentionRoom   = "forgetful"
	retentionPeriod = 2 * time.Second
)

// createRetentionRoom creates retentionRoom. It adds the records of the setup to the history, because no writer sent
// them and the checker would otherwise reject them.
func (l *Load) createRetentionRoom(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	_, key, err := ed25519.GenerateKey(nil)
	if err != nil {
		return err
	}
	owner, err := client.Connect(ctx, client.Options{Routers: l.routers, User: "forgetful-owner", Key: key, Claim: true})
	if err != nil {
		return err
	}
	defer owner.Close()
	discardEvents(owner)
	if err := createRoom(ctx, owner, retentionRoom); err != nil {
		return err
	}
	if err := owner.SetFact(ctx, retentionRoom, comms.Fact{Key: comms.FactKeeps, Value: strconv.FormatInt(retentionPeriod.Milliseconds(), 10)}); err != nil {
		return fmt.Errorf("#%s: %w", retentionRoom, err)
	}
	page, err := owner.History(ctx, comms.History{Room: retentionRoom, From: 1, Limit: comms.MaxPage})
	if err != nil {
		return err
	}
	for _, set := range page.Records {
		record := checker.Event{Kind: checker.Send, Room: retentionRoom, Who: set.User, ID: set.ID, Hash: checker.Hash(set.Content)}
		l.history.Add(record)
		record.Kind, record.Seq, record.Epoch = checker.Ack, set.Seq, set.Epoch
		l.history.Add(record)
	}
	l.history.Add(checker.Event{Kind: checker.Keeps, Room: retentionRoom, Who: owner.User(), Seq: uint64(retentionPeriod.Milliseconds())})
	return nil
}
