package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/ops/admin"
	"positivity-exchange/comms"
)

func deleteCommand() *cli.Command {
	return &cli.Command{
		Name: "delete", Usage: "delete a message, or a user's recent messages",
		UsageText: "px delete [OPTIONS] ROOM NUMBER\npx delete [OPTIONS] ROOM --from NAME --last TIME\nexample: px delete general 1234\nexample: px delete general --from eve --last 10m",
		Description: "The deleted text disappears for all readers immediately. It is erased from storage within a day, but remains in backups. " +
			"To delete a topic, pass the message number of the topic change. If you delete the current topic, the room returns to " +
			"the most recent topic by a different author.\n\n" +
			"Requires the cluster secret or --user. The account given with --user must be the message's author, a room owner or an operator. In a terminal, px delete " +
			"prompts for confirmation.",
		Flags: append(slices.Concat(secretFlags(), cmdline.ConfirmFlags()), cmdline.RoomFlag(), routerFlag(), authorFlag(), keyFlag(),
			cmdline.StringFlag("from", "", "delete the recent messages of user `NAME`; requires --last"),
			cmdline.TimeFlag("last", 0, "with --from: delete the messages sent within the last `TIME`, such as 10m or 2d")),
		Action: runDelete,
	}
}

func runDelete(c *cli.Context) error {
	from, last := c.String("from"), c.Duration("last")
	var room string
	var seq uint64
	var err error
	switch {
	case c.Args().Len() == 2 && from == "" && last == 0:
		room, seq, err = messageArgs(c, asModerator)
	case c.Args().Len() == 1 && from != "" && last > 0:
		room, err = parseRoom(c, c.Args().First(), asModerator)
	default:
		err = cmdline.Usagef("px delete requires a room and a message number, or a room with --from and --last; px delete --help shows examples")
	}
	if err != nil {
		return err
	}
	l, err := logIn(c.Context, c, asModerator, client.Options{EventBuffer: -1})
	if err != nil {
		return err
	}
	defer l.session.Close()
	d := deletion{c, l, room}
	var seqs []uint64
	if from != "" {
		seqs, err = d.confirmRecent(from, last)
	} else {
		seqs, err = d.confirmMessage(seq)
	}
	if err != nil {
		return err
	}
	if err := d.delete(seqs); err != nil {
		return err
	}
	if from != "" {
		fmt.Printf("%s deleted\n", count(len(seqs), "message"))
	}
	return nil
}

// deletion holds the state of one run of px delete.
type deletion struct {
	c      *cli.Context
	access admin.Access
	room   string
}

// history fetches a page of the room's history.
func (d *deletion) history(q comms.History) (page comms.HistoryPage, err error) {
	err = d.requestWithTimeout(func(ctx context.Context) (err error) {
		page, err = d.access.History(ctx, q)
		return err
	})
	return page, err
}

// confirmRecent returns the sequence numbers of a user's recent messages, once their deletion is confirmed.
func (d *deletion) confirmRecent(user string, last time.Duration) ([]uint64, error) {
	since := time.Now().Add(-last)
	seqs, err := client.SaidBy(d.room, user, since, d.history)
	if err == nil {
		err = cmdline.Confirm(d.c, "Continue?", fmt.Sprintf("this deletes everything that %s posted in #%s in the last %s: %s", user, d.room, comms.InWords(last), count(len(seqs), "message")))
	}
	if err == nil && cmdline.Prompts(d.c) { // Search again, because the user may have posted more while the prompt was open.
		return client.SaidBy(d.room, user, since, d.history)
	}
	return seqs, err
}

// confirmMessage returns the sequence numbers of all parts of a message, once its deletion is confirmed.
func (d *deletion) confirmMessage(seq uint64) (seqs []uint64, err error) {
	records, err := client.PartsOf(d.room, seq, d.history)
	if err != nil {
		return nil, err
	}
	effect := fmt.Sprintf("#%s has no message %d to delete", d.room, seq)
	if len(records) > 0 && records[0].User != "" {
		_, text, _ := records[0].Answer()
		effect = fmt.Sprintf("this deletes message %d in #%s, from %s: %.60q", seq, d.room, records[0].User, text)
	}
	for _, rec := range records {
		seqs = append(seqs, rec.Seq)
	}
	return seqs, cmdline.Confirm(d.c, "Continue?", effect)
}

// delete deletes messages from the room, in batches.
func (d *deletion) delete(seqs []uint64) error {
	slices.Sort(seqs)
	for some := range slices.Chunk(seqs, comms.MaxChanged) {
		remove := func(ctx context.Context) error {
			return d.access.SetFactBecause(ctx, d.room, comms.DeletionOf(some...), "")
		}
		if err := d.requestWithTimeout(remove); err != nil {
			return err
		}
	}
	return nil
}

// requestWithTimeout runs one request to the room's shard. Each request has its own timeout, because deleting a flood
// requires many.
func (d *deletion) requestWithTimeout(ask func(context.Context) error) error {
	defer startWaitNotice(d.c, shardWaitText(d.room)).Stop()
	return askWithTimeout(d.c, d.room, ask)
}
