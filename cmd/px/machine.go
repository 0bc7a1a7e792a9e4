package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client/markup"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/cmd/internal/ops/admin"
	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/resources/quorum"
	"positivity-exchange/shard/roomlog/jetstreamlog"
)

const defaultTokenLifetime = time.Hour

func machineCommand() *cli.Command {
	return &cli.Command{
		Name: "machine", Usage: "add, list and remove the machines of a cluster", UsageText: "px machine COMMAND [OPTIONS]\nexample: px machine token\nexample: px machine list",
		Description: "Run these commands on a machine that was started with px up --machine ADDR or px up --join TOKEN. See px help clustering.",
		Subcommands: []*cli.Command{{
			Name: "token", Usage: "print a token with which machines can join the cluster", UsageText: "px machine token [OPTIONS]\nexample: px machine token\nexample: px machine token --expires 10m",
			Description: "Run px up --join TOKEN on each new machine, or with the package, sudo px setup --join TOKEN. Any number of machines can use the token until it expires or the " +
				"cluster secret is rotated. A machine that joins receives the cluster secret, so keep the token private.\n\n--json prints an object with the keys \"token\" and \"expires\" (a time in RFC 3339 format).",
			Flags:  append(secretFlags(), cmdline.TimeFlag("expires", defaultTokenLifetime, "make the token expire after `TIME`"), objectJSONFlag()),
			Action: withoutArgs(printJoinToken),
		}, {
			Name: "list", Usage: "list the machines and their replicas", UsageText: "px machine list [OPTIONS]\nexample: px machine list",
			Description: "--json prints an object with these keys:\n" +
				"  replicated  true once the rooms are replicated; false while they are still stored in SQLite\n" +
				"  waiting  the reason why replication has not started yet; omitted once it has started\n" +
				"  streams  the number of JetStream streams, which store the cluster's data\n" +
				"  healthy_streams  the number of streams that have the chosen number of replicas, all up to date\n" +
				"  replicas  the chosen number of replicas of each stream\n" +
				"  changing  the progress of px machine replicas; omitted unless that number is changing\n" +
				"  failures_tolerated  the number of further machines that may fail now without stopping any room\n" +
				"  machines  an array with one object per machine\n\n" +
				"Each machine's object has these keys:\n" +
				"  name, address  the machine's name and address\n" +
				"  store  true if the machine stores replicas of the streams\n" +
				"  state  \"up\", \"down\", \"leaving\", \"checking\", \"damaged\", \"diverged\", \"slow\" or \"isolated\"\n" +
				"  detail  the progress of the check, or what is wrong with the replicas, the disk or the removal; otherwise omitted\n" +
				"  replicas  the number of stream replicas on the machine\n" +
				"  leaders  the number of stream leaders on the machine. A stream's leader is the replica that accepts writes",
			Flags: append(secretFlags(), objectJSONFlag()), Action: withoutArgs(withMachines(listMachines)),
		}, machineReplicasCommand(), {
			Name: "confirm-move", Usage: "confirm that machines with new addresses are not copies",
			UsageText: "px machine confirm-move [OPTIONS]\nexample: px machine confirm-move",
			Description: "Run this command on one machine that waits after a change of address, or after the restore of several snapshots. " +
				"It also lets px judge a data " +
				"directory again that was rejected as a copy. px still rejects the directory if its original responds, " +
				"or if another machine has seen newer data, unless the directory is at its old address and a majority serves without it. " +
				"See px help repair.",
			Flags: append(secretFlags(), cmdline.ConfirmFlags()...), Action: withoutArgs(confirmMove),
		}, {
			Name: "remove", Usage: "move a machine's rooms and replicas to the other machines, then remove it", UsageText: "px machine remove [OPTIONS] NAME\nexample: px machine remove m3f9a01",
			Description: "The px process on the removed machine exits, and that machine's data directory cannot be used again. The removal continues even if you interrupt this command. " +
				"If px shard or px router also runs on that machine, stop it first.\n\n" +
				"Once three machines store replicas, px rejects a removal that would leave fewer machines than replicas. In that case, replace the machine instead: " +
				"stop px on the old machine, and run px setup --join TOKEN --replaces NAME on a new machine; without the package, run px up with these flags.",
			Flags: append(secretFlags(), cmdline.ConfirmFlags()...),
			Action: func(c *cli.Context) error {
				if err := cmdline.RequireArgs(c, 1, "the name of one machine"); err != nil {
					return err
				}
				return withMachines(removeMachine)(c)
			},
		}},
	}
}

