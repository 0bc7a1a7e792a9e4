package main

import (
	"context"
	"fmt"
	"os"
	"strings"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/admin"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/gateway/sshd"
	"positivity-exchange/membership"
)

const secretHelp = `Whoever has the cluster's secret is an operator: change it when one of them leaves. People notice nothing. Where one file
has the secret for all members, as on a single machine:
  change   takes all three steps

On several machines, copy the file to the others after each step. px reads it while it runs:
  new      adds a new secret to the file, which members accept beside the present one
  use      has the new secret take the place of the former one
  drop     gives the former one up: it opens nothing any more, and connections end that were opened with it

Each step says who does not follow yet, and can be repeated. With PX_SECRET in place of a file, px prints what the variable
is to be: set it for all members, and start them again, one after another.`

func secretCommand() *cli.Command {
	return &cli.Command{
		Name: "secret", Usage: "give the cluster a new secret while it runs", UsageText: "px secret [OPTIONS] WORD\nexample: px secret change",
		Description: secretHelp,
		Flags:       append(secretFlags(), routerFlag()),
		Action: func(c *cli.Context) error {
			word := c.Args().First()
			step, known := rotationSteps[word]
			if !known && word != "change" || c.Args().Len() != 1 {
				return cmdline.Usagef("px secret takes change, new, use or drop; px secret --help says what they do")
			}
			o, err := newOperator(c)
			if err != nil {
				return err
			}
			s, err := o.connect()
			if err != nil {
				return err
			}
			defer s.Close()
			routers, err := parseRouters(c.String("router"))
			if err != nil {
				return err
			}
			file := membership.SecretFile(c.String("data"), c.String("secret-file"), os.Getenv("PX_SECRET"))
			rotation := admin.NewRotation(o.Client, s, admin.RotationOptions{File: file, Routers: routers, SealHostKey: sshd.SealHostKey})
			if !known {
				return rotateSecret(c.Context, rotation, file)
			}
			return step.run(c.Context, rotation, o.Client, file)
		},
	}
}

// rotationStep is one idempotent step of a rotation.
type rotationStep struct {
	apply   func(*admin.Rotation, context.Context) error
	await   func(*admin.Rotation, context.Context) error // returns an error that lists the lagging nodes, or nil
	success string                                       // printed once all nodes have applied the step
}

var rotationSteps = map[string]rotationStep{
	"new":  {(*admin.Rotation).AddNext, (*admin.Rotation).AwaitNextAccepted, "all members accept a new secret beside the present one; px secret use has it take that one's place"},
	"use":  {(*admin.Rotation).UseNext, (*admin.Rotation).AwaitCurrentInUse, "all members use the new secret; px secret drop gives the former one up"},
	"drop": {(*admin.Rotation).DropFormer, (*admin.Rotation).AwaitFormerDropped, "the former secret opens nothing any more; px audit shows what was done with it"},
}

// run runs the step, and prints which nodes have not applied it yet. file is empty if the secret comes from PX_SECRET.
func (step rotationStep) run(ctx context.Context, rotation *admin.Rotation, operator *admin.Client, file string) error {
	if err := step.apply(rotation, ctx); err != nil {
		return err
	}
	lagging := step.await(rotation, ctx)
	if lagging == nil {
		fmt.Println(step.success)
		return nil
	}
	if file == "" {
		current := operator.Secret()
		fmt.Println(strings.Join(strings.Fields(current.String()), " "))
		fmt.Fprintln(os.Stderr, "px: set PX_SECRET to this here and for all members, and start them again, one after another")
	}
	fmt.Fprintln(os.Stderr, "px:", lagging)
	return nil
}

// rotateSecret runs px secret change, which takes all remaining steps.
func rotateSecret(ctx context.Context, rotation *admin.Rotation, file string) error {
	if file == "" {
		return cmdline.Usagef("px secret change is for a file that all members read; with PX_SECRET, px secret new comes first")
	}
	err := rotation.RunAll(ctx)
	if err == nil {
		fmt.Println(rotationSteps["drop"].success)
	}
	return err
}
