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
	requiresOperator = "Requires either the cluster secret, or --user with the name of an operator's account."
	requiresSecret   = "Requires the cluster secret."
	requiresStorage  = "The command opens the cluster's storage directly. Set --data to the cluster's data directory, or set --store if the rooms are stored on external NATS servers."
	requiresOwnKey   = "Requires either the cluster secret, or the key of account NAME on this device."
)

func userCommand() *cli.Command {
	return &cli.Command{
		Name: "user", Usage: "register, list, block and delete accounts",
		UsageText: "px user COMMAND [OPTIONS]\nexample: px user register ada\nexample: px user block eve --reason spam",
		Description: "px user block locks a user out of the whole cluster, and only operators can run it. " +
			"If you just want to stop seeing a user's messages, type /ignore NAME in the client.\n\nSee px help accounts and px help moderation.",
		Subcommands: []*cli.Command{
			{
				Name: "register", Usage: "register an account, or add this device to one",
				UsageText: "px user register [OPTIONS] NAME\nexample: px user register ada\nexample: px user register --code k7m2-9qxe-hz3t ada",
				Description: "Registers the account NAME and saves a new private key on this device. px uses that key instead of a password " +
					"to log in to the account.\n\nTo add this device to an existing account, first run px device add on a device that " +
					"already uses the account. That command prints a code. Then run px user register on this device, and pass the code with --code.",
				Flags: append(registerFlags(), routerFlag()), Action: withAccountName(registerUser),
			}, {
				Name: "unregister", Usage: "undo a mistyped registration",
				UsageText: "px user unregister [OPTIONS] NAME\nexample: px user unregister adda",
				Description: "Removes the account, so that anyone can register the name again. You can unregister an account only during the " +
					"first hour after its registration. The account must have only one device, and no messages or other activity in any room. " +
					"The account must also have no role, private room or invitation. px also rejects the command if you could not " +
					"register another name: on a private server, your invitation must have a use left.",
				Flags: []cli.Flag{routerFlag()}, Action: withAccountName(unregisterUser),
			}, {
				Name: "recover", Usage: "revoke all devices of a user and print a recovery code",
				UsageText: "px user recover [OPTIONS] NAME\nexample: px user recover ada",
				Description: "Use this command when a user has lost every device that can log in to the account. Give the printed recovery code to the user, " +
					"who runs px user register --code CODE NAME on a new device. If the cluster has a web client, the command also prints a link for a browser. The code can be used once, and expires after 10 minutes. " +
					requiresSecret + "\n\n--json prints an object with the keys \"user\" and \"code\".",
				Flags:  slices.Concat(cmdline.ConfirmFlags(), []cli.Flag{objectJSONFlag()}, secretOnlyFlags()),
				Action: withAccountName(recoverUser),
			}, {
				Name: "list", Usage: "list registered, reserved and blocked names",
				UsageText: "px user list [OPTIONS]\nexample: px user list",
				Description: requiresStorage + "\n\n--json prints one object per line, with these keys:\n" +
					"  user  the username\n" +
					"  registered  true if the name belongs to an account\n" +
					"  devices, webhooks  how many devices and how many webhooks the account has\n" +
					"  operator  true if the account has the operator role\n" +
					"  external  true if the account is external; otherwise omitted\n" +
					"  reserved, blocked  whether the name is reserved, and whether it is blocked\n" +
					"  deleted  true if the account has been deleted\n" +
					"  blocked_until  when a temporary block ends, in Unix milliseconds; omitted if there is no such block\n" +
					"  deletion_requested  when the user asked for the account to be deleted, in Unix milliseconds; omitted if there is no such request",
				Flags:  slices.Concat([]cli.Flag{externalFilterFlag("accounts"), linesJSONFlag()}, transferFlags(), cmdline.Hide(routerFlag(), secretFileFlag())),
				Action: withoutArgs(listUsers),
			}, {
				Name: "logins", Usage: "list recent logins and their IP addresses",
				UsageText: "px user logins [OPTIONS]\nexample: px user logins --last 30m",
				Description: requiresSecret + " " + requiresStorage + "\n\n--json prints one object per line, with these keys:\n" +
					"  time  when the user logged in, in Unix milliseconds\n" +
					"  user, address  the username and the user's IP address\n" +
					"  guest  true if the user logged in as a guest, without an account\n" +
					"  new  true if the account was registered during the period given with --last\n" +
					"  login_recorded  false if no router has a record of the login. In that case the IP address is unknown, and \"time\" is when the user registered or first posted\n" +
					"  invited_by  the user who invited this user; omitted if the account was registered without an invitation",
				Flags:  slices.Concat(loginFilterFlags(), []cli.Flag{linesJSONFlag(), routerFlag()}, storageAccessFlags()),
				Action: withoutArgs(listLogins),
			},
			userInviteCommand(),
			accountChangeCommand("block", "disconnect a user and prevent logins under that name", "px user block eve --reason spam", comms.BlockName),
			accountChangeCommand("unblock", "let a blocked user log in", "px user unblock eve", comms.UnblockName),
			userDemoteCommand(),
			accountChangeCommand("promote", "make an external account a full member", "px user promote eve", comms.MakeInternal),
			accountChangeCommand("reserve", "prevent anyone from registering a name, such as a bot's", "px user reserve ci", comms.KeepName),
			accountChangeCommand("unreserve", "allow a reserved name to be registered again", "px user unreserve ci", comms.UnkeepName),
			{
				Name: "export", Usage: "print all data that the cluster stores about a user",
				UsageText:   "px user export [OPTIONS] NAME\nexample: px user export ada > ada.jsonl",
				Description: "Prints one JSON object per line. " + requiresOwnKey,
				Flags: slices.Concat([]cli.Flag{
					&cli.StringFlag{Name: "files", Usage: "also save the files that the user has uploaded in the directory `DIR`. With the cluster secret, this requires access to storage, through --data or --store"},
					cmdline.JSONFlag("no effect: the output is always JSON"), logLevelFlag("warn"),
				}, secretOnlyFlags(), storeFlags()),
				Action: withAccountName(exportUser),
			}, {
				Name: "delete", Usage: "delete an account and all of its messages",
				UsageText: "px user delete [OPTIONS] NAME\nexample: px user delete ada --dry-run",
				Description: "If this device has the key of account NAME and you do not pass --secret-file, the command only records a deletion request. An operator must then delete the account.\n\n" +
					"If an operator runs the command with the cluster secret, it deletes the account and its data permanently. This requires " +
					"access to the cluster's storage, through --data or --store. The command first prints which data it will delete and " +
					"which data will remain. If the command is interrupted, run it again.",
				Flags:  slices.Concat(cmdline.ConfirmFlags(), secretOnlyFlags(), storeFlags(), []cli.Flag{logLevelFlag("warn")}),
				Action: withAccountName(deleteUser),
			}, {
				Name: "undelete", Usage: "cancel a request to delete an account",
				UsageText:   "px user undelete [OPTIONS] NAME\nexample: px user undelete ada",
				Description: "Withdraws the request that the user made with px user delete. This command cannot restore an account that an operator has already deleted. " + requiresOwnKey,
				Flags:       secretOnlyFlags(), Action: withAccountName(undeleteUser),
			},
		},
	}
}

func operatorCommand() *cli.Command {
	return &cli.Command{
		Name: "operator", Usage: "grant or revoke the operator role",
		UsageText:   "px operator COMMAND [OPTIONS] NAME\nexample: px operator add ada",
		Description: "A user with the operator role can moderate every public room, and does not need the cluster secret to do so. px user list shows which users have the role. See px help moderation.",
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
		description += "\n\nThe command lists on standard error what the block has ended and what remains." +
			"\n\nA block applies to the whole cluster. If you just want to stop seeing a user's messages, type /ignore NAME in the client instead."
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
		&cli.StringFlag{Name: "code", Usage: "the `CODE` that px device add, px user recover or px invite printed"},
		&cli.StringFlag{Name: "same-as", Usage: "reuse the key that this device saved for `ADDR`, which is an old or alternative address of the same cluster. Use this flag only if you trust the router in --router, because that router could impersonate you"},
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