// openMachines returns a client for the machines of the cluster, or nil if the data directory does not belong to one.
func openMachines(c *cli.Context) (*admin.Machines, error) {
	machines, err := openUnsettledMachines(c)
	if machines != nil && machines.CheckSettled() != nil {
		return nil, cmp.Or(waitingError(c), machines.CheckSettled())
	}
	return machines, err
}

// openUnsettledMachines is like openMachines, but also accepts a data directory that may be a copy.
func openUnsettledMachines(c *cli.Context) (*admin.Machines, error) {
	return admin.OpenMachines(c.String("data"), c.String("secret-file"), os.Getenv("PX_SECRET"))
}

// waitingError returns why px up is waiting on the command's data directory, or nil if it is not.
func waitingError(c *cli.Context) error {
	if reason := machine.Waiting(c.String("data")); reason != "" && remoteUserFrom(c.Context) == nil {
		return errors.New("this machine is waiting: " + reason)
	}
	return nil
}

func printWaiting(c *cli.Context) {
	if err := waitingError(c); err != nil {
		printNote("%s", err)
	}
}

// noMachineError explains a data directory without a machine's state.
func noMachineError(c *cli.Context) error {
	return cmp.Or(waitingError(c), fmt.Errorf("the data directory %s does not belong to a cluster of several machines. "+
		"If you have such a cluster, set --data to this machine's data directory. To create one, run px up --machine ADDR", c.String("data")))
}

func withMachines(action func(*cli.Context, *admin.Machines) error) cli.ActionFunc {
	return func(c *cli.Context) error {
		machines, err := openMachines(c)
		if machines == nil {
			return cmp.Or(err, noMachineError(c))
		}
		defer machines.Close()
		printWaiting(c)
		return action(c, machines)
	}
}

func confirmMove(c *cli.Context) error {
	dir := c.String("data")
	state, err := machine.Load(dir)
	if state == nil {
		return cmp.Or(err, noMachineError(c))
	}
	if state.Move == (machine.Move{}) {
		return fmt.Errorf("machine %s has no move to confirm: run this command where px up asks for it", state.Name)
	}
	confirmed, effect, err := state.Move.Confirm(machine.Waiting(dir))
	if err != nil {
		return err
	}
	what := "the move of machine " + state.Name
	if state.Move.IsRolledBack {
		what = "the restore of machine " + state.Name
	}
	risk := "no other data directory of a confirmed machine may ever run again; if this data directory is a copy, " +
		"the cluster can lose the messages that were sent after it was made"
	if confirmed.Newest != "" {
		risk = "the cluster continues from the data of machine " + confirmed.Newest + ", without any messages that were sent later"
	}
	if err := cmdline.LogAndConfirm(c, "Confirm "+what+"?", risk); err != nil {
		return err
	}
	if err := switchToDataOwner(dir); err != nil {
		return err
	}
	if now, err := machine.LoadMove(dir, state.Name); err != nil || now != state.Move {
		return cmp.Or(err, errors.New("nothing was confirmed, because the machine's state has changed meanwhile: see the log of px up"))
	}
	if err := confirmed.Save(dir); err != nil {
		return err
	}
	_, err = fmt.Fprintf(c.App.Writer, "confirmed %s; %s\n", what, effect)
	return err
}

func printJoinToken(c *cli.Context) error {
	machines, err := openUnsettledMachines(c)
	if machines == nil {
		return cmp.Or(err, noMachineError(c))
	}
	if err := machines.CheckSettled(); errors.Is(err, machine.ErrCopied) {
		return err
	}
	if c.Duration("expires") < time.Second {
		return cmdline.Usagef("--expires: use at least 1s, such as 10m or 1d")
	}
	token := machines.NewToken(time.Now().Add(c.Duration("expires")))
	if c.Bool("json") {
		return printJSON(c, struct {
			Token   string    `json:"token"`
			Expires time.Time `json:"expires"`
		}{token.Encode(), token.Expires.UTC()})
	}
	_, err = fmt.Fprintln(c.App.Writer, token.Encode())
	if cmdline.IsTerminal(c.App.Writer) {
		command := "px up"
		if _, isPackaged := unitConfigOf(c); isPackaged {
			command = "sudo px setup"
		}
		fmt.Fprintf(os.Stderr, "px: run %s --join TOKEN on each new machine within %s\n", command, cmdline.ShortDuration(c.Duration("expires")))
	}
	return err
}

