package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client"
	"positivity-exchange/cmd/internal/admin"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/comms"
)

// deleteLeftovers describes what px people delete does not remove. It is part of the confirmation prompt.
const deleteLeftovers = "what others have said stays, also where it names %[1]s or answers, and so does what is in backups. Nobody gets the name again"

// deleteUser runs px people delete. The account's owner can only request the deletion; an operator with the cluster
// secret performs it.
func deleteUser(c *cli.Context, name string) error {
	user, err := actingUser(c, name)
	switch {
	case err != nil:
		return err
	case user == "":
		return withPurge(c, time.Time{}, func(ctx context.Context, p *admin.Purge) error { return deleteAccount(ctx, c, p, name) })
	case user != name:
		return cmdline.Usagef("px people delete takes the cluster's secret for other people's names, and no --user")
	}
	effect := fmt.Sprintf("this asks the operators to delete all that %[1]s has said, and all that px knows about %[1]s; "+deleteLeftovers, name)
	if err := cmdline.LogAndConfirm(c, "Ask for it?", effect); err != nil {
		return err
	}
	err = queryAs(c, name, "", func(ctx context.Context, s *client.Session) error {
		return s.ChangeName(ctx, comms.ChangeName{User: name, Do: comms.LeaveName})
	})
	if err == nil {
		fmt.Printf("somebody with the cluster's secret finishes it, with px people delete %[1]s; until then, px people undelete %[1]s takes it back\n", name)
	}
	return err
}

// undeleteUser withdraws a deletion request.
func undeleteUser(c *cli.Context, name string) error {
	err := withAccount(c, name, func(ctx context.Context, n accountAccess) error {
		return n.change(ctx, comms.ChangeName{User: name, Do: comms.StayName})
	})
	if err == nil {
		fmt.Printf("%s stays\n", name)
	}
	return err
}

// deleteAccount deletes an account and everything stored about its user, after confirmation. If it is interrupted,
// running it again resumes the work.
func deleteAccount(ctx context.Context, c *cli.Context, p *admin.Purge, name string) error {
	entry, claimed := p.Account(name)
	if !claimed {
		return fmt.Errorf("nobody has claimed the name %[1]s; px people out %[1]s deletes what a guest has said", name)
	}
	names := map[string]bool{name: true}
	activity, err := p.FindActivity(ctx, names)
	if err != nil {
		return err
	}
	effects := []string{fmt.Sprintf("this deletes %s for ever, with all computers, hooks and roles, and %s, those of guests under that name, too; "+deleteLeftovers, name, describeActivity(activity))}
	if entry.DeletionRequested == 0 && !entry.Deleted {
		effects = append(effects, name+" has not asked for it")
	}
	if err := cmdline.LogAndConfirm(c, "Do it?", effects...); err != nil {
		return err
	}
	if err := p.DeleteUser(ctx, name); err != nil {
		return err
	}
	if data := c.String("data"); data != "" { // Earlier versions of px ssh stored each user's drafts in the data directory.
		if err := os.RemoveAll(filepath.Join(data, "visitors", name)); err != nil {
			return err
		}
	}
	fmt.Printf("%s is deleted; the texts leave the cluster's files once their rooms are quiet for a minute, or after 12 hours\n", name)
	return nil
}
