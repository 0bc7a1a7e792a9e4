package main

import (
	"reflect"
	"slices"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/cmdline"
)

// userHelp lists the subcommands of px people, grouped by the access that they require.
const userHelp = `Your own name:
  claim NAME                  make a free name your own: from then on it takes the key that is kept on this computer
  device NAME                 print a code with which another computer uses the name, too: good once, for 10 minutes
  claim --code CODE NAME      use that code, on the other computer
  devices NAME                list the computers that log in under the name, and its hooks: see px hook
  remove NAME DEVICE          take one of them off
  export NAME                 print all that the cluster knows about you and has of you, one JSON object a line
  delete NAME, undelete NAME  ask the operators to delete you and all that you have said; take that back
  unclaim NAME                give a mistyped name back, within an hour and before you have used it
  --user NAME invite          print a code that lets new people in where the door is not open. Your name must be a
                              week old
  --user NAME invite list     list your invitations that can still be used
  --user NAME invite revoke ID
                              revoke one, by its ID or its code

For operators, with --user and a name of their own, or with the cluster's secret:
  keep NAME, unkeep NAME      let programs without a key use a free name, which nobody can claim then; end that
  block NAME, unblock NAME    put out who uses a name, and let nobody use it; end that
  invite                      as above, with a name of any age
  invite list, revoke ID      as above, for the invitations of all users
  door                        show who may come in
  door open                   everybody may, and speak
  door known                  guests only read, and so do people whose names are new (--young)
  door invited                the same, and new names take an invitation, with which people speak at once
  door shut                   guests stay outside, there are no new names, and people whose names are new only read

With the cluster's secret:
  appoint NAME, dismiss NAME  make somebody an operator who has a name of their own; end that
  code NAME                   print a code for somebody who has lost all computers, which cannot log in any more then
  devices, remove, export     as above, for other people's names

With the cluster's data, which have its rooms:
  list                        list the names that belong to somebody, are kept or blocked
  arrivals                    list who has come lately, and from where
  out [NAME ...]              put out who has come lately as a guest or under a new name, or those that you name, and
                              delete what they did meanwhile: messages, descriptions, invitations, and rooms in which
                              nobody else spoke. px says before what it would do. Run it again if it was interrupted
  delete NAME                 delete the owner of a name, and all that px has of that person, for ever. px says before
                              what stays. Run it again if it was interrupted
  on                          let names be claimed, and rooms have owners and bans, where the data are those of the
                              first release. The limits of new clusters apply then, and only a backup leads back.
                              Update all members first`

// userFlags returns the flags of px people, grouped by subcommand.
func userFlags() []cli.Flag {
	return slices.Concat(
		[]cli.Flag{routerFlag()},
		flagGroup("For arrivals and out:", loginFilterFlags()...),
		flagGroup("For claim:",
			&cli.StringFlag{Name: "code", Usage: "`CODE` that another computer of yours shows, or that of an invitation"},
			&cli.StringFlag{Name: "same-as", Usage: "`ADDRESS` at which px knows this cluster: the name is yours there. Be sure: a stranger's router could speak in your name"}),
		flagGroup("For code, delete, on and out:", cmdline.ConfirmFlags()...),
		flagGroup("For door:", registrationFlags()...),
		flagGroup("For invite:", &cli.IntFlag{Name: "places", Value: 1, Usage: "invite `N` people"}, cmdline.JSONFlag("with list: print one object per line")),
		flagGroup("For operators:", operatorFlags()...),
		flagGroup("Where the cluster's secret and its rooms are:", append(transferFlags(), secretFileFlag())...),
	)
}

// flagGroup lists flags under a heading in the help. The library sorts headings alphabetically.
func flagGroup(heading string, flags ...cli.Flag) []cli.Flag {
	for _, f := range flags {
		reflect.ValueOf(f).Elem().FieldByName("Category").SetString(heading)
	}
	return flags
}
