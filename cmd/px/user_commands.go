package main

import (
	"cmp"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/comms"
)

// These sentences describe the access that a command requires.
const (
	requiresOperator = "Requires the cluster secret, or an operator's account with --user."
	requiresSecret   = "Requires the cluster secret."
	requiresStorage  = "Requires access to the cluster's storage: --data, or --store for NATS."
	requiresOwnKey   = "Requires the account's key on this device, or the cluster secret."
)

func userCommand() *cli.Command {
	return &cli.Command{
		Name: "user", Usage: "register, list, block and delete accounts",
		UsageText: "px user COMMAND [OPTIONS]\nexample: px user register ada\nexample: px user block eve --reason spam",
		Description: "To hide a user's messages only from yourself, type /ignore NAME in the client. Only operators can run px user block, " +
			"which locks a user out of the whole cluster.\n\nSee px help accounts and px help moderation.",
		Subcommands: []*cli.Command{
			{
				Name: "register", Usage: "register an account, or add this device to one",
				UsageText: "px user register [OPTIONS] NAME\nexample: px user register ada\nexample: px user register --code k7m2-9qxe-hz3t ada",
				Description: "Creates a key on this device, which authenticates the account from then on. To add this device to an " +
					"existing account, run px device add on a device that has its key, and pass the code with --code.",
				Flags: append(registerFlags(), routerFlag()), Action: withAccountName(registerUser),
			}, {
				Name: "unregister", Usage: "undo a mistyped registration",
				UsageText: "px user unregister [OPTIONS] NAME\nexample: px user unregister adda",
				Description: "Removes the account, so that anyone can register the name again. This is only possible within an hour of " +
					"registering, and before the account has posted or stored anything in a room. The account must also have only one device, " +
					"and no role, private room or invitation.",
				Flags: []cli.Flag{routerFlag()}, Action: withAccountName(unregisterUser),
			}, {
				Name: "recover", Usage: "revoke all devices of a user and print a recovery code",
				UsageText: "px user recover [OPTIONS] NAME\nexample: px user recover ada",
				Description: "Use this command when a user has lost all devices. On a new device, the user passes the code to " +
					"px user register --code. The code can be used once, and expires after 10 minutes. " +
					requiresSecret + "\n\n--json prints an object with the keys \"user\" and \"code\".",
				Flags:  slices.Concat(cmdline.ConfirmFlags(), []cli.Flag{objectJSONFlag()}, secretOnlyFlags()),
				Action: withAccountName(recoverUser),
			}, {
				Name: "list", Usage: "list registered, reserved and blocked names",
				UsageText: "px user list [OPTIONS]\nexample: px user list",
				Description: requiresStorage + "\n\n--json prints one object per line, with the keys \"user\", \"registered\", " +
					"\"devices\" (a count), \"webhooks\" (a count), \"operator\", \"reserved\", \"blocked\", \"deleted\" and, if set, \"blocked_until\" and " +
					"\"deletion_requested\" (both in Unix milliseconds).",
				Flags:  slices.Concat([]cli.Flag{linesJSONFlag()}, transferFlags(), cmdline.Hide(routerFlag(), secretFileFlag())),
				Action: withoutArgs(listUsers),
			}, {
				Name: "logins", Usage: "list recent logins and their IP addresses",
				UsageText: "px user logins [OPTIONS]\nexample: px user logins --last 30m",
				Description: requiresSecret + " " + requiresStorage + "\n\n--json prints one object per line, with these keys:\n" +
					"  time  the time in Unix milliseconds\n" +
					"  user, address  the username and the user's IP address\n" +
					"  guest  true if the user has not logged in to an account\n" +
					"  new  true if the account was registered within the period of --last\n" +
					"  login_recorded  false if no router recorded the login; the time is then that of the registration or first message, and the address is unknown\n" +
					"  invited_by  the user who created the account's invitation, if any",
				Flags:  slices.Concat(loginFilterFlags(), []cli.Flag{linesJSONFlag(), routerFlag()}, storageAccessFlags()),
				Action: withoutArgs(listLogins),
			},
			accountChangeCommand("block", "disconnect a user and prevent logins under that name", "px user block eve --reason spam", comms.BlockName),
			accountChangeCommand("unblock", "allow a blocked name again", "px user unblock eve", comms.UnblockName),
			accountChangeCommand("reserve", "prevent registration of a name that a bot uses as a guest", "px user reserve ci", comms.KeepName),
			accountChangeCommand("unreserve", "allow a reserved name to be registered again", "px user unreserve ci", comms.UnkeepName),
			{
				Name: "export", Usage: "print all data that the cluster stores about a user",
				UsageText:   "px user export [OPTIONS] NAME\nexample: px user export ada > ada.jsonl",
				Description: "Prints one JSON object per line. " + requiresOwnKey,
				Flags:       append(secretOnlyFlags(), cmdline.JSONFlag("no effect: the output is always JSON")), Action: withAccountName(exportUser),
			}, {
				Name: "delete", Usage: "delete an account and all of its messages",
				UsageText: "px user delete [OPTIONS] NAME\nexample: px user delete ada --dry-run",
				Description: "With the account's key on this device, this command asks the operators to delete the account.\n\n" +
					"With the cluster secret and access to the cluster's storage, it deletes the account and its data permanently. " +
					"It first prints what is deleted and what remains. If it is interrupted, run it again.",
				Flags:  slices.Concat(cmdline.ConfirmFlags(), secretOnlyFlags(), storeFlags(), []cli.Flag{logLevelFlag("warn")}),
				Action: withAccountName(deleteUser),
			}, {
				Name: "undelete", Usage: "cancel a request to delete an account",
				UsageText:   "px user undelete [OPTIONS] NAME\nexample: px user undelete ada",
				Description: "A completed deletion cannot be undone. " + requiresOwnKey,
				Flags:       secretOnlyFlags(), Action: withAccountName(undeleteUser),
			}, {
				Name: "enable-accounts", Usage: "enable accounts in a cluster created by px's first release",
				UsageText: "px user enable-accounts [OPTIONS]\nexample: px user enable-accounts --dry-run",
				Description: "Enables accounts, room owners, bans and the default rate limits, which new clusters have from the start. " +
					"Upgrade all nodes and make a backup first: you can undo this command only by restoring a backup. " + requiresStorage,
				Flags:  slices.Concat(cmdline.ConfirmFlags(), transferFlags(), cmdline.Hide(routerFlag(), secretFileFlag())),
				Action: withoutArgs(enableAccounts),
			},
		},
	}
}

