package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client"
	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog/query"
)

const defaultSignOnAge = 7 * 24 * time.Hour

const ssoHelp = `Without a command, px sso lists each account's identity and expiry. All forms require the cluster secret and access to the storage. The web gateway's --oidc flags configure the provider. See px help sso.md.

--json prints one object per account, with these keys:
  user  the username
  subject, email  the identity at the provider; omitted if the account has none
  signed_in  the last sign-in, in Unix milliseconds; omitted without an identity
  expires  when the account stops working, in Unix milliseconds; omitted if it does not expire
  expired, exempt  true, or omitted`

func ssoCommand() *cli.Command {
	flags := func(own ...cli.Flag) []cli.Flag {
		return slices.Concat(own, secretOnlyFlags(), storeFlags(), []cli.Flag{logLevelFlag("warn")})
	}
	return &cli.Command{
		Name: "sso", Usage: "list the accounts' identities, and set when they expire",
		UsageText: "px sso [COMMAND] [OPTIONS]\nexample: px sso\nexample: px sso max-age 14d\nexample: px sso require --max-age 7d", Description: ssoHelp,
		Flags: flags(linesJSONFlag()), Action: listIdentities,
		Subcommands: []*cli.Command{
			{
				Name: "max-age", Usage: "set how long a linked account works after its last sign-in",
				UsageText: "px sso max-age [OPTIONS] TIME|off\nexample: px sso max-age 14d",
				Description: "TIME is from 10s to 366d, and 30d by default. It applies to a private server that does not require " +
					"single sign-on. Unlinked accounts, and webhooks that only post, do not expire.",
				Flags: flags(cmdline.ConfirmFlags()...), Action: setSignOnAge,
			}, {
				Name: "require", Usage: "make accounts expire unless their users sign in at the provider",
				UsageText: "px sso require [OPTIONS]\nexample: px sso require --max-age 24h",
				Description: "An account then works until --max-age after its last sign-in, or after the requirement began. The server " +
					"becomes private, and invitations work only through sign-on. Repeat the command to change --max-age.",
				Flags: flags(append(cmdline.ConfirmFlags(),
					cmdline.TimeFlag("max-age", 0, "a sign-in lasts for `TIME`, from 10s to 366d (default: the current setting, or 7d)"),
					cmdline.StringFlag("web-url", "", "public `URL` of the web client, at which users sign in (default: the router's --web-url)"),
				)...),
				Action: requireSignOn,
			}, {
				Name: "off", Usage: "stop requiring single sign-on",
				UsageText:   "px sso off [OPTIONS]\nexample: px sso off",
				Description: "Unlinked accounts work again, and px sso max-age applies to linked ones. The server stays private.",
				Flags:       flags(cmdline.ConfirmFlags()...),
				Action:      func(c *cli.Context) error { return changeRequirement(c, nil) },
			}, {
				Name: "exempt", Usage: "let a bot's account work without single sign-on",
				UsageText:   "px sso exempt [OPTIONS] NAME [off]\nexample: px sso exempt datebot",
				Description: "Creates the account if it is missing. If it has no device, the command prints a code for px user register --code. \"off\" ends the exemption.",
				Flags:       flags(objectJSONFlag()),
				Action:      exemptFromSignOn,
			},
		},
	}
}

// readAccounts reads the accounts from the storage.
func readAccounts(c *cli.Context) (*accounts.Directory, error) {
	log, err := openStorage(c)
	if err != nil {
		return nil, err
	}
	defer log.Close()
	names := accounts.NewUnloaded()
	return names, query.ReadAccounts(c.Context, log, membership.Partition(accounts.Room), names)
}

// identityJSON is a line of px sso --json.
type identityJSON struct {
	User     string `json:"user"`
	Subject  string `json:"subject,omitempty"`
	Email    string `json:"email,omitempty"`
	SignedIn int64  `json:"signed_in,omitempty"`
	Expires  int64  `json:"expires,omitempty"`
	Expired  bool   `json:"expired,omitempty"`
	Exempt   bool   `json:"exempt,omitempty"`
}

