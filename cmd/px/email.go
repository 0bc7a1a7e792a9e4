package main

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/urfave/cli/v2"
	"golang.org/x/term"

	"positivity-exchange/client"
	"positivity-exchange/client/chat"
	"positivity-exchange/client/markup"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/settings"
	"positivity-exchange/comms"
)

// applyTime is how long the shards may take to apply a changed setting.
const applyTime = 2 * time.Second

// testEmail runs px config test-email.
func testEmail(c *cli.Context) error {
	address := c.Args().First()
	if c.NArg() != 1 || comms.CheckEmailAddress(address) != nil {
		return cmdline.Usagef("px config test-email requires one address, such as ada@example.org")
	}
	cluster, err := readSettings(c)
	if err != nil {
		return err
	}
	var changed int64
	for _, setting := range cluster.Stored {
		changed = max(changed, setting.Changed)
	}
	time.Sleep(min(time.Until(time.UnixMilli(changed).Add(applyTime)), applyTime))
	o, err := newOperator(c)
	if err != nil {
		return err
	}
	s, err := o.connect()
	if err != nil {
		return err
	}
	defer s.Close()
	answer, err := o.sendEmail(s, comms.NewEmailRequest(comms.TestEmail, comms.OperatorUser, address))
	if err == nil {
		fmt.Println("the mail server has accepted the email:", markup.Clean(answer))
	}
	return err
}

// sendEmail sends a request from comms.NewEmailRequest with the cluster secret, and returns the mail server's answer.
func (o *operator) sendEmail(s *client.Session, request comms.ChangeName) (answer string, err error) {
	request.Why = o.c.String("reason")
	err = client.AwaitEmail(o.c.Context, func() error {
		return askWithTimeout(o.c, "", func(ctx context.Context) error {
			response, err := o.Ask(ctx, s, request)
			done, _ := response.(comms.Done)
			answer = done.Answer
			return err
		})
	})
	return answer, err
}

// emailFirstLinks runs px user invite --email.
func emailFirstLinks(c *cli.Context, names []string) error {
	if len(names) == 0 {
		printNote("no imported user is waiting for a link; to replace one that was lost, run px user invite --email NAME")
		return nil
	}
	cluster, err := readSettings(c)
	if err != nil {
		return err
	}
	if cluster.ValuesOf(settings.Node{}).Text(settings.SMTPURL) == "" {
		return errors.New("this server sends no email; to connect a mail server, see px help notifications")
	}
	effect := fmt.Sprintf("this emails %s: %s", count(len(names), "user"), strings.Join(names, ", "))
	if err := cmdline.LogAndConfirm(c, "Send the emails?", effect, chat.FirstLinkWarning); err != nil {
		return err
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
	sent, skipped, err := chat.EmailFirstLinks(names, func(request comms.ChangeName) error {
		_, err := o.sendEmail(s, request)
		if err == nil {
			fmt.Println(request.User)
		}
		return err
	})
	for _, why := range skipped {
		printNote("%s", markup.Clean(why))
	}
	printNote("sent %d of %s", sent, count(len(names), "link"))
	if err == nil && len(skipped) > 0 {
		err = errors.New("some users got no email; px user invite NAME prints a link instead")
	}
	return err
}

// emailInvitation runs px invite --email.
func emailInvitation(c *cli.Context) error {
	address := c.String("email")
	if err := comms.CheckEmailAddress(address); err != nil {
		return cmdline.Usagef("--email %q: use an address such as ada@example.org", address)
	}
	if c.Int("uses") != 1 || c.Bool("external") || c.IsSet("room") || c.Bool("json") {
		return cmdline.Usagef("--email invites one full member, and cannot be combined with --uses, --external, --room or --json")
	}
	if err := cmdline.Confirm(c, "Send the email?", "this emails an invitation for one user to "+address); err != nil {
		return err
	}
	request := comms.NewEmailRequest(comms.EmailInvitation, operatorName(c), address)
	err := client.AwaitEmail(c.Context, func() error { return sendAccountChange(c, request) })
	if err == nil {
		fmt.Println("the invitation was sent to", address)
	}
	return err
}

// maxPassword limits a password, in bytes. Some providers use long tokens.
const maxPassword = 1024

// readSealed reads the value of a settings.Secret from standard input, and encrypts it.
func readSealed(c *cli.Context, name string) (string, error) {
	o, err := newOperator(c)
	if err != nil {
		return "", err
	}
	password, err := readPassword(c.Context, name)
	if err != nil && !errors.Is(err, io.EOF) {
		return "", err
	}
	password = strings.TrimRight(password, "\r\n")
	if password == "" || len(password) > maxPassword {
		return "", cmdline.Usagef("%s must be one line of 1 to %d bytes on standard input", name, maxPassword)
	}
	return settings.Seal(password, o.Secret().Present), nil
}

// readPassword reads a line from standard input. A terminal gets a prompt, and does not show the line.
func readPassword(ctx context.Context, name string) (string, error) {
	if !cmdline.IsTerminal(os.Stdin) {
		return cmdline.ReadAnswer(ctx, bufio.NewReader(os.Stdin))
	}
	before, err := term.MakeRaw(int(os.Stdin.Fd())) // Ctrl-C then ends the input, and the terminal is restored.
	if err != nil {
		return "", err
	}
	screen := struct {
		io.Reader
		io.Writer
	}{os.Stdin, os.Stderr}
	password, err := term.NewTerminal(screen, "").ReadPassword(name + ": ")
	return password, cmp.Or(term.Restore(int(os.Stdin.Fd()), before), err)
}
