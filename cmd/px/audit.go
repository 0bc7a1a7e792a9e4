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
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/comms"
)

func auditCommand() *cli.Command {
	return &cli.Command{
		Name: "audit", Usage: "show what operators have done", UsageText: "px audit [OPTIONS]\nexample: px audit --user ada",
		Description: "Each line says when, who, what and why. operator is somebody with the cluster's secret, with the account and the\n" +
			"computer behind it. Rejected commands and commands without effect are not listed. \"outcome unknown\" marks an action\n" +
			"whose result could not be recorded: check the room. Room owners are listed when they close a room, or if their role\n" +
			"comes from an appointed operator.\n\n" +
			"With --user it takes the name of an operator, else the cluster's secret. --json prints an object a line: seq, t\n" +
			"(milliseconds since 1970), u, device, c (what was done), why.",
		Flags: append(secretFlags(), routerFlag(), cmdline.JSONFlag("print an object a line"),
			&cli.IntFlag{Name: "last", Value: 100, Usage: "print the `N` newest"},
			&cli.StringFlag{Name: "user", Usage: "`NAME` of your own with which you are an operator"}),
		Action: func(c *cli.Context) error {
			if c.Args().Present() || c.Int("last") < 1 {
				return cmdline.Usagef("px audit takes no argument, and --last a number from 1 on")
			}
			acts, err := readAuditLog(c, c.Int("last"))
			if err != nil {
				return err
			}
			if c.Bool("json") {
				return printAuditJSON(acts)
			}
			return printTable(os.Stdout, func(w io.Writer) {
				for _, act := range acts {
					by, why := act.By, act.Why
					if act.Device != "" {
						by += " (" + act.Device + ")"
					}
					fmt.Fprintf(w, "%s\t%s\t%s\t%s\n", time.UnixMilli(act.Time).Format("2006-01-02 15:04"), by, act.Did, why)
				}
			})
		},
	}
}

// printAuditJSON prints one JSON object per audit entry.
func printAuditJSON(acts []comms.Act) error {
	out := json.NewEncoder(os.Stdout)
	for _, act := range acts {
		if err := out.Encode(act); err != nil {
			return err
		}
	}
	return nil
}

// readAuditLog returns up to last of the newest audit entries, oldest first.
func readAuditLog(c *cli.Context, last int) (acts []comms.Act, err error) {
	s, operator, err := logInAsUserOrOperator(c, c.String("user"))
	if err != nil {
		return nil, err
	}
	err = askAndClose(c, s, "", func(ctx context.Context, s *client.Session) error {
		for len(acts) < last {
			ask := comms.ListActs{Limit: min(last-len(acts), comms.MaxPage)}
			if len(acts) > 0 {
				ask.Before = acts[0].Seq
			}
			page, err := auditPage(ctx, s, operator, ask)
			if err != nil || len(page) == 0 {
				return err
			}
			acts = append(page, acts...)
		}
		return nil
	})
	return acts, err
}

// auditPage fetches one page of the audit log. It authenticates with the cluster secret, or as the session's user if
// operator is nil.
func auditPage(ctx context.Context, s *client.Session, operator *operator, ask comms.ListActs) ([]comms.Act, error) {
	if operator == nil {
		return s.Acts(ctx, ask.Before, ask.Limit)
	}
	answer, err := operator.Ask(ctx, s, ask)
	list, _ := answer.(comms.ActList)
	return list.Acts, err
}
