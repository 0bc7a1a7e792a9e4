package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client/access"
	"positivity-exchange/client/chat"
	"positivity-exchange/client/markup"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
)

func inviteCommand() *cli.Command {
	const scope = "An ordinary user, named with --user, can list and revoke only the invitations that they created. An operator, or anyone who has the cluster secret, can list and revoke the invitations of all users."
	return &cli.Command{
		Name: "invite", Usage: "create, list and revoke invitation codes",
		UsageText: "px invite [OPTIONS] [COMMAND]\nexample: px invite --user ada\nexample: px invite --uses 10\n" +
			"example: px invite --user ada --external --room board\nexample: px invite --email grace@example.org",
		Description: "Without a subcommand, px invite creates an invitation and prints its code, and its link if the server has a web gateway. " +
			"New users need an invitation to register on a private server, or while the registration " +
			"policy is \"invited\". The code is valid for a week. Requires either the cluster secret, or --user with the name of your account. Unless you are an operator, " +
			"your account must be at least a week old.\n\n" +
			"With --external, the new users see only the private room in --room, including its history. With --user, " +
			"you must be an operator and an owner of that room. See px help accounts.\n\n--json prints an object with the keys \"code\" and \"uses\" (how many users can register with the code).",
		Flags: append(slices.Concat(moderatorFlags(), cmdline.ConfirmFlags()), usesFlag(), objectJSONFlag(),
			&cli.StringFlag{Name: "email", Usage: "send the invitation to `ADDRESS`, after a prompt; only for operators"},
			&cli.BoolFlag{Name: "external", Usage: "register external accounts, and add them to --room", DisableDefaultText: true},
			&cli.StringFlag{Name: "room", Usage: "the private `ROOM` for --external; without --user, its full name"},
		),
		Action: func(c *cli.Context) error {
			if c.Args().Present() {
				return cmdline.UnknownCommand(c.App, "invite", c.Args().First())
			}
			if c.IsSet("email") {
				return emailInvitation(c)
			}
			if err := cmdline.RejectDryRun(c, "--email"); err != nil {
				return err
			}
			return createInvitation(c)
		},
		Subcommands: []*cli.Command{
			{
				Name: "list", Usage: "list the unexpired invitations that have uses left",
				UsageText: "px invite list [OPTIONS]\nexample: px invite list --user ada",
				Description: scope + "\n\n--json prints one object per line, with these keys:\n" +
					"  id  the invitation's ID\n" +
					"  by  the user who created the invitation\n" +
					"  uses, used  how many users can register with the invitation in total, and how many have done so\n" +
					"  expires  when the invitation expires, in Unix milliseconds\n" +
					"  suspended  why the invitation cannot be used at present; omitted if it can be used\n" +
					"  external, room  set if the invitation is for external users; only its creator gets the room",
				Flags: append(moderatorFlags(), externalFilterFlag("invitations"), linesJSONFlag()), Action: withoutArgs(listInvitations),
			}, {
				Name: "revoke", Usage: "revoke an invitation by its ID or code",
				UsageText: "px invite revoke [OPTIONS] ID\nexample: px invite revoke k7m2-9qxe-hz3t", Description: scope,
				Flags: moderatorFlags(), Action: revokeInvitation,
			},
		},
	}
}

func usesFlag() cli.Flag {
	return &cli.IntFlag{Name: "uses", Value: 1, Usage: "let `N` users register with the code"}
}

func revokeInvitation(c *cli.Context) error {
	if c.NArg() != 1 || c.Args().First() == "" {
		return cmdline.Usagef("px invite revoke requires an ID or a code; px invite list shows the IDs")
	}
	err := sendAccountChange(c, chat.Revocation(operatorName(c), c.Args().First()))
	if err == nil {
		fmt.Println("the invitation is revoked")
	}
	return err
}

// listInvitations prints the open invitations of --user, or all of them for an operator.
func listInvitations(c *cli.Context) error {
	list, err := fetchInvitations(c)
	if err != nil {
		return err
	}
	list = slices.DeleteFunc(list, func(i comms.Invitation) bool { return c.Bool("external") && !i.External })
	if c.Bool("json") {
		return printJSON(c, list...)
	}
	return printTable(os.Stdout, func(w io.Writer) {
		fmt.Fprintln(w, "ID\tBY\tUSED\tEXPIRES\tSTATE")
		for _, i := range list {
			state := "valid"
			if i.Suspended != "" {
				state = "suspended: " + markup.Clean(i.Suspended)
			}
			if i.External {
				state += ", external"
			}
			if i.Room != "" {
				state += " in #" + markup.Clean(i.Room)
			}
			fmt.Fprintf(w, "%s\t%s\t%d of %d\t%s\t%s\n", markup.Clean(i.ID), markup.Clean(i.By), i.Used, i.Uses, time.UnixMilli(i.Expires).Format("2006-01-02 15:04"), state)
		}
	})
}

// fetchInvitations lists the invitations as --user, or with the cluster secret.
func fetchInvitations(c *cli.Context) (list []comms.Invitation, err error) {
	err = runLoggedIn(c, asOperator, "", func(ctx context.Context, l login) error {
		list, err = l.Invitations(ctx)
		return err
	})
	return list, err
}

// createInvitation prints a code with which new users can register while registration is restricted.
func createInvitation(c *cli.Context) error {
	uses := c.Int("uses")
	if uses < 1 || uses > accounts.MaxInvitationUses {
		return cmdline.Usagef("--uses %d: use 1 to %d", uses, accounts.MaxInvitationUses)
	}
	room, err := externalRoom(c)
	if err != nil {
		return err
	}
	code := comms.NewDeviceCode()
	change := comms.ChangeName{User: operatorName(c), Do: comms.Invite, Code: comms.HashInvitation(code), Places: uses}
	if room != "" {
		change.Do, change.Value = comms.InviteExternal, room
	}
	if err := sendAccountChange(c, change); err != nil {
		return err
	}
	if room != "" {
		fmt.Fprintf(os.Stderr, "px: whoever uses the code can read the whole history of #%s, and no public room\n", room)
		fmt.Fprintln(os.Stderr, "px: an existing account that uses it joins the room, and keeps its other access")
	}
	if c.Bool("json") {
		return printJSON(c, struct {
			Code string `json:"code"`
			Uses int    `json:"uses"`
		}{code, uses})
	}
	fmt.Println(code)
	fmt.Fprintf(os.Stderr, "px: the code is valid for %s, and expires in a week; new users enter it in px client, or run px user register --code %s NAME\n", count(uses, "new account"), code)
	if web := clusterWebURL(c); web != "" {
		printWebLink(access.InvitationLink(web, code))
	}
	return nil
}