func listIdentities(c *cli.Context) error {
	if c.Args().Present() {
		return cmdline.Usagef("px sso has no command %q; use max-age, require, off or exempt", c.Args().First())
	}
	names, err := readAccounts(c)
	if err != nil {
		return err
	}
	required := names.Expiry()
	var rows []identityJSON
	for _, e := range names.All() {
		if !e.Claimed || e.Deleted {
			continue
		}
		row := identityJSON{User: e.Name, Exempt: e.SignOnExempt || e.WebhookOnly, Expired: required.HasExpired(&e, time.Now())}
		if i := e.Identity; i != nil {
			row.Subject, row.Email, row.SignedIn = i.Subject, i.Email, i.SignedIn
		}
		if required.Applies(&e) {
			row.Expires = required.Expiry(&e)
		}
		rows = append(rows, row)
	}
	if !c.Bool("json") {
		return printIdentities(names, rows)
	}
	for _, row := range rows {
		if err := printJSON(c, row); err != nil {
			return err
		}
	}
	return nil
}

func printIdentities(names *accounts.Directory, rows []identityJSON) error {
	switch age := names.Expiry().MaxAge; {
	case names.Requirement().IsOn():
		fmt.Fprintln(os.Stderr, "px: single sign-on is required every", cmdline.ShortDuration(age))
	case names.Expiry().IsOn():
		fmt.Fprintln(os.Stderr, "px: single sign-on is not required; linked accounts expire", comms.InWords(age), "after their last sign-in")
	default:
		fmt.Fprintln(os.Stderr, "px: single sign-on is not required")
	}
	return printTable(os.Stdout, func(w io.Writer) {
		for _, row := range rows {
			at, status := time.UnixMilli(row.Expires).Format("2006-01-02 15:04"), ""
			switch {
			case row.Exempt:
				status = "exempt"
			case row.Expired:
				status = "expired " + at
			case row.Expires != 0 && row.Expires <= time.Now().UnixMilli():
				status = "overdue since " + at
			case row.Expires != 0:
				status = "expires " + at
			}
			label := strings.Join(strings.Fields(cmp.Or(row.Email, row.Subject, "(not linked)")), " ")
			fmt.Fprintf(w, "%s\t%s\t%s\n", row.User, label, status)
		}
	})
}

func setSignOnAge(c *cli.Context) error {
	change := comms.ChangeName{User: comms.OperatorUser, Do: comms.SetSignOnAge, Value: accounts.SignOnOff}
	result := "linked accounts do not expire"
	switch age, isTime := comms.ParseTime(c.Args().First()); {
	case c.NArg() == 1 && c.Args().First() == accounts.SignOnOff:
	case c.NArg() != 1 || !isTime || age < accounts.MinSignOnAge || age > accounts.MaxSignOnAge:
		return cmdline.Usagef("px sso max-age requires a time from 10s to 366d, or off")
	default:
		change.Value = age.String()
		result = "on a private server, linked accounts expire " + comms.InWords(age) + " after their last sign-in"
	}
	names, err := readAccounts(c)
	if err != nil {
		return err
	}
	return changeExpiry(c, names, change, nil, result)
}

// changeExpiry describes the effects of a change to the expiry of accounts, and sends it after confirmation.
func changeExpiry(c *cli.Context, names *accounts.Directory, change comms.ChangeName, effects []string, result string) error {
	next, err := names.ExpiryAfter(change)
	if err != nil {
		return errors.New(comms.AsError(err).Message)
	}
	effects = append(effects, expiryEffects(names, next)...)
	if len(effects) > 0 || c.Bool("dry-run") {
		if err := cmdline.LogAndConfirm(c, "Continue?", effects...); err != nil {
			return err
		}
	}
	if err := sendAccountChange(c, change); err != nil {
		return err
	}
	fmt.Fprintln(os.Stderr, "px: "+result)
	return nil
}

func requireSignOn(c *cli.Context) error {
	next := accounts.Requirement{MaxAge: c.Duration("max-age")}
	if c.IsSet("max-age") && (next.MaxAge < accounts.MinSignOnAge || next.MaxAge > accounts.MaxSignOnAge) {
		return cmdline.Usagef("--max-age must be from 10s to 366d")
	}
	web, err := parseWebURL(c, "web-url")
	if err != nil {
		return err
	}
	if web != nil {
		next.URL = web.String()
	}
	return changeRequirement(c, &next)
}

