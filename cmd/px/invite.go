package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/chat"
	"positivity-exchange/client/markup"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
)

// runInvite runs px people invite, px people invite list and px people invite revoke.
func runInvite(c *cli.Context) error {
	switch args := c.Args(); {
	case args.Len() == 1:
		return createInvitation(c)
	case args.Len() == 2 && args.Get(1) == "list":
		return listInvitations(c)
	case args.Len() == 3 && args.Get(1) == "revoke" && args.Get(2) != "":
		err := sendAccountChange(c, chat.Revocation(operatorName(c), args.Get(2)))
		if err == nil {
			fmt.Println("the invitation is revoked")
		}
		return err
	}
	return cmdline.Usagef("px people invite takes no name; use px people invite, px people invite list or px people invite revoke ID")
}

// listInvitations prints the open invitations of --user, or all of them for an operator.
func listInvitations(c *cli.Context) error {
	list, err := fetchInvitations(c)
	if err != nil {
		return err
	}
	if c.Bool("json") {
		out := json.NewEncoder(os.Stdout)
		for _, i := range list {
			if err := out.Encode(i); err != nil {
				return err
			}
		}
		return nil
	}
	return printTable(os.Stdout, func(w io.Writer) {
		fmt.Fprintln(w, "ID\tBY\tUSED\tEXPIRES\tSTATE")
		for _, i := range list {
			state := "valid"
			if i.Suspended != "" {
				state = "suspended: " + markup.Clean(i.Suspended)
			}
			fmt.Fprintf(w, "%s\t%s\t%d of %d\t%s\t%s\n", markup.Clean(i.ID), markup.Clean(i.By), i.Used, i.Uses, time.UnixMilli(i.Expires).Format("2006-01-02 15:04"), state)
		}
	})
}

// fetchInvitations asks a router as --user, or a shard with the cluster's secret.
func fetchInvitations(c *cli.Context) (list []comms.Invitation, err error) {
	if user := c.String("user"); user != "" {
		err = queryAs(c, user, "", func(ctx context.Context, s *client.Session) error {
			list, err = s.Invitations(ctx)
			return err
		})
		return list, err
	}
	operator, err := newOperator(c)
	if err != nil {
		return nil, err
	}
	err = operator.query("", func(ctx context.Context, s *client.Session) error {
		answer, err := operator.Ask(ctx, s, comms.ListInvitations{})
		page, _ := answer.(comms.InvitationList)
		list = page.Invitations
		return err
	})
	return list, err
}

// createInvitation prints a code with which new users can register while registration is restricted.
func createInvitation(c *cli.Context) error {
	uses := c.Int("places")
	if uses < 1 || uses > accounts.MaxInvitationUses {
		return cmdline.Usagef("--places is 1 to %d", accounts.MaxInvitationUses)
	}
	code := comms.NewDeviceCode()
	err := sendAccountChange(c, comms.ChangeName{User: operatorName(c), Do: comms.Invite, Code: comms.HashInvitation(code), Places: uses})
	if err == nil {
		fmt.Println(code)
		fmt.Fprintf(os.Stderr, "px: good for %s, for a week: px client asks for it, or px people claim --code %s NAME\n", count(uses, "new name"), code)
	}
	return err
}
