package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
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
		if err := checkBlockable(typed[i]); err != nil {
			return usagef("%s", err)
		}
	}
	return withRooms(c, time.Now().Add(-c.Duration("last")), func(ctx context.Context, u *undoing) error {
		names, older, uncertain, err := u.choose(ctx, typed)
		if err != nil {
			return err
		}
		var skipped error
		if len(uncertain) > 0 {
			skipped = fmt.Errorf("skipped: %s; to remove any of them, name them after px people out", describeUncertain(uncertain))
		}
		if len(names) == 0 {
			return cmp.Or(skipped, errors.New("no recent guests or new accounts match; px people arrivals lists recent logins"))
		}
		deeds, err := u.deeds(ctx, names)
		if err != nil {
			return err
		}
		effects := []string{fmt.Sprintf("this puts out %s (%s), and deletes what they did in the last %s: %s", count(len(names), "name"), some(c, names), comms.InWords(c.Duration("last")), sumOf(deeds)+alone(deeds))}
		if len(older) > 0 {
			effects = append(effects, fmt.Sprintf("%s came, too, with older names, and stay (%s); name them to put them out", count(len(older), "other"), some(c, older)))
		}
		if skipped != nil {
			effects = append(effects, describeUncertain(uncertain)+"; they stay")
		}
		if len(typed) == 0 {
			effects = append(effects, "in a young cluster, friends' names are new, too; px people out eve puts out eve alone")
		}
		if err := logAndConfirm(c, "Do it?", effects...); err != nil {
			return err
		}
		rejected, err := u.block(ctx, names)
		if err != nil {
			return err
		}
		if err := u.undo(ctx, names, endRaid); err != nil {
			return err
		}
		fmt.Printf("%s put out\n", count(len(names)-len(rejected), "name"))
		return errors.Join(append(rejected, skipped)...)
	})
}

// choose returns the users to remove: the typed ones, or else all newcomers. names maps each to whether it is an account.
// Older accounts among the newcomers stay, and so do the uncertain ones (see newcomers).
func (u *undoing) choose(ctx context.Context, typed []string) (names, older map[string]bool, uncertain []string, err error) {
	names, older = map[string]bool{}, map[string]bool{}
	if len(typed) > 0 {
		for _, name := range typed {
			names[name] = u.names.Claimed(name)
		}
		_, err := networksOf(u.operator.c.StringSlice("address"))
		return names, nil, nil, err
	}
	all, uncertain, err := u.newcomers(ctx)
	for _, n := range all {
		if n.isNew(u.since) {
			names[n.User] = n.Own
		} else {
			older[n.User] = true
		}
	}
	return names, older, uncertain, err
}

// some lists the first few names, or all in a dry run.
func some(c *cli.Context, names map[string]bool) string {
	const few = 5
	sorted := slices.Sorted(maps.Keys(names))
	if len(sorted) > few && !c.Bool("dry-run") {
		return strings.Join(sorted[:few], ", ") + " ..."
	}
	return strings.Join(sorted, ", ")
}

// block blocks the names, those of guests for a day. A name that the cluster refuses to block does not stop the others:
// rejected has an error for each.
func (u *undoing) block(ctx context.Context, names map[string]bool) (rejected []error, err error) {
	var mu sync.Mutex
	var tasks []func() error
	for name, own := range names {
		change := comms.ChangeName{User: name, Do: comms.BlockName, Why: u.operator.c.String("why")}
		if !own {
			change.Value = outFor.String()
		}
		tasks = append(tasks, func() error {
			err := u.operator.change(ctx, u.session, change)
			var refused *comms.Error
			if !errors.As(err, &refused) {
				return err
			}
			// These two codes mean that a look-alike name is blocked or registered, which makes this one unusable too.
			if refused.Code != comms.CodeNameBlocked && refused.Code != comms.CodeNameTaken {
				mu.Lock()
				defer mu.Unlock()
				rejected = append(rejected, fmt.Errorf("the messages of %s are deleted, but the name cannot be blocked: %w", name, err))
			}
			return nil
		})
	}
	err = together(tasks)
	return rejected, err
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
	said, rooms, reactions, invitations, reports := 0, 0, 0, 0, 0
	for _, d := range deeds {
		if d.Made {
			said++
		}
		if len(d.Said) > 0 || d.Made {
			rooms++
		}
		said, reactions, invitations = said+len(d.Said), reactions+len(d.Reactions), invitations+len(d.Invitations)
		reports += len(d.Reports)
	}
	sum := fmt.Sprintf("%s in %s, %s, %s", count(said, "message"), count(rooms, "room"), count(reactions, "reaction"), count(invitations, "invitation"))
	if reports > 0 {
		sum += ", " + count(reports, "report") + " with copies of their text"
	}
	return sum
}
