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

// guestBlockTime is how long a purge blocks a guest's name. It is limited because someone else may want the name
// later.
const outFor = 24 * time.Hour

// runPurge runs px people out. It blocks recent guests and new accounts, or the users named on the command line, and
// deletes their activity within --last. If it is interrupted, running it again resumes the work.
func putOut(c *cli.Context) error {
	typed := c.Args().Tail()
	for i, name := range typed {
		typed[i] = strings.ToLower(name) // Usernames are lower case.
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

// selectUsers returns the users to remove: the typed ones, or else all recent guests and new accounts. names maps
// each to whether it is an account. Older accounts that logged in recently stay, and so do uncertain users (see
// recentLogins).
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

// abbreviateNames lists the first few names, or all of them in a dry run.
func some(c *cli.Context, names map[string]bool) string {
	const few = 5
	sorted := slices.Sorted(maps.Keys(names))
	if len(sorted) > few && !c.Bool("dry-run") {
		return strings.Join(sorted[:few], ", ") + " ..."
	}
	return strings.Join(sorted, ", ")
}

// block blocks accounts permanently and guests for guestBlockTime. A name that the cluster refuses to block does not
// stop the others: rejected has an error for each such name.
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

// purgeFacts returns the facts that revert the activity in one room. A room that only the purged users have used is
// closed.
func endRaid(d roomlog.Deeds) []comms.Fact {
	if d.Alone {
		return []comms.Fact{{Key: comms.FactClosed, Value: "yes"}}
	}
	return d.Undoing()
}

// describeClosedRooms returns a clause with the number of rooms that purgeFacts closes.
func alone(deeds []roomlog.Deeds) string {
	n := 0
	for _, d := range deeds {
		if d.Alone {
			n++
		}
	}
	return ", " + count(n, "room") + " in which nobody else spoke"
}

// describeActivity summarizes how much a purge or deletion removes.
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
