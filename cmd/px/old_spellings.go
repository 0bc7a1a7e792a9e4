package main

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/cmdline"
)

// This file keeps the commands and the output of earlier releases working. cmdline.Aliases maps the old spellings to
// the current ones.

// oldPeopleCommand returns px people. Its subcommands are aliases, which accept all of the flags listed here.
func oldPeopleCommand() *cli.Command {
	var table strings.Builder
	for _, a := range cmdline.Aliases {
		if strings.HasPrefix(a.Old, "people ") {
			fmt.Fprintf(&table, "  %s  px %s\n", a.Old, a.New)
		}
	}
	return &cli.Command{
		Name: "people", Hidden: true, Usage: "old spelling of the account and moderation commands",
		UsageText:   "px people COMMAND [OPTIONS]\nexample: px user register ada",
		Description: "These commands still work, but have new names:\n" + table.String(),
		Flags: cmdline.Hide(slices.Concat(
			registerFlags(), loginFilterFlags(), cmdline.ConfirmFlags(), registrationFlags(), operatorFlags(), storageAccessFlags(),
			[]cli.Flag{usesFlag(), cmdline.JSONFlag(""), routerFlag()},
		)...),
	}
}

// oldHookCommand returns px hook. It is an alias, which accepts the flags listed here in addition to its own.
func oldHookCommand() *cli.Command {
	return &cli.Command{Name: "hook", Hidden: true, Flags: slices.Concat(webhookCreateFlags(), transferFlags())}
}

// oldSpellingOutput maps text on standard output to the text that the command's old spelling prints in its place.
var oldSpellingOutput = map[string]string{
	"registered %s; the account's key is stored on this device\n": "%s is your own name from now on; it takes the key on this computer\n",
	"unregistered %s\n": "%s is free again\n",
	"revoked %s of %s; its sessions end within seconds\n":                                                                        "%s cannot log in or speak as %s any more, and is put out within seconds\n",
	"requested deletion; an operator completes it with px user delete %[1]s, and until then px user undelete %[1]s cancels it\n": "somebody with the cluster's secret finishes it, with px people delete %[1]s; until then, px people undelete %[1]s takes it back\n",
	"cancelled the deletion of %s\n":                                  "%s stays\n",
	"deleted %s; the messages are erased from storage within a day\n": "%s is deleted; the texts leave the cluster's files once their rooms are quiet for a minute, or after 12 hours\n",
	"accounts are already enabled":                                    "names can be claimed here already",
	"enabled accounts, room owners and bans. The default rate limits now apply: see --rate-limit and --limit-exempt in px shard --help": "names can be claimed from now on, and rooms can have owners and bans. The limits of new clusters apply: see --talk-rate and --shared-address of px shard",
	"%s has posted in %s%s: that name is reserved once accounts are enabled, so rename the bot that uses it\n":                          "%s has spoken in %s%s: nobody can use that name once names can be claimed, so give that program another one\n",
	"purged %s\n":                     "%s put out\n",
	"user":                            "name",
	"device":                          "key",
	"webhook":                         "hook",
	"reserved for bots without a key": "kept for programs without a key",
	"deletion requested ":             "asks to be deleted since ",
	"new account":                     "new name",
	"posts to ":                       "speaks in ",
	"this device":                     "this one",
	"rotated the secret; px audit shows what was done with the old one": "the former secret opens nothing any more; px audit shows what was done with it",
}

// outputText returns text for standard output, or its old wording if the command was called by its old spelling.
func outputText(c *cli.Context, text string) string {
	if cmdline.UsedOldSpelling(c) {
		return cmp.Or(oldSpellingOutput[text], text)
	}
	return text
}

// scriptOutput maps text on standard output to the text that scripts receive in its place. It covers the commands that
// were never renamed.
var scriptOutput = map[string]string{
	"all nodes accept both secrets; next, run px secret use":                "all members accept a new secret beside the present one; px secret use has it take that one's place",
	"all nodes use the new secret; next, run px secret drop":                "all members use the new secret; px secret drop gives the former one up",
	"all nodes reject the old secret; px audit shows what was done with it": "the former secret opens nothing any more; px audit shows what was done with it",
	"%s is drained and has left the cluster\n":                              "%s holds nothing and has left\n",
	"%s still has %s and %s\n":                                              "%s holds %s, %s\n",

	// px version and px status
	"protocols: client %d, node %d\n":                  "speaks: clients %d, members %d\n",
	"storage: SQLite schema %d, JetStream schema %d\n": "stores: SQLite schema %d, JetStream schema %d\n",
	", cannot write to storage":                        ", cut off from the log",
	"ROOMS IN USE":                                     "ROOMS",

	// px room
	"none":                      "nobody",
	"who can post":              "may speak",
	"everyone":                  "everybody",
	"accounts":                  "all but guests",
	"accounts that are %s old":  "names that are %s old",
	"slow mode":                 "slow",
	"retention":                 "history",
	"topic":                     "description",
	"only owners can change it": "changed by owners alone",
}

// terminalText returns text if standard output is a terminal, and otherwise the wording that scripts may depend on.
func terminalText(text string) string {
	if cmdline.IsTerminal(os.Stdout) {
		return text
	}
	return scriptText(text)
}

// scriptText returns the wording of text that scripts may depend on.
func scriptText(text string) string { return cmp.Or(scriptOutput[text], text) }
