package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client"
	"positivity-exchange/client/bot"
	"positivity-exchange/client/people"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/comms"
)

// botTokenVariable holds a token with which commands log in as a bot. It has no flag, because other users of a host can
// read command lines.
const botTokenVariable = "PX_BOT_TOKEN"

func botCommand() *cli.Command {
	flags := func(more ...cli.Flag) []cli.Flag {
		const usage = "act as user `NAME` (default: this device's account)"
		return append(more, cmdline.StringFlag("user", "", usage), keyFlag(), routerFlag())
	}
	return &cli.Command{
		Name: "bot", Usage: "create and list bots, and revoke their tokens",
		UsageText: "px bot COMMAND [OPTIONS]\nexample: px bot create helpbot",
		Description: "A bot is an account that belongs to you. Programs use its token with the HTTP API, and px commands " +
			"log in with the token in " + botTokenVariable + ". See px help bots.",
		Subcommands: []*cli.Command{
			{
				Name: "create", Usage: "create a bot, or another token for it, and print the token",
				UsageText: "px bot create [OPTIONS] NAME\nexample: px bot create helpbot",
				Flags:     flags(), Action: withAccountName(createBot),
			}, {
				Name: "list", Usage: "list your bots with their tokens and webhooks; operators see all bots",
				UsageText:   "px bot list [OPTIONS]\nexample: px bot list",
				Description: `--json prints an object for each bot, with the keys "user", "owner", "stopped" and "credentials".`,
				Flags:       flags(linesJSONFlag()), Action: withoutArgs(listBots),
			}, {
				Name: "revoke", Usage: "revoke a token or a webhook of a bot",
				UsageText: "px bot revoke [OPTIONS] NAME CREDENTIAL\nexample: px bot revoke helpbot token-2",
				Flags:     flags(), Action: revokeBotCredential,
			},
		},
	}
}

func createBot(c *cli.Context, name string) error {
	return runLoggedIn(c, asUser, "", func(ctx context.Context, l login) error {
		s := l.session
		token, err := bot.NewToken(ctx, s, name)
		if err != nil {
			return err
		}
		fmt.Fprintf(c.App.ErrWriter, "px: this token of %s is shown only once. Keep it secret: it can read every public room\n", name)
		_, err = fmt.Fprintln(c.App.Writer, token)
		return err
	})
}

func credentialNames(b comms.Bot) []string {
	names := []string{}
	for _, d := range b.Devices {
		names = append(names, d.Name)
	}
	return names
}

func listBots(c *cli.Context) error {
	type object struct {
		User        string   `json:"user"`
		Owner       string   `json:"owner"`
		Stopped     bool     `json:"stopped"`
		Credentials []string `json:"credentials"`
	}
	return runLoggedIn(c, asUser, "", func(ctx context.Context, l login) error {
		s := l.session
		list, err := s.Bots(ctx)
		if err != nil {
			return err
		}
		var objects []object
		for _, b := range list.Bots {
			objects = append(objects, object{b.User, b.Owner, b.Stopped, credentialNames(b)})
		}
		if c.Bool("json") {
			return printJSON(c, objects...)
		}
		return printTable(c.App.Writer, func(w io.Writer) {
			fmt.Fprintln(w, "BOT\tOWNER\tSTATE\tCREDENTIALS")
			for _, b := range objects {
				state := map[bool]string{false: "active", true: "stopped"}[b.Stopped]
				fmt.Fprintf(w, "%s\t%s\t%s\t%s\n", b.User, b.Owner, state, strings.Join(b.Credentials, " "))
			}
		})
	})
}

func revokeBotCredential(c *cli.Context) error {
	name, err := usernameArg(c, comms.CheckOwnName, 2, "a bot and the name of its token or webhook")
	if err != nil {
		return err
	}
	credential := c.Args().Get(1)
	return runLoggedIn(c, asUser, "", func(ctx context.Context, l login) error {
		s := l.session
		list, err := s.Bots(ctx)
		if err != nil {
			return err
		}
		has := func(b comms.Bot) bool { return b.User == name && slices.Contains(credentialNames(b), credential) }
		if !slices.ContainsFunc(list.Bots, has) {
			return fmt.Errorf("you manage no bot %s with a token or webhook named %q; px bot list shows the names", name, credential)
		}
		return s.ChangeName(ctx, comms.ChangeName{User: name, Do: comms.RemoveKey, Device: credential})
	})
}

// printStoppedBots names the bots of a user who was just blocked or deleted. After an error, only this notice is missing.
func printStoppedBots(c *cli.Context, owner string) {
	var bots []string
	_ = runLoggedIn(c, asOperator, "", func(ctx context.Context, l login) (err error) {
		bots, err = people.BotsOf(ctx, l.session, owner)
		return err
	})
	if bots != nil {
		fmt.Fprintf(c.App.ErrWriter, "px: the bots of %s have stopped: %s; an operator can adopt them with /bot adopt\n",
			owner, strings.Join(bots, ", "))
	}
}

// useBotToken makes opts log in as the bot of botTokenVariable, unless they name another user.
func useBotToken(opts *client.Options) error {
	token := os.Getenv(botTokenVariable)
	if token == "" {
		return nil
	}
	user, key, err := bot.ParseToken(token)
	if err != nil {
		return cmdline.Usagef("%s does not hold a bot's token; px bot create prints one", botTokenVariable)
	}
	if opts.User == "" || opts.User == user {
		opts.User, opts.Key, opts.Claim = user, key, false
	}
	return nil
}

// botName returns the bot of botTokenVariable, or "".
func botName() string {
	user, _, _ := bot.ParseToken(os.Getenv(botTokenVariable))
	return user
}
