package main

import (
	"flag"
	"fmt"
	"testing"

	"github.com/urfave/cli/v2"

	"positivity-exchange/client/profile"
)

func TestEachNeedChoosesItsLogin(t *testing.T) {
	const secret, guest = "(secret)", "(guest)"
	for i, c := range []struct {
		need                 need
		flag, variable, last string
		want                 []string
	}{
		{asVisitor, "", "", "lea", []string{guest}},
		{asVisitor, "flo", "", "lea", []string{"flo"}},
		{asAccount, "flo", "val", "lea", []string{"flo"}},
		{asAccount, "", "val", "lea", []string{"val"}},
		{asAccount, "", "", "lea", []string{"lea"}},
		{asAccount, "", "", "", nil},
		{asAnyone, "flo", "val", "", []string{"flo"}},
		{asAnyone, "", "val", "lea", []string{guest, secret, "val"}},
		{asOperator, "", "val", "lea", []string{secret}},
		{asOperator, "flo", "val", "lea", []string{"flo"}},
		{asModerator, "", "val", "lea", []string{secret}},
		{forStatus, "", "val", "lea", []string{guest, secret}},
		{forStatus, "flo", "", "", []string{guest, "flo"}},
		{forRoomList, "", "val", "", []string{guest, secret, "val"}},
		{forPrivateFacts, "flo", "", "", []string{secret, "flo"}},
		{forAccount("ada"), "", "val", "ada", []string{secret}},
	} {
		t.Setenv("XDG_STATE_HOME", t.TempDir())
		t.Setenv(botTokenVariable, "")
		t.Setenv("PX_USER", c.variable)
		if c.last != "" {
			if err := profile.SaveUser(c.last, false); err != nil {
				t.Fatal(err)
			}
		}
		flags := flag.NewFlagSet("px", flag.ContinueOnError)
		flags.String("user", c.flag, "")
		flags.String("router", defaultRouter, "")
		var got []string
		for _, id := range c.need.candidates(cli.NewContext(cli.NewApp(), flags, nil)) {
			got = append(got, id.user+map[loginSource]string{fromSecret: secret, fromNobody: guest}[id.source])
		}
		if fmt.Sprint(got) != fmt.Sprint(c.want) {
			t.Errorf("case %d: got %v, want %v", i, got, c.want)
		}
	}
}
