package main

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client/markup"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/cmd/internal/ops/admin"
	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/resources/quorum"
)

func machineReplicasCommand() *cli.Command {
	return &cli.Command{
		Name: "replicas", Usage: "show or change the number of replicas",
		UsageText: "px machine replicas [OPTIONS] [3|5]\nexample: px machine replicas\nexample: px machine replicas 5",
		Description: "Three replicas survive the failure of one machine, and five replicas that of two. Users can keep chatting " +
			"during the change. It continues even if you interrupt this command; repeat the command to see its progress.\n\n" +
			"--json prints the same object as px machine list --json. See px help clustering.",
		Flags: slices.Concat(secretFlags(), cmdline.ConfirmFlags(), []cli.Flag{objectJSONFlag()}),
		Action: func(c *cli.Context) error {
			if !c.Args().Present() {
				return withMachines(printReplicas)(c)
			}
			if err := cmdline.RequireArgs(c, 1, "one number"); err != nil {
				return err
			}
			replicas, ok := map[string]int{"3": quorum.Default, "5": machine.MaxReplicas}[c.Args().First()]
			if !ok {
				return cmdline.Usagef("cannot keep %q replicas: use 3 or 5", c.Args().First())
			}
			return withMachines(func(c *cli.Context, machines *admin.Machines) error { return setReplicas(c, machines, replicas) })(c)
		},
	}
}

func printReplicas(c *cli.Context, machines *admin.Machines) error {
	overview, err := machines.List(c.Context)
	if err != nil {
		return err
	}
	if c.Bool("json") {
		return printJSON(c, overview)
	}
	_, err = fmt.Fprintln(c.App.Writer, describeReplication(overview))
	return err
}

func setReplicas(c *cli.Context, machines *admin.Machines, replicas int) error {
	if err := machines.SetReplicas(c.Context, machine.ReplicasRequest{Replicas: replicas, DryRun: true}); err != nil {
		return err
	}
	effect := "every stream keeps 3 replicas, and px deletes any others; the cluster then survives the failure of only one machine"
	if replicas == machine.MaxReplicas {
		effect = "every stream gets 5 replicas"
	}
	if err := cmdline.Confirm(c, "Change the number of replicas?", effect); err != nil {
		return err
	}
	if err := machines.SetReplicas(c.Context, machine.ReplicasRequest{Replicas: replicas}); err != nil {
		return err
	}
	if err := awaitReplicas(c.Context, machines, replicas); err != nil {
		return err
	}
	return printReplicas(c, machines)
}

// awaitReplicas prints the progress of a change until it is complete.
func awaitReplicas(ctx context.Context, machines *admin.Machines, replicas int) error {
	for printed := ""; ctxtime.Sleep(ctx, time.Second) == nil; {
		overview, err := machines.List(ctx)
		switch {
		case err != nil:
			return err
		case cmp.Or(overview.Replicas, quorum.Default) != replicas:
			return fmt.Errorf("the cluster is set to %d replicas, because another command has changed the number, "+
				"or a machine failed before it passed on this change: check px machine list, and repeat the command", overview.Replicas)
		case overview.Changing == "":
			return nil
		case overview.Changing != printed:
			printed = overview.Changing
			printNote("%s", markup.Clean(printed))
		}
	}
	return ctx.Err()
}
