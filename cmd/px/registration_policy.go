package main

import (
	"context"
	"fmt"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
)

// registrationFlags returns the flags of px people door.
func registrationFlags() []cli.Flag {
	return []cli.Flag{
		cmdline.TimeFlag("for", 0, "`TIME` after which the door opens again, such as 1h or 2d (default: never)"),
		cmdline.TimeFlag("young", 24*time.Hour, "`AGE` at which names are not new any more"),
	}
}

// runRegistration runs px people door, which sets or prints the registration policy.
func runRegistration(c *cli.Context) error {
	if c.Args().Len() == 1 {
		return runQuery(c, nil, "", func(ctx context.Context, s *client.Session) error {
			report, err := s.Status(ctx)
			if err == nil {
				fmt.Println(describeRegistration(report.Door))
			}
			return err
		})
	}
	policy := accounts.Policy{State: c.Args().Get(1), MinAge: c.Duration("young"), For: c.Duration("for")}
	if _, ok := accounts.ParsePolicy(policy.String()); !ok || c.Args().Len() != 2 || policy.MinAge <= 0 {
		return cmdline.Usagef("px people door takes open, known, invited or shut; px people --help says what they mean")
	}
	return sendAccountChange(c, comms.ChangeName{User: operatorName(c), Do: comms.SetDoor, Value: policy.String()})
}

// describeRegistration formats the registration policy in comms.StatusReport.Door for display.
func describeRegistration(text string) string {
	policy, known := accounts.ParsePolicy(text)
	if !known {
		return accounts.PolicyOpen
	}
	words := policy.State
	if policy.State != accounts.PolicyClosed {
		words += fmt.Sprintf(" (names are new until they are %s old)", cmdline.ShortDuration(policy.MinAge))
	}
	if !policy.Until.IsZero() {
		words += ", open again " + policy.Until.Format("2006-01-02 15:04")
	}
	return words
}
