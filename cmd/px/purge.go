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

	"positivity-exchange/client"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
)

// purge holds the state of a command that finds, and usually deletes, user activity since a given time.
type purge struct {
	operator *operator
	session  *client.Session
	log      roomlog.Log
	names    *accounts.Directory
	since    time.Time
}

// withPurge reads the cluster secret, opens storage and an operator session, and calls do. It sets no timeout,
// because there may be a lot to delete.
func withPurge(c *cli.Context, since time.Time, do func(context.Context, *purge) error) error {
	operator, err := newOperator(c)
	if err != nil {
		return err
	}
	log, err := openLog(c)
	if err != nil {
		return err
	}
	defer log.Close() //nolint:errcheck // only read
	p := &purge{operator: operator, log: log, names: accounts.New(), since: since}
	if err := roomlog.ReadAccounts(c.Context, log, membership.Partition(accounts.Room), p.names); err != nil {
		return err
	}
	if p.session, err = operator.connect(); err != nil {
		return err
	}
	defer p.session.Close() //nolint:errcheck // never fails
	return do(c.Context, p)
}

// guestBlockTime is how long a purge blocks a guest's name. It is limited because someone else may want the name
// later.
const guestBlockTime = 24 * time.Hour

// runPurge runs px people out. It blocks recent guests and new accounts, or the users named on the command line, and
// deletes their activity within --last. If it is interrupted, running it again resumes the work.
func runPurge(c *cli.Context) error {
	typed := c.Args().Tail()
	for i, name := range typed {
		typed[i] = strings.ToLower(name) // Usernames are lower case.
		if err := checkBlockable(typed[i]); err != nil {
			return cmdline.Usagef("%s", err)
		}
	}
	return withPurge(c, time.Now().Add(-c.Duration("last")), func(ctx context.Context, p *purge) error {
		names, older, uncertain, err := p.selectUsers(ctx, typed)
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
		activity, err := p.findActivity(ctx, names)
		if err != nil {
			return err
		}
		effects := []string{fmt.Sprintf("this puts out %s (%s), and deletes what they did in the last %s: %s", count(len(names), "name"), abbreviateNames(c, names), comms.InWords(c.Duration("last")), describeActivity(activity)+describeClosedRooms(activity))}
		if len(older) > 0 {
			effects = append(effects, fmt.Sprintf("%s came, too, with older names, and stay (%s); name them to put them out", count(len(older), "other"), abbreviateNames(c, older)))
		}
		if skipped != nil {
			effects = append(effects, describeUncertain(uncertain)+"; they stay")
		}
		if len(typed) == 0 {
			effects = append(effects, "in a young cluster, friends' names are new, too; px people out eve puts out eve alone")
		}
		if err := cmdline.LogAndConfirm(c, "Do it?", effects...); err != nil {
			return err
		}
		rejected, err := p.block(ctx, names)
		if err != nil {
			return err
		}
		if err := p.undo(ctx, names, purgeFacts); err != nil {
			return err
		}
		fmt.Printf("%s put out\n", count(len(names)-len(rejected), "name"))
		return errors.Join(append(rejected, skipped)...)
	})
}

// selectUsers returns the users to remove: the typed ones, or else all recent guests and new accounts. names maps
// each to whether it is an account. Older accounts that logged in recently stay, and so do uncertain users (see
// recentLogins).
func (p *purge) selectUsers(ctx context.Context, typed []string) (names, older map[string]bool, uncertain []string, err error) {
	names, older = map[string]bool{}, map[string]bool{}
	if len(typed) > 0 {
		for _, name := range typed {
			names[name] = p.names.Claimed(name)
		}
		_, err := parseNetworks(p.operator.c.StringSlice("address"))
		return names, nil, nil, err
	}
	all, uncertain, err := p.recentLogins(ctx)
	for _, n := range all {
		if n.isNew(p.since) {
			names[n.User] = n.Own
		} else {
			older[n.User] = true
		}
	}
	return names, older, uncertain, err
}

// abbreviateNames lists the first few names, or all of them in a dry run.
func abbreviateNames(c *cli.Context, names map[string]bool) string {
	const few = 5
	sorted := slices.Sorted(maps.Keys(names))
	if len(sorted) > few && !c.Bool("dry-run") {
		return strings.Join(sorted[:few], ", ") + " ..."
	}
	return strings.Join(sorted, ", ")
}

// block blocks accounts permanently and guests for guestBlockTime. A name that the cluster refuses to block does not
// stop the others: rejected has an error for each such name.
func (p *purge) block(ctx context.Context, names map[string]bool) (rejected []error, err error) {
	var mu sync.Mutex
	var tasks []func() error
	for name, own := range names {
		change := comms.ChangeName{User: name, Do: comms.BlockName, Why: p.operator.c.String("why")}
		if !own {
			change.Value = guestBlockTime.String()
		}
		tasks = append(tasks, func() error {
			err := p.operator.change(ctx, p.session, change)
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
	err = runParallel(tasks)
	return rejected, err
}

// purgeFacts returns the facts that revert the activity in one room. A room that only the purged users have used is
// closed.
func purgeFacts(d roomlog.UserActivity) []comms.Fact {
	if d.SoleAuthor {
		return []comms.Fact{{Key: comms.FactClosed, Value: "yes"}}
	}
	return d.UndoFacts()
}

// describeClosedRooms returns a clause with the number of rooms that purgeFacts closes.
func describeClosedRooms(activity []roomlog.UserActivity) string {
	n := 0
	for _, d := range activity {
		if d.SoleAuthor {
			n++
		}
	}
	return ", " + count(n, "room") + " in which nobody else spoke"
}

// describeActivity summarizes how much a purge or deletion removes.
func describeActivity(activity []roomlog.UserActivity) string {
	messages, rooms, reactions, invitations, reports := 0, 0, 0, 0, 0
	for _, d := range activity {
		if d.HasInitialTopic {
			messages++
		}
		if len(d.Messages) > 0 || d.HasInitialTopic {
			rooms++
		}
		messages, reactions, invitations = messages+len(d.Messages), reactions+len(d.Reactions), invitations+len(d.Invitations)
		reports += len(d.Reports)
	}
	sum := fmt.Sprintf("%s in %s, %s, %s", count(messages, "message"), count(rooms, "room"), count(reactions, "reaction"), count(invitations, "invitation"))
	if reports > 0 {
		sum += ", " + count(reports, "report") + " with copies of their text"
	}
	return sum
}
