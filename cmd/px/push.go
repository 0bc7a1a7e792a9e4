package main

import (
	"slices"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/comms"
)

func pushCommand() *cli.Command {
	return &cli.Command{
		Name: "push", Usage: "manage Web Push notifications", UsageText: "px push COMMAND [OPTIONS]\nexample: px push reset",
		Description: "Enable Web Push with px config set web-push on. See px help notifications.",
		Subcommands: []*cli.Command{{
			Name: "reset", Usage: "replace the cluster's Web Push key, and drop all subscriptions",
			UsageText: "px push reset [OPTIONS]\nexample: px push reset",
			Description: "Use this command after a backup has leaked, because a backup allows forged notifications. " +
				"Each browser subscribes again when its user next opens the web client. " + requiresSecret,
			Flags: slices.Concat(cmdline.ConfirmFlags(), secretOnlyFlags()), Action: withoutArgs(resetPushKey),
		}},
	}
}

func resetPushKey(c *cli.Context) error {
	const effect = "no browser gets notifications until its user opens the web client again"
	if err := cmdline.Confirm(c, "Replace the Web Push key?", effect); err != nil {
		return err
	}
	return sendAccountChange(c, comms.ChangeName{User: operatorName(c), Do: comms.ResetPushKey})
}
