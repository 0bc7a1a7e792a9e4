package accounts

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"positivity-exchange/client/access"
	"positivity-exchange/comms"
)

// rejectionOf returns the error of a change.
func rejectionOf(d *Directory, c comms.ChangeName) error {
	_, err := d.Change(c, time.Now())
	return err
}

func TestRejectionsOfLoginsHaveReasons(t *testing.T) {
	private, invited := privateServer(t), New()
	mustApply(t, private, claimWithCode("eve", "code"))
	mustApply(t, invited, serverChange(comms.SetDoor, PolicyInvited))
	required := Requirement{MaxAge: time.Hour, URL: "https://chat.example.org"}
	for _, test := range []struct {
		err  error
		want string
	}{
		{private.CheckLogin("tia", ""), comms.ReasonPrivate},
		{rejectionOf(private, claimWithCode("tia", "wrong")), comms.ReasonPrivate},
		{rejectionOf(private, claimWithCode("tia", "code")), comms.ReasonPrivate},
		{rejectionOf(invited, claimWithCode("tia", "")), comms.ReasonInvitation},
		{required.errRequired(comms.CodeNameTaken), comms.ReasonSignOn},
		{required.errExpired(&Entry{Claimed: true}), comms.ReasonUnlinked},
		{required.errExpired(&Entry{Claimed: true, Identity: new(Identity)}), comms.ReasonExpired},
		{ErrNotOperator, ""},
	} {
		if got := access.Reason(test.err); got != test.want {
			t.Errorf("%v: got the reason %q, want %q", test.err, got, test.want)
		}
	}
}

// The web client replaces the commands in these rejections by their wording.
func TestBrowsersShowRejectionsWithoutCommands(t *testing.T) {
	d := New()
	mustApply(t, d, claimWithCode("ada", ""), serverChange(comms.SetDoor, PolicyInvited))
	wrongCode := comms.ChangeName{User: "ada", Do: comms.AddKey, Key: "other", Code: "wrong"}
	for want, err := range map[string]error{
		"register under “Account and devices”":                                                d.CheckPolicy("gus", ""),
		"with “Link another device” on a logged-in device, or ask an operator for a new code": rejectionOf(d, wrongCode),
		"only operators may do that":                                                          ErrNotOperator,
		"accounts are not loaded yet":                                                         ErrNotLoaded,
	} {
		if got := access.ForBrowser(fmt.Sprint(err)); !strings.HasSuffix(got, want) {
			t.Errorf("got %q, want it to end with %q", got, want)
		}
	}
}
