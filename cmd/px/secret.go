package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client"
	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/gateway"
	"positivity-exchange/cmd/internal/service"
	"positivity-exchange/comms"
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
			defer s.Close() //nolint:errcheck // never fails
			change := &rotation{operator: o, session: s, file: membership.SecretFile(c.String("data"), c.String("secret-file"), os.Getenv("PX_SECRET"))}
			if !known {
				return change.runAll()
			}
			return change.runStep(step)
		},
	}
}

// rotation rotates the cluster secret. The secret file itself records how far the rotation has progressed.
type rotation struct {
	*operator
	session *client.Session
	file    string // empty if the secret comes from PX_SECRET
}

// rotationStep is one idempotent step of a rotation.
type rotationStep struct {
	apply   func(*rotation) error
	await   func(*rotation) error // returns an error that lists the lagging nodes, or nil
	success string                // printed once all nodes have applied the step
}

var rotationSteps = map[string]rotationStep{
	"new":  {(*rotation).addNext, (*rotation).awaitNextAccepted, "all members accept a new secret beside the present one; px secret use has it take that one's place"},
	"use":  {(*rotation).useNext, (*rotation).awaitCurrentInUse, "all members use the new secret; px secret drop gives the former one up"},
	"drop": {(*rotation).dropFormer, (*rotation).awaitFormerDropped, "the former secret opens nothing any more; px audit shows what was done with it"},
}

// runStep runs one step, and prints which nodes have not applied it yet.
func (s *rotation) runStep(step rotationStep) error {
	if err := step.apply(s); err != nil {
		return err
	}
	lagging := step.await(s)
	if lagging == nil {
		fmt.Println(step.success)
		return nil
	}
	if s.file == "" {
		fmt.Println(strings.Join(strings.Fields(s.secret.String()), " "))
		fmt.Fprintln(os.Stderr, "px: set PX_SECRET to this here and for all members, and start them again, one after another")
	}
	fmt.Fprintln(os.Stderr, "px:", lagging)
	return nil
}

// runAll runs all remaining steps.
func (s *rotation) runAll() error {
	if s.file == "" {
		return cmdline.Usagef("px secret change is for a file that all members read; with PX_SECRET, px secret new comes first")
	}
	if s.secret.Former == nil {
		if err := s.addNext(); err != nil {
			return err
		}
		if err := s.useNext(); err != nil {
			return err
		}
	}
	err := s.dropFormer()
	if err == nil {
		err = s.awaitFormerDropped()
	}
	if err == nil {
		fmt.Println(rotationSteps["drop"].success)
	}
	return err
}

// addNext generates a new secret, which nodes then accept in addition to the current one.
func (s *rotation) addNext() error {
	switch {
	case s.secret.Former != nil:
		return errors.New("the secret before the present one is still accepted: px secret drop ends that")
	case s.secret.Next != nil:
		return nil
	}
	if err := s.await("tell which secrets they accept", func(string) bool { return true }); err != nil {
		return err
	}
	return s.save(comms.SecretNew, membership.Secret{Present: s.secret.Present, Next: membership.NewSecret()})
}

// useNext makes the new secret the current one. Nodes still accept the former secret.
func (s *rotation) useNext() error {
	switch {
	case s.secret.Former != nil:
		return nil
	case s.secret.Next == nil:
		return errors.New("there is no new secret yet: px secret new makes one")
	}
	if err := s.awaitNextAccepted(); err != nil {
		return err
	}
	return s.save(comms.SecretUse, membership.Secret{Present: s.secret.Next, Former: s.secret.Present})
}

// ticketRenewalTime is how long routers may take to send their clients tickets signed with the new secret.
const ticketRenewalTime = time.Second

// dropFormer makes nodes reject the former secret.
func (s *rotation) dropFormer() error {
	switch {
	case s.secret.Next != nil:
		return errors.New("the new secret is not used yet: px secret use comes first")
	case s.secret.Former == nil:
		return nil
	}
	if err := s.awaitCurrentInUse(); err != nil {
		return err
	}
	if err := gateway.SealHostKey(s.c.Context, s.askRouter, s.secret); err != nil {
		return fmt.Errorf("the host key of px ssh: %w", err)
	}
	select {
	case <-s.c.Context.Done():
		return service.ErrInterrupted
	case <-time.After(ticketRenewalTime):
	}
	return s.save(comms.SecretDrop, membership.Secret{Present: s.secret.Present})
}

func (s *rotation) awaitNextAccepted() error {
	next := secretFingerprint(s.secret.Next)
	return s.await("accept the new secret", func(fingerprints string) bool { return strings.Contains(fingerprints, next) })
}

func (s *rotation) awaitCurrentInUse() error {
	present := secretFingerprint(s.secret.Present)
	return s.await("use the new secret", func(fingerprints string) bool { return strings.HasPrefix(fingerprints, present) })
}

func (s *rotation) awaitFormerDropped() error {
	present := secretFingerprint(s.secret.Present)
	return s.await("have given the former secret up", func(fingerprints string) bool { return fingerprints == present })
}

// secretFingerprint returns the fingerprint by which nodes report a secret (see comms.Keys.Secrets).
func secretFingerprint(secret []byte) string { return comms.NewKeys(secret).Secrets() }

// save records a step in the cluster, and then writes the secret file. Nodes only reload the file once the cluster
// has recorded that a rotation is under way.
func (s *rotation) save(step string, secret membership.Secret) error {
	ctx, cancel := context.WithTimeout(s.c.Context, requestTimeout())
	defer cancel()
	err := s.operator.change(ctx, s.session, comms.ChangeName{
		User: comms.OperatorUser, Do: comms.ChangeSecret, Code: comms.NewKeys(s.secret.Present).Cluster(), Value: step + " " + app.KeysOf(secret).Secrets(),
	})
	if err == nil && s.file != "" {
		err = secret.Save(s.file)
	}
	if err == nil {
		s.setSecret(secret)
	}
	return err
}

// checkFile returns an error if another operator has changed the secret file in the meantime.
func (s *rotation) checkFile() error {
	if s.file == "" {
		return nil
	}
	now, err := membership.ReadSecret("", s.file, "")
	if err == nil && !now.Equal(s.secret) {
		err = errors.New("somebody else changes the secret at the same time: px audit shows who, and how far that is")
	}
	return err
}
