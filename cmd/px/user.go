package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/profile"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog/query"
)

func userCommand() *cli.Command {
	return &cli.Command{
		Name: "people", Usage: "claim a name of your own; for operators: who comes in, and who may use which name",
		UsageText:   "px people [OPTIONS] WORD [NAME]\nexample: px people claim ada",
		Description: userHelp,
		Flags:       userFlags(),
		Action: func(c *cli.Context) error {
			do := c.Args().First()
			run, takesName := userSubcommands[do]
			if !slices.Contains([]string{"out", "delete", "code", "on"}, do) {
				if err := cmdline.RejectDryRun(c, "out, delete, code and on"); err != nil {
					return err
				}
			}
			switch {
			case do == "on" && c.Args().Len() == 1:
				return enableAccounts(c)
			case do == "door":
				return runRegistration(c)
			case do == "arrivals" && c.Args().Len() == 1:
				return listLogins(c)
			case do == "out":
				return runPurge(c)
			case do == "invite":
				return runInvite(c)
			case do == "list" && c.Args().Len() == 1:
				return listUsers(c)
			case do == "on" || do == "list" || do == "arrivals":
				return cmdline.Usagef("px people %s takes no name", do)
			case !takesName:
				return cmdline.Usagef("px people takes claim, unclaim, device, devices, remove, export, delete, undelete, list, keep, unkeep, block, unblock, appoint, dismiss, door, invite, arrivals, out, code or on; px people --help shows an example")
			case do == "remove" && c.Args().Len() != 3:
				return cmdline.Usagef("px people remove takes a name and one of its devices; px people devices NAME lists them")
			case do != "remove" && c.Args().Len() != 2:
				return cmdline.Usagef("px people %s takes one name", do)
			}
			name := strings.ToLower(c.Args().Get(1)) // Usernames are lower case.
			checkName := comms.CheckOwnName
			if do == "block" || do == "unblock" { // Guests may use names that no account can have.
				checkName = checkBlockable
			}
			if err := checkName(name); err != nil {
				return cmdline.Usagef("%s", err)
			}
			return run(c, name)
		},
	}
}

// checkBlockable returns an error unless name is one that an account or a guest may use.
func checkBlockable(name string) error {
	return cmp.Or(comms.CheckNotReserved(name), comms.CheckUserName(name))
}

// userSubcommands holds the subcommands of px people that act on one username. The caller validates the name.
var userSubcommands = map[string]func(c *cli.Context, name string) error{
	"claim": registerUser, "unclaim": unregisterUser, "device": addDevice, "devices": listDevices, "remove": removeDevice, "code": recoverUser, "export": exportUser, "delete": deleteUser, "undelete": undeleteUser,
	"appoint": operatorSubcommand(comms.AppointName), "dismiss": operatorSubcommand(comms.DismissName),
	"keep": operatorSubcommand(comms.KeepName), "unkeep": operatorSubcommand(comms.UnkeepName), "block": operatorSubcommand(comms.BlockName), "unblock": operatorSubcommand(comms.UnblockName),
}

// operatorSubcommand returns a subcommand that applies the change do to a username, as an operator.
func operatorSubcommand(do string) func(c *cli.Context, name string) error {
	return func(c *cli.Context, name string) error {
		return sendAccountChange(c, comms.ChangeName{User: name, Do: do})
	}
}

// registerUser registers an account or, with a device code, adds this device to one.
func registerUser(c *cli.Context, name string) error {
	routers, err := parseRouters(c.String("router"))
	if err != nil {
		return err
	}
	if known := c.String("same-as"); known != "" {
		if err := useKnownKey(name, routers, known); err != nil {
			return err
		}
	}
	s, err := dialWith(c.Context, c, c.String("router"), client.Options{User: name, Claim: true, Code: c.String("code"), EventBuffer: -1}, profile.Claim)
	if err != nil {
		return err
	}
	defer s.Close()
	switch {
	case !s.HasNames():
		return errors.New("the cluster gives no names yet: its data are those of the first release, and an operator can change that with px people on")
	case !s.Own():
		return errors.New("the cluster gives no name just now: nobody decides about names, or too many new ones came from your address. px status shows which; try again in a minute")
	}
	fmt.Printf("%s is your own name from now on; it takes the key on this computer\n", name)
	return nil
}

// unregisterUser releases an account's name.
func unregisterUser(c *cli.Context, name string) error {
	routers, err := parseRouters(c.String("router"))
	if err != nil {
		return err
	}
	err = queryAs(c, name, "", func(ctx context.Context, s *client.Session) error {
		if !s.Own() {
			return fmt.Errorf("%s is not your own name", name)
		}
		return profile.Unclaim(ctx, s, routers)
	})
	if err == nil {
		fmt.Printf("%s is free again\n", name)
	}
	return err
}

// useKnownKey copies the user's key for the address known, so that it is also used for routers.
func useKnownKey(name string, routers []string, known string) error {
	from, err := parseRouters(known)
	if err != nil {
		return err
	}
	key, err := profile.Key(name, from)
	if key == nil {
		return cmp.Or(err, fmt.Errorf("this computer has no key for %s at %s", name, known))
	}
	return profile.SaveKey(name, routers, key)
}

// sendAccountChange sends an account or registration change, as --user or with the cluster secret.
func sendAccountChange(c *cli.Context, change comms.ChangeName) error {
	change.Why = c.String("why")
	if user := c.String("user"); user != "" && !accounts.OperatorsMay(change.Do) && change.Do != comms.Invite && change.Do != comms.RevokeInvitation {
		return cmdline.Usagef("px people %s takes the cluster's secret, and no --user", c.Args().First())
	} else if user != "" {
		return queryAs(c, user, "", func(ctx context.Context, s *client.Session) error {
			return s.ChangeName(ctx, change)
		})
	}
	operator, err := newOperator(c)
	if err != nil {
		return err
	}
	return operator.query("", func(ctx context.Context, s *client.Session) error { return operator.Change(ctx, s, change) })
}

// listUsers prints all registered, reserved and blocked names.
func listUsers(c *cli.Context) error {
	log, err := openStorage(c)
	if err != nil {
		return err
	}
	defer log.Close()
	directory := accounts.New()
	if err := query.ReadAccounts(c.Context, log, membership.Partition(accounts.Room), directory); err != nil {
		return err
	}
	return printTable(os.Stdout, func(w io.Writer) {
		for _, e := range directory.All() {
			var notes []string
			if e.Claimed && !e.WebhookOnly {
				notes = append(notes, count(len(e.Devices), "key"))
			}
			if e.WebhookOnly || len(e.Webhooks) > 0 {
				notes = append(notes, count(len(e.Webhooks), "hook"))
			}
			if e.Keyless {
				notes = append(notes, "kept for programs without a key")
			}
			if e.DeletionRequested != 0 {
				notes = append(notes, "asks to be deleted since "+time.UnixMilli(e.DeletionRequested).Format("2006-01-02 15:04"))
			}
			if until := time.UnixMilli(e.BlockedUntil); e.Deleted {
				notes = []string{"deleted"}
			} else if e.Blocked {
				notes = append(notes, "blocked")
			} else if time.Now().Before(until) {
				notes = append(notes, "blocked until "+until.Format("2006-01-02 15:04"))
			}
			if e.Operator {
				notes = append(notes, "operator")
			}
			if len(notes) > 0 { // An entry without notes is a name that is no longer registered, reserved or blocked.
				fmt.Fprintf(w, "%s\t%s\n", e.Name, strings.Join(notes, ", "))
			}
		}
	})
}
