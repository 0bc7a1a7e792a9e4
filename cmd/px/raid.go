package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
)

// outFor is how long guests' names stay blocked: others may want them later.
const outFor = 24 * time.Hour

// putOut puts out who came lately, or the people that the command line names, and deletes what they have said and done
// in that time. Run again, it goes on where it was interrupted.
func putOut(c *cli.Context) error {
	typed := c.Args().Tail()
	for i, name := range typed {
		typed[i] = strings.ToLower(name) // all names have small letters
		if err := comms.CheckUserName(typed[i]); err != nil {
			return usagef("%s", err)
		}
	}
	return withRooms(c, time.Now().Add(-c.Duration("last")), func(ctx context.Context, u *undoing) error {
		names, older, err := u.choose(ctx, typed)
		if err != nil || len(names) == 0 {
			return cmp.Or(err, errors.New("nobody has come whom that would put out; px people arrivals lists who came"))
		}
		deeds, err := u.deeds(ctx, names)
		if err != nil {
			return err
		}
		effects := []string{fmt.Sprintf("this puts out %s (%s), and deletes what they did in the last %s: %s", count(len(names), "name"), some(names), comms.InWords(c.Duration("last")), sumOf(deeds)+alone(deeds))}
		if len(older) > 0 {
			effects = append(effects, fmt.Sprintf("%s came, too, with older names, and stay (%s); name them to put them out", count(len(older), "other"), some(older)))
		}
		if len(typed) == 0 {
			effects = append(effects, "in a young cluster, friends' names are new, too; px people out eve puts out eve alone")
		}
		if err := logAndConfirm(c, "Do it?", effects...); err != nil {
			return err
		}
		if err := u.block(ctx, names); err != nil {
			return err
		}
		if err := u.undo(ctx, names, endRaid); err != nil {
			return err
		}
		fmt.Printf("%s put out\n", count(len(names), "name"))
		return nil
	})
}

// choose returns whom to put out: those that are typed, else all who came lately. Older names among these stay.
func (u *undoing) choose(ctx context.Context, typed []string) (names map[string]bool, older map[string]bool, err error) {
	names, older = map[string]bool{}, map[string]bool{} // by name: it belongs to somebody
	all, err := u.operator.newcomers(ctx, u.session, u.names)
	for _, n := range all {
		switch {
		case slices.Contains(typed, n.User):
			names[n.User] = n.Own
		case len(typed) > 0:
		case n.isNew(u.since):
			names[n.User] = n.Own
		default:
			older[n.User] = true
		}
	}
	for _, name := range typed {
		if _, known := names[name]; !known {
			names[name] = u.names.Claimed(name)
		}
	}
	return names, older, err
}

// some names a few people.
func some(names map[string]bool) string {
	var few []string
	for name := range names {
		if few = append(few, name); len(few) == 5 && len(names) > 5 {
			slices.Sort(few)
			return strings.Join(few, ", ") + " ..."
		}
	}
	slices.Sort(few)
	return strings.Join(few, ", ")
}

// block has nobody use the names any more: those of guests for a day.
func (u *undoing) block(ctx context.Context, names map[string]bool) error {
	var tasks []func() error
	for name, own := range names {
		change := comms.ChangeName{User: name, Do: comms.BlockName, Why: u.operator.c.String("why")}
		if !own {
			change.Value = outFor.String()
		}
		tasks = append(tasks, func() error { return u.operator.change(ctx, u.session, change) })
	}
	return together(tasks)
}

// endRaid returns the facts that undo what was done in a raid. They close rooms that nobody else has used.
func endRaid(d roomlog.Deeds) []comms.Fact {
	if d.Alone {
		return []comms.Fact{{Key: comms.FactClosed, Value: "yes"}}
	}
	return d.Undoing()
}

// alone says how many rooms endRaid closes.
func alone(deeds []roomlog.Deeds) string {
	n := 0
	for _, d := range deeds {
		if d.Alone {
			n++
		}
	}
	return ", " + count(n, "room") + " in which nobody else spoke"
}

// sumOf says how much there is to undo.
func sumOf(deeds []roomlog.Deeds) string {
	said, rooms, reactions, invitations := 0, 0, 0, 0
	for _, d := range deeds {
		if d.Made {
			said++
		}
		if len(d.Said) > 0 || d.Made {
			rooms++
		}
		said, reactions, invitations = said+len(d.Said), reactions+len(d.Reactions), invitations+len(d.Invitations)
	}
	return fmt.Sprintf("%s in %s, %s, %s", count(said, "message"), count(rooms, "room"), count(reactions, "reaction"), count(invitations, "invitation"))
}
