package chat

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/profile"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

func TestInvitationFloodAlertsAreBounded(t *testing.T) {
	for senders, want := range map[int]int{1: alertsPerSender, 300: alertsOverall} {
		c, _ := newController(t)
		for i := range 300 {
			sender := fmt.Sprint("eve-", i%senders)
			invitation := client.Message{Room: comms.PersonalRoom("ada"), Record: comms.Record{Kind: comms.KindMessage, Seq: uint64(i + 1), User: sender, Content: "invites ada"}}
			invitation.Fields = comms.Fact{Key: fmt.Sprintf("%sspam-%d~k3f9q2x7", comms.FactInvited, i), Value: sender}.Fields()
			c.Apply(invitation)
		}
		if got := len(c.invitationAlerts); got != want {
			t.Errorf("%d senders: %d alerts, want %d", senders, got, want)
		}
		if got := c.invitationAlerts.allow("bob", c.opts.Now()); got != (senders == 1) {
			t.Errorf("%d senders: another user's invitation alerts: %t", senders, got)
		}
		if !c.invitationAlerts.allow("eve-0", c.opts.Now().Add(time.Hour)) {
			t.Errorf("%d senders: no alert an hour later", senders)
		}
	}
}

// TestAlertRules covers levels, focus, rooms and quiet hours.
func TestAlertRules(t *testing.T) {
	path := filepath.Join(t.TempDir(), "client.toml")
	if err := os.WriteFile(path, []byte("quiet = \"22:00-07:00\""), 0o600); err != nil {
		t.Fatal(err)
	}
	config, err := profile.LoadConfig(path)
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		room, level, user, text string
		blurred, scrolled       bool
		idle                    time.Duration
		tellsFocus              bool
		hour                    int
		ring, show              bool
	}{
		"a mention elsewhere":               {room: "go", text: "ada!", ring: true, show: true},
		"a mention on the screen":           {room: "general", text: "ada!", tellsFocus: true},
		"a word that counts as one":         {room: "go", text: "S4 is gone", ring: true, show: true},
		"a mention below what is shown":     {room: "general", text: "ada!", scrolled: true, ring: true, show: true},
		"anything below what is shown":      {room: "general", text: "hi", scrolled: true},
		"a mention while one looks away":    {room: "general", text: "ada!", blurred: true, ring: true, show: true},
		"a mention after a key":             {room: "general", text: "ada!", idle: 50 * time.Second, ring: true},
		"anything after a key":              {room: "general", text: "hi"},
		"a mention long after a key":        {room: "general", text: "ada!", idle: 5 * time.Minute, ring: true, show: true},
		"the same, in a focused terminal":   {room: "general", text: "ada!", idle: 5 * time.Minute, tellsFocus: true},
		"anything elsewhere":                {room: "go", text: "hi"},
		"anything while one looks away":     {room: "go", text: "hi", blurred: true, show: true},
		"anything, mentions only":           {room: "go", text: "hi", blurred: true, level: state.NotifyMentions},
		"a mention, mentions only":          {room: "go", text: "ada", blurred: true, level: state.NotifyMentions, ring: true, show: true},
		"anything, always":                  {room: "go", text: "hi", level: state.NotifyAlways, ring: true, show: true},
		"anything on the screen, always":    {room: "general", text: "hi", tellsFocus: true, level: state.NotifyAlways},
		"a mention in a muted room":         {room: "go", text: "ada", blurred: true, level: state.NotifyNone},
		"a mention at night":                {room: "go", text: "ada", blurred: true, hour: 23},
		"an own message of another session": {room: "go", text: "ada", user: "ada", blurred: true},
	} {
		st := chatState().Update(c.room, func(r *state.Room) {
			if r.Level = c.level; c.scrolled {
				r.Under = 1
			}
		}).Focus(!c.blurred)
		st.Highlight = []string{"s4"}
		a := newFrontEnd(t, st)
		if c.hour == 0 {
			c.hour = 12
		}
		if c.user == "" {
			c.user = "bob"
		}
		config.Highlight = st.Highlight
		a.applyConfig(config)
		a.opts.Now = func() time.Time { return time.Date(2026, 1, 1, c.hour, 0, 0, 0, time.Local) }
		if c.tellsFocus {
			a.SetFocus(!c.blurred)
		}
		a.attention.lastInputAt = a.opts.Now().Add(-c.idle)
		a.Tick()
		if ring, show := a.shouldAlert(a.st, testMessage(c.room, c.user, c.text, 99)); ring != c.ring || show != c.show {
			t.Errorf("%s: rings %v, shows %v", name, ring, show)
		}
	}
}
