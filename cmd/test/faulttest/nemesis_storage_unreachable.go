package faulttest

import (
	"context"
	"errors"
	"fmt"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/cmd/internal/load/checker"
	"positivity-exchange/cmd/test/faulttest/netns"
	"positivity-exchange/comms"
)

// storageCutLimit is how long a shard that is disconnected from storage may leave a message unanswered.
const storageCutLimit = 3 * time.Second

func storageCutNemeses() []Nemesis {
	return []Nemesis{
		{Name: "log-cut", SkipReason: needsNetworkStorage, MinLength: 6 * time.Second, MaxLength: 10 * time.Second, Limits: Limits{Max: storageCutLimit}, OtherRoomLimits: bystanderLimits, Run: cutShardFromStorage},
	}
}

func needsNetworkStorage(c *Cluster) string {
	if len(c.opts.NATS) == 0 {
		return "its log is no server's"
	}
	return needsNetwork(c)
}

// cutShardFromStorage cuts a shard off from all its storage servers. Gossip and clients still reach it.
func cutShardFromStorage(ctx context.Context, e *Episode) error {
	room := e.Load.Rooms()[e.Rand.IntN(len(e.Load.Rooms()))]
	p, err := e.ClaimOwnerOf(room)
	if err != nil {
		return err
	}
	site := e.Cluster.opts.Site
	var ports []int
	for _, s := range e.Cluster.NATS() {
		ports = append(ports, s.Config.Port)
	}
	asking, cancel := context.WithTimeout(ctx, e.Length+convergeTimeout)
	defer cancel()
	person, err := e.Load.connect(asking, "cut-off")
	if err != nil {
		return err
	}
	defer person.Close()
	if err := person.Join(asking, room, nil); err != nil {
		return err
	}
	e.RecordStart(p.Name)
	heal, err := site.Net.Cut(netns.Cut{From: site.addrs(p), To: []string{site.Net.Host()}, Both: true, Ports: ports})
	if err != nil {
		return err
	}
	cut := time.Now()
	what, took, err := e.Load.postAndTime(asking, person, room, p.Name)
	e.RecordTiming("a message was "+what, took, storageCutLimit)
	sleep(ctx, time.Until(cut.Add(e.Length)))
	return errors.Join(err, heal(), e.awaitAgreedTable(ctx))
}

// postAndTime posts a message to a room that shard serves. It returns a description of the first response, which may
// be a redirect to another shard, and its latency. It blocks until the message is acknowledged or rejected.
func (l *Load) postAndTime(ctx context.Context, s *client.Session, room, shard string) (what string, took time.Duration, err error) {
	id, content, start := comms.NewIDSource().Next(), "cut off", time.Now()
	event := func(kind checker.Kind, e checker.Event) {
		e.Kind, e.Room, e.Who, e.ID = kind, room, s.User(), id
		l.history.Add(e)
	}
	event(checker.Send, checker.Event{Hash: checker.Hash(content)})
	if err := s.Repost(room, content, id, 0); err != nil {
		return "", 0, err
	}
	told := func(now string) {
		if what == "" {
			what, took = now, time.Since(start)
		}
	}
	for {
		select {
		case <-ctx.Done():
			event(checker.Unknown, checker.Event{})
			return what, took, fmt.Errorf("a message to %s, whose log is cut, has no outcome: %w", shard, ctx.Err())
		case e := <-s.Events():
			switch e := e.(type) {
			case client.Message:
				if e.Mine {
					told("acknowledged")
					event(checker.Ack, checker.Event{Seq: e.Seq, Epoch: e.Epoch, Hash: checker.Hash(e.Content)})
					return what, took, nil
				}
			case client.SendFailed:
				told("refused")
				event(checker.Error, checker.Event{Code: fmt.Sprint(e.Err)})
				return what, took, nil
			case client.RoomLink:
				if e.State == client.LinkUp && e.Shard != shard {
					told("sent on to " + e.Shard)
				}
			}
		}
	}
}