func operatorCommand() *cli.Command {
	return &cli.Command{
		Name: "operator", Usage: "grant or revoke the operator role",
		UsageText:   "px operator COMMAND [OPTIONS] NAME\nexample: px operator add ada",
		Description: "Operators moderate all public rooms without the cluster secret. px user list shows who has the role. See px help moderation.",
		Subcommands: []*cli.Command{
			{
				Name: "add", Usage: "grant the operator role to an account",
				UsageText: "px operator add [OPTIONS] NAME\nexample: px operator add ada", Description: requiresSecret,
				Flags: secretOnlyFlags(), Action: withAccountName(changeAccount(comms.AppointName)),
			}, {
				Name: "remove", Usage: "revoke the operator role",
				UsageText: "px operator remove [OPTIONS] NAME\nexample: px operator remove ada", Description: requiresSecret,
				Flags: secretOnlyFlags(), Action: withAccountName(changeAccount(comms.DismissName)),
			},
		},
	}
}

// accountChangeCommand returns a subcommand of px user with which an operator applies the change do to a name.
func accountChangeCommand(name, usage, example, do string) *cli.Command {
	check := comms.CheckOwnName
	if do == comms.BlockName || do == comms.UnblockName { // Guests may use names that no account can have.
		check = checkBlockable
	}
	description := requiresOperator
	if do == comms.BlockName {
		description += "\n\nA block applies to the whole cluster. To hide a user's messages only from yourself, use /ignore NAME in the client."
	}
	return &cli.Command{
		Name: name, Usage: usage, UsageText: "px user " + name + " [OPTIONS] NAME\nexample: " + example, Description: description,
		Flags: moderatorFlags(),
		Action: func(c *cli.Context) error {
			user, err := usernameArg(c, check, 1, "a username")
			if err != nil {
				return err
			}
			return changeAccount(do)(c, user)
		},
	}
}

// registerFlags returns the flags of px user register.
func registerFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "code", Usage: "device, recovery or invitation `CODE`"},
		&cli.StringFlag{Name: "same-as", Usage: "reuse the account's key that this device has saved for `ADDR`, another address of the same cluster. Use this flag only if you trust the router in --router, because that router could impersonate you"},
	}
}

// withoutArgs returns an action that rejects arguments and then calls run.
func withoutArgs(run cli.ActionFunc) cli.ActionFunc {
	return func(c *cli.Context) error {
		if err := cmdline.NoArgs(c); err != nil {
			return err
		}
		return run(c)
	}
}

// withAccountName returns an action that calls run with the command's only argument, an account's name.
func withAccountName(run func(c *cli.Context, name string) error) cli.ActionFunc {
	return func(c *cli.Context) error {
		name, err := usernameArg(c, comms.CheckOwnName, 1, "a username")
		if err != nil {
			return err
		}
		return run(c, name)
	}
}

// usernameArg requires n arguments, which what describes, and returns the first as a username that passes check.
func usernameArg(c *cli.Context, check func(string) error, n int, what string) (string, error) {
	if err := cmdline.RequireArgs(c, n, what); err != nil {
		return "", err
	}
	name := strings.ToLower(c.Args().First()) // Usernames are lower case.
	if err := check(name); err != nil {
		return "", cmdline.Usagef("%s", err)
	}
	return name, nil
}

// checkBlockable returns an error unless name is one that an account or a guest may use.
func checkBlockable(name string) error {
	return cmp.Or(comms.CheckNotReserved(name), comms.CheckUserName(name))
}