func listMachines(c *cli.Context, machines *admin.Machines) error {
	overview, err := machines.List(c.Context)
	if err != nil {
		return err
	}
	if c.Bool("json") {
		return printJSON(c, overview)
	}
	return printTable(c.App.Writer, func(w io.Writer) {
		fmt.Fprintln(w, "NAME\tADDRESS\tSTATE\tSTORE\tREPLICAS\tLEADERS")
		for _, m := range overview.Machines {
			store, counts := "yes", fmt.Sprintf("%d\t%d", m.Replicas, m.Leaders)
			if !m.Store {
				store = "no"
			}
			if !m.Store || overview.Streams == 0 {
				counts = "-\t-"
			}
			fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\n", m.Name, m.Addr, m.State, store, counts)
		}
		fmt.Fprintf(w, "\n%s\n", describeReplication(overview))
		for _, m := range overview.Machines {
			if m.Detail != "" {
				fmt.Fprintf(w, "%s: %s\n", m.Name, m.Detail)
			}
		}
	})
}

func describeReplication(o machine.Overview) string {
	if !o.Replicated {
		return "the rooms are not replicated yet: " + o.Waiting
	}
	stores, lost, led, replicas := 0, 0, 0, quorum.Reported(o.Replicas)
	for _, m := range o.Machines {
		if !m.Store {
			continue
		}
		stores, led = stores+1, led+m.Leaders
		if m.State == machine.StateDown || m.State == machine.StateDamaged {
			lost++
		}
	}
	text := fmt.Sprintf("%d of %d streams have %d current replicas", o.HealthyStreams, o.Streams, replicas)
	if o.Streams == 0 {
		text = "the replicated storage has no leader: an election takes about 10 s, and requires more than half of the machines that store replicas to be running"
	}
	switch isStopped := o.Streams == 0 || led < o.Streams; {
	case isStopped && !replicas.Survives(lost):
		text += "\ntoo many machines are down, so rooms have stopped: check the network between the machines first; " +
			jetstreamlog.RestoreFromSurvivor
	case o.Replicas > 0:
		text += fmt.Sprintf("\nfurther machines that may fail now: %d", o.Tolerance)
	}
	if o.Changing != "" {
		text += "\n" + o.Changing
	} else if o.Replicas == quorum.Default && stores >= machine.MaxReplicas && lost == 0 {
		text += "\nto survive the failure of any two machines, run px machine replicas 5"
	}
	return text
}

func removeMachine(c *cli.Context, machines *admin.Machines) error {
	name := c.Args().First()
	if err := machines.Remove(c.Context, machine.RemoveRequest{Name: name, DryRun: true}); err != nil {
		return err
	}
	if err := cmdline.Confirm(c, "Remove the machine?", "machine "+name+" leaves the cluster permanently, and its replicas move to the other machines"); err != nil {
		return err
	}
	if err := machines.Remove(c.Context, machine.RemoveRequest{Name: name}); err != nil {
		return err
	}
	if err := awaitRemoval(c.Context, machines, name); err != nil {
		return err
	}
	_, err := fmt.Fprintf(c.App.Writer, "removed machine %s; its data directory still has the cluster secret, and may have messages: "+
		"delete that directory once all streams have current replicas and no px process uses it, "+
		"unless the machine had diverged\n", name)
	return err
}

// describeRemoval returns the progress of a removal, with advice if it waits for a machine that is down.
func describeRemoval(leaver machine.Status, all []machine.Status) string {
	progress := "moving replicas: " + count(leaver.Replicas, "replica") + " left on " + leaver.Name
	if leaver.Detail != "" {
		progress += "; " + leaver.Detail
	}
	down := slices.IndexFunc(all, func(m machine.Status) bool { return m.Store && m.State == machine.StateDown })
	if down < 0 {
		return progress
	}
	advice := "remove it too if enough remain, or replace it with px up --join TOKEN --replaces NAME"
	if all[down].Name == leaver.Name {
		advice = "or repeat this command to continue without it"
	}
	return fmt.Sprintf("%s; waiting for machine %s, which is down (start that machine, %s)", progress, all[down].Name, advice)
}

// awaitRemoval prints the progress of a removal until the machine is no longer listed.
func awaitRemoval(ctx context.Context, machines *admin.Machines, name string) error {
	for printed := ""; ; {
		overview, err := machines.List(ctx)
		if err != nil {
			return err
		}
		i := slices.IndexFunc(overview.Machines, func(m machine.Status) bool { return m.Name == name })
		if i < 0 {
			return nil
		}
		progress := describeRemoval(overview.Machines[i], overview.Machines)
		if progress != printed && overview.Streams > 0 {
			fmt.Fprintln(os.Stderr, "px:", markup.Clean(progress))
			printed = progress
		}
		if err := ctxtime.Sleep(ctx, 500*time.Millisecond); err != nil {
			return err
		}
	}
}
