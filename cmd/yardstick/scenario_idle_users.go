package main

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client"
	"positivity-exchange/cmd/internal/load/stress"
	"positivity-exchange/comms"
)

// readMarkInterval is the minimum time between a user's read marks.
const readMarkInterval = 500 * time.Millisecond

// measureIdleUserCost measures the cost of a message while many idle users are connected to the same router: either
// each in a separate room, or all in the message's room, where they send read marks to their other clients.
func measureIdleUserCost(b *bench, f *metrics) error {
	talk := mustProfile("latency", b.Duration("duration"))
	err := b.addCPURatio(f, "CPU per delivery, with idle users in other rooms / without", talk,
		[]string{"talk", "--silent", "--sessions", b.String("silent"), "px"}, nil)
	if err != nil {
		return err
	}
	talk.Sessions, talk.Senders, talk.Rate = 10, 1, 4
	read := []string{"read", "--sessions", b.String("readers")}
	return b.addCPURatio(f, "CPU per delivery, with read position sync / without", talk, append(read, "--tell"), read)
}

// addCPURatio adds the ratio of CPU time per delivery between two clusters. people and others are the yardstick
// subcommands that add background users to each; nil adds none. Both clusters run throughout and are measured
// alternately, because the machine's other load changes within a minute.
func (b *bench) addCPURatio(f *metrics, name string, talk stress.Profile, people, others []string) error {
	const turns = 3
	t := b.pxCluster(1, "")
	t.public = b.Bool("public")
	var clusters [2]runningTarget
	for i, command := range [][]string{people, others} {
		r, err := t.start(b.Context.Context)
		if err != nil {
			return err
		}
		defer r.stop()
		clusters[i] = r
		if command == nil {
			continue
		}
		p, err := start(b.Context.Context, os.Stderr, b.self, append(slices.Clone(command), r.addr)...)
		if err != nil {
			return err
		}
		defer p.stop()
	}
	var cpu [2]float64
	for range turns {
		for i, r := range clusters {
			result, err := b.load(r, talk)
			if err != nil {
				return err
			}
			cpu[i] += result.CPU + result.OtherCPU
		}
	}
	f.add(name, cpu[0]/cpu[1])
	return nil
}

// readCommand returns the command that keeps registered users in readRoom until the process is terminated. It prints
// a line once all have joined.
func readCommand() *cli.Command {
	return &cli.Command{
		Name: "read", Hidden: true, HideHelpCommand: true, Usage: "join a room through the router at ADDR", ArgsUsage: "ADDR",
		Flags: []cli.Flag{
			&cli.IntFlag{Name: "sessions", Value: 1000, Usage: "connect `N` users"},
			&cli.BoolFlag{Name: "tell", Usage: "report read positions"},
		},
		Action: func(c *cli.Context) error {
			var coming, all sync.WaitGroup
			defer all.Wait()
			errs := make([]error, c.Int("sessions"))
			for n := range errs {
				coming.Add(1)
				all.Go(func() {
					s, err := enterAsReader(c.Context, c.Args().First(), fmt.Sprintf("reader-%d", n))
					errs[n] = err
					coming.Done()
					if err == nil {
						readMessages(c.Context, s, c.Bool("tell"))
					}
				})
			}
			coming.Wait()
			fmt.Fprintln(c.App.Writer, "ready")
			return errors.Join(errs...)
		},
	}
}

// readRoom is the first room that package stress uses.
const readRoom = "stress-0"

// enterAsReader registers an account and joins its personal room and readRoom.
func enterAsReader(ctx context.Context, router, name string) (*client.Session, error) {
	_, key, err := ed25519.GenerateKey(nil)
	if err != nil {
		return nil, err
	}
	s, err := client.Connect(ctx, client.Options{Routers: []string{router}, User: name, Key: key, Claim: true})
	if err != nil {
		return nil, err
	}
	s.Create(ctx, readRoom, "") //nolint:errcheck // the room already exists for all but the first reader
	if err = s.Join(ctx, comms.PersonalRoom(name), nil); err == nil {
		err = s.Join(ctx, readRoom, nil)
	}
	return s, err
}

// readMessages reads messages until ctx is done. If sendReadMarks is set, it sends read marks, as px client does.
func readMessages(ctx context.Context, s *client.Session, sendReadMarks bool) {
	defer context.AfterFunc(ctx, func() { s.Close() })()
	var toldAt time.Time
	for e := range s.Events() {
		m, said := e.(client.Message)
		if !said || m.Room != readRoom || !sendReadMarks || time.Since(toldAt) < readMarkInterval {
			continue
		}
		toldAt = time.Now()
		s.TellRead(ctx, comms.Marks{readRoom: {Read: m.Seq}}) //nolint:errcheck // a later message sends a newer read mark
	}
}
