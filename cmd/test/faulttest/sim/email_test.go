package sim

import (
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/chat"
	"positivity-exchange/client/query"
	"positivity-exchange/comms"
	"positivity-exchange/membership"
	"positivity-exchange/shard/mail"
	"positivity-exchange/shard/mail/mailtest"
)

// mailedUsers is a cluster that sends email after the default delay.
type mailedUsers struct {
	absentUsers
	server *mailtest.Server
}

func withMailedUsers(t *testing.T, test func(*testing.T, *mailedUsers)) {
	skipIfShortOrRace(t)
	m := &mailedUsers{server: mailtest.Start(t, "smtp")}
	server, _ := mail.ParseServer(m.server.URL)
	synctest.Test(t, func(t *testing.T) {
		m.t, m.cluster = t, startOnSQLite(t, 1, []func(*cluster){func(c *cluster) {
			c.pushDelay = time.Minute
			c.email = mail.Config{
				Server: server, Password: mailtest.Password, From: "chat@example.org", WebURL: "https://chat.example.org", Delay: 15 * time.Minute,
			}
		}})
		m.writer = m.connect("writer")
		defer m.writer.Close()
		m.must(m.writer.Join(t.Context(), "general", nil))
		m.change(comms.ChangeName{User: comms.OperatorUser, Do: comms.ChangeSettings, Value: "set smtp-url " + m.server.URL})
		test(t, m)
	})
}

func (m *mailedUsers) change(c comms.ChangeName) {
	m.must(m.cluster.living(membership.RoleShard)[0].changeAccount(m.t.Context(), c))
}

// add registers a member of #general, who verifies an address and chooses emails with text.
func (m *mailedUsers) add(user string, facts ...comms.Fact) *client.Session {
	ctx, s := m.t.Context(), m.connect(user)
	_, err := query.PersonalFacts(ctx, s)
	m.must(err)
	for _, fact := range append(facts, comms.Fact{Key: comms.FactJoined + "general", Value: "1:0"}) {
		m.must(s.SetFact(ctx, comms.PersonalRoom(user), fact))
	}
	_, err = chat.RunEmail(ctx, s, user+"@example.org")
	m.must(err)
	for _, args := range []string{regexp.MustCompile(`verify \S+`).FindString(m.server.Take("")[0].Body), comms.EmailText} {
		_, err = chat.RunEmail(ctx, s, args)
		m.must(err)
	}
	return s
}

// expectAfter checks the recipients and the quoted messages of the emails of some time.
func (m *mailedUsers) expectAfter(d time.Duration, want string) {
	m.t.Helper()
	time.Sleep(d)
	var got []string
	for _, email := range m.server.Take("") {
		got = append(got, email.To)
		got = append(got, regexp.MustCompile(`(?m)^writer.*`).FindAllString(email.Body, -1)...)
	}
	if strings.Join(got, "|") != want {
		m.t.Errorf("got the emails %q, want %q", got, want)
	}
}

func TestEmailComesAfterTheDelayAndThenHourly(t *testing.T) {
	withMailedUsers(t, func(t *testing.T, m *mailedUsers) {
		ctx, board := t.Context(), comms.NewPrivateRoom("board")
		m.add("ada").Close()
		m.add("muted", comms.Fact{Key: comms.FactNotify + "general", Value: "none"}).Close()
		m.add("quiet", comms.Fact{Key: comms.FactQuiet, Value: "00:00-12:00 UTC"}).Close()
		m.add("blocked").Close()
		m.add("deleted").Close()
		m.add("removed", comms.Fact{Key: comms.FactRoom + board, Value: "yes"}).Close()
		reader := m.add("reader")
		m.must(m.writer.Create(ctx, board, ""))
		m.must(m.writer.Join(ctx, board, nil))
		m.must(m.writer.SetFact(ctx, board, comms.Fact{Key: comms.FactRole + "removed", Value: comms.RoleMember}))
		time.Sleep(5 * time.Second)

		const text = "@ada @muted @quiet @blocked @deleted @reader"
		m.post(text)
		_, err := m.writer.Send(ctx, board, "@removed a secret")
		m.must(err)
		regretted, err := m.writer.Send(ctx, "general", "@ada a mistake")
		m.must(err)
		m.expectAfter(14*time.Minute, "")
		m.must(reader.TellRead(ctx, comms.Marks{"general": {Read: regretted.Seq}}))
		reader.Close()
		m.must(m.writer.SetFact(ctx, "general", comms.ChangeOf(regretted.Seq, "")))
		m.must(m.writer.SetFact(ctx, board, comms.Fact{Key: comms.FactRole + "removed", Value: comms.RoleBanned}))
		m.change(comms.ChangeName{User: "blocked", Do: comms.BlockName})
		m.change(comms.ChangeName{User: "deleted", Do: comms.DeleteName})
		m.expectAfter(55*time.Second, "")
		m.expectAfter(20*time.Second, "ada@example.org|writer in #general: "+text)

		m.post("@ada two")
		time.Sleep(time.Minute)
		m.post("@ada three")
		m.writer.Close()
		for _, p := range m.cluster.living("") { // A running cluster would need much CPU time for an hour.
			p.kill()
		}
		m.cluster.stopGossip()
		time.Sleep(57 * time.Minute)
		m.cluster.startGossip()
		m.cluster.restartMissing()
		m.expectAfter(time.Minute, "")
		m.expectAfter(2*time.Minute, "ada@example.org|writer in #general: @ada two|writer in #general: @ada three")
	})
}