// changeRequirement describes the effects of a comms.RequireSignOn, and sends it after confirmation. The zero fields of
// next keep their values, and nil ends the requirement.
func changeRequirement(c *cli.Context, next *accounts.Requirement) error {
	if err := cmdline.NoArgs(c); err != nil {
		return err
	}
	names, err := readAccounts(c)
	if err != nil {
		return err
	}
	value, result := accounts.SignOnOff, "single sign-on is not required"
	var effects []string
	if current := names.Requirement(); next != nil {
		next.MaxAge = cmp.Or(next.MaxAge, current.MaxAge, defaultSignOnAge)
		if next.URL = cmp.Or(next.URL, clusterWebURL(c), current.URL); next.URL == "" {
			return errors.New("cannot find out where users sign in, because no router with a --web-url responds; pass --web-url")
		}
		value, result = next.Value(), "single sign-on is required every "+cmdline.ShortDuration(next.MaxAge)+"; users sign in at "+next.URL
		effects = firstRequirementEffects(names, *next)
	}
	return changeExpiry(c, names, comms.ChangeName{User: comms.OperatorUser, Do: comms.RequireSignOn, Value: value}, effects, result)
}

// firstRequirementEffects describes what changes if sign-on has been optional.
func firstRequirementEffects(names *accounts.Directory, next accounts.Requirement) (effects []string) {
	if names.Requirement().IsOn() {
		return nil
	}
	if !names.Private() {
		effects = append(effects, "the server becomes private: guests and bots without a key are disconnected, and published pages stop")
	}
	effects = append(effects, "invitations work only through sign-on, and recovering an account requires the cluster secret")
	if unlinked := namesOf(names, func(e *accounts.Entry) bool { return next.Applies(e) && e.Identity == nil }); unlinked != "" {
		effects = append(effects, "these accounts stop working in "+cmdline.ShortDuration(next.MaxAge)+" unless they are linked or exempt: "+unlinked,
			"an account's bots and webhooks stop when it expires",
			"px user invite --all prints the codes with which their users link them")
	}
	if namesOf(names, func(e *accounts.Entry) bool { return e.Identity != nil }) == "" {
		effects = append(effects, "warning: no user has signed in at the provider yet, so its settings are untested")
	}
	return effects
}

// expiryEffects lists the accounts that regain or lose their access at once.
func expiryEffects(names *accounts.Directory, next accounts.Requirement) (effects []string) {
	current, now := names.Expiry(), time.Now()
	if list := namesOf(names, func(e *accounts.Entry) bool { return current.HasExpired(e, now) && !next.HasExpired(e, now) }); list != "" {
		effects = append(effects, "these expired accounts regain their access, unless you run px user block first: "+list)
	}
	if list := namesOf(names, func(e *accounts.Entry) bool { return !current.HasExpired(e, now) && next.HasExpired(e, now) }); list != "" {
		effects = append(effects, "these accounts expire at once, until their users sign in: "+list)
	}
	return effects
}

// namesOf lists the accounts that match and are not permanently blocked.
func namesOf(names *accounts.Directory, matches func(*accounts.Entry) bool) string {
	var list []string
	for _, e := range names.All() {
		if !e.Blocked && matches(&e) {
			list = append(list, e.Name)
		}
	}
	return strings.Join(list, ", ")
}

func exemptFromSignOn(c *cli.Context) error {
	name, value := strings.ToLower(c.Args().First()), c.Args().Get(1)
	if name == "" || c.NArg() > 2 || value != "" && value != accounts.SignOnOff {
		return cmdline.Usagef("px sso exempt requires a username, which \"off\" may follow")
	}
	if err := comms.CheckOwnName(name); err != nil {
		return cmdline.Usagef("%s", err)
	}
	names, err := readAccounts(c)
	if err != nil {
		return err
	}
	if err := sendAccountChange(c, comms.ChangeName{User: name, Do: comms.ExemptName, Value: value}); err != nil {
		return err
	}
	if e, _ := names.Entry(name); value != "" || len(e.Devices)+len(e.Webhooks) > 0 || e.Identity != nil {
		return nil
	}
	code := comms.NewDeviceCode()
	if err := sendAccountChange(c, comms.ChangeName{User: name, Do: comms.FirstCode, Code: comms.HashDeviceCode(name, code)}); err != nil {
		return err
	}
	return printCodeWithAdvice(c, name, code, "the code works once, and expires after 7 days; on the bot's host, run px user register --code "+code+" "+name)
}

// requiresSignOn reports whether the server is known to require single sign-on.
func requiresSignOn(c *cli.Context) (required bool) {
	operator, err := newOperator(c)
	if err != nil {
		return false
	}
	err = operator.query("", func(_ context.Context, s *client.Session) error {
		required = s.Server().SignOn != ""
		return nil
	})
	return err == nil && required
}
