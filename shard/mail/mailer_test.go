package mail

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"net/mail"
	"net/textproto"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/shard/mail/mailtest"
	"positivity-exchange/shard/notify"
)

func newMailer(t *testing.T, url, password string) (*Mailer, Config) {
	server, err := ParseServer(url)
	if err != nil {
		t.Fatal(err)
	}
	config := Config{Server: server, Password: password, From: "chat@example.org", WebURL: "https://chat.example.org"}
	m := New(Options{
		Accounts: accounts.New(), Config: func() Config { return config }, Logger: slog.New(slog.DiscardHandler),
		Unseal:        func(text string) (string, error) { return text, nil },
		Line:          func(n notify.Notice, withText bool) string { return fmt.Sprint(n.Reason, " ", withText) },
		ChangeAccount: func(context.Context, comms.ChangeName) error { return nil },
	})
	t.Cleanup(func() { m.closeIdle(0) })
	return m, config
}

func TestMessagesShareAConnection(t *testing.T) {
	for _, scheme := range []string{"smtp", "smtps"} {
		server := mailtest.Start(t, scheme)
		m, config := newMailer(t, server.URL, mailtest.Password)
		for i := range 4 {
			if i == 2 {
				m.idle[0].socket.Close() // as after the server's limit of messages
			}
			if answer, err := m.send(t.Context(), config, message{to: "jürgen@example.org"}); err != nil || !strings.Contains(answer, "OK") {
				t.Fatalf("%s: got %q, %v", scheme, answer, err)
			}
		}
		logins, _ := server.Connections()
		if got := len(server.Take("jürgen@example.org")); got != 4 || logins != 2 {
			t.Errorf("%s: got %d emails after %d logins, want 4 after 2", scheme, got, logins)
		}
	}
}

func TestOnlyABadAddressCountsAsRejected(t *testing.T) {
	server := mailtest.Start(t, "smtp")
	for _, c := range []struct {
		answer     error
		isRejected bool
	}{
		{mailtest.Rejection(550, -1, -1, -1, "relay not permitted"), false},
		{mailtest.Rejection(550, -1, -1, -1, "Unrouteable address"), true},
		{mailtest.Rejection(550, 5, 1, 1, "<ada@example.org>: no such user"), true},
		{mailtest.Rejection(554, 5, 7, 1, "<ada@example.org>: relay access denied"), false},
		{mailtest.Rejection(550, 5, 1, 8, "sender rejected"), false},
		{mailtest.Rejection(552, 5, 2, 2, "mailbox full"), false},
		{mailtest.Rejection(450, 4, 1, 1, "try again"), false},
	} {
		m, config := newMailer(t, server.URL, mailtest.Password)
		server.OnRecipient(func(string) error { return c.answer })
		_, err := m.send(t.Context(), config, message{to: "ada@example.org"})
		if err == nil || errors.Is(err, errRejected) != c.isRejected || strings.Contains(err.Error(), "ada") {
			t.Errorf("%v: got %v, want rejected = %v, without the address", c.answer, err, c.isRejected)
		}
		if faults := m.Faults(time.Now()); (len(faults) == 0) != c.isRejected {
			t.Errorf("%v: got the faults %v", c.answer, faults)
		}
	}
}

func TestHangEndsAndIsReported(t *testing.T) {
	server := mailtest.Start(t, "smtp")
	m, config := newMailer(t, server.URL, mailtest.Password)
	release := make(chan struct{})
	defer close(release)
	server.OnRecipient(func(string) error { <-release; return nil })
	m.timeout = 300 * time.Millisecond
	_, err := m.send(t.Context(), config, message{to: "ada@example.org"})
	if faults := m.Faults(time.Now()); err == nil || len(faults) != 1 || !strings.Contains(faults[0].What, "not answered") {
		t.Fatalf("got %v and the faults %v, want a timeout", err, faults)
	}
	server.OnRecipient(nil)
	m.timeout = time.Minute
	if _, err = m.send(t.Context(), config, message{to: "ada@example.org"}); err != nil || m.Faults(time.Now()) != nil {
		t.Errorf("got %v and the faults %v, want none", err, m.Faults(time.Now()))
	}
}

func TestWrongPasswordPausesMissedMessages(t *testing.T) {
	m, config := newMailer(t, mailtest.Start(t, "smtp").URL, "wrong")
	_, err := m.send(t.Context(), config, message{to: "ada@example.org"})
	if err == nil || !strings.Contains(err.Error(), "535") || m.pausedAt.IsZero() {
		t.Errorf("got %v and a pause from %v, want the server's answer and a pause", err, m.pausedAt)
	}
}

// TestOtherHostsRequireTrustedTLS connects to the test's own servers through a name that does not count as local.
func TestOtherHostsRequireTrustedTLS(t *testing.T) {
	plain, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer plain.Close()
	go func() {
		socket, err := plain.Accept()
		if err != nil {
			return
		}
		conn := textproto.NewConn(socket)
		defer conn.Close()
		for err = conn.PrintfLine("220 hello"); err == nil; _, err = conn.ReadLine() {
			_ = conn.PrintfLine("250-hello\r\n250 AUTH PLAIN")
		}
	}()
	for url, want := range map[string]string{
		"smtp://px@" + plain.Addr().String(): "STARTTLS",
		mailtest.Start(t, "smtp").URL:        "certificate",
		mailtest.Start(t, "smtps").URL:       "certificate",
	} {
		m, config := newMailer(t, strings.Replace(url, "127.0.0.1", "LOCALHOST", 1), mailtest.Password)
		if _, err := m.send(t.Context(), config, message{to: "ada@example.org"}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want an error about %s", url, err, want)
		}
	}
}

func TestRequestsCannotFloodAnAddress(t *testing.T) {
	server := mailtest.Start(t, "smtp")
	m, _ := newMailer(t, server.URL, mailtest.Password)
	now := time.Now()
	invite := func(address string) error {
		change := comms.NewEmailRequest(comms.EmailInvitation, comms.OperatorUser, address)
		r, _, err := m.Accept(change, now)
		if err != nil {
			return err
		}
		if r.Change.Code == change.Code {
			t.Error("the sender of the request has chosen the code")
		}
		if again, _, err := m.Accept(change, now); again != nil || !errors.Is(err, ErrPending) {
			t.Errorf("a retry got %v, %v; want ErrPending", again, err)
		}
		r.Send(t.Context())
		_, _, err = m.Accept(change, now)
		return err
	}
	server.OnRecipient(func(string) error { return mailtest.Rejection(451, 4, 3, 0, "later") })
	if err := invite("eve@example.org"); comms.AsError(err).Code != comms.CodeEmailFailed {
		t.Errorf("got %v, want a failure", err)
	}
	server.OnRecipient(nil)
	for i, address := range []string{"eve@example.org", "E.ve@example.org", "eve+1@EXAMPLE.org", "eve+2@example.org"} {
		if err := invite(address); (err == nil) != (i < maxPerAddress) {
			t.Errorf("%s: got %v", address, err)
		}
	}
	now = now.Add(quotaPeriod)
	if err := invite("eve@example.org"); err != nil || len(server.Take("")) != maxPerAddress+1 {
		t.Errorf("got %v on the next day, or the wrong number of emails", err)
	}
}

func TestLongListKeepsMentionsAndHidesPrivateRooms(t *testing.T) {
	m, config := newMailer(t, "smtp://localhost", "")
	notices := slices.Repeat([]notify.Notice{{Room: "busy", Reason: comms.ReasonAlways}}, 2*maxListed)
	notices = append(notices, notify.Notice{Room: "layoffs~k3f9q2x7", Seq: 7, Reason: comms.ReasonMention})
	for withText, want := range map[bool]string{false: "/message/k3f9q2x7/7", true: "/#layoffs~k3f9q2x7/7"} {
		msg := m.missedMessage(config.WebURL, comms.Email{Text: withText}, notices)
		if got := msg.lines[3]; got != config.WebURL+want {
			t.Errorf("got the first link %q, want %q", got, want)
		}
		if want := "[px] mention false, and 100 more"; msg.subject != want {
			t.Errorf("got the subject %q, want %q", msg.subject, want)
		}
	}
}

func FuzzTextStaysText(f *testing.F) {
	for _, text := range []string{
		"a\r\nBcc: eve@example.org", "=?utf-8?q?forged?=", `"Ada" <eve@example.org>, x`, "שלום 世界 \u202e", "\r\n.\r\nQUIT", `é\"`,
		strings.Repeat("界", 80),
	} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if !utf8.ValidString(text) || len(text) > 300 {
			return
		}
		var data bytes.Buffer
		msg := message{to: "ada@example.org", subject: "[" + text + "]", lines: []string{"[" + text + "]"}}
		if _, err := msg.build("chat@example.org", text).WriteTo(&data); err != nil {
			t.Fatal(err)
		}
		got, err := mailtest.Parse(data.Bytes())
		if err != nil {
			t.Fatal(err)
		}
		want := "[" + oneLine(text) + "]"
		if !slices.Equal(strings.Fields(got.Subject), strings.Fields(want)) || got.Body != want+"\n" {
			t.Errorf("got the subject %q and the body %q, want %q", got.Subject, got.Body, want)
		}
		from, err := mail.ParseAddressList(got.Header.Get("From"))
		if err != nil || len(from) != 1 || from[0].Address != "chat@example.org" {
			t.Errorf("got the sender %q: %v", got.Header.Get("From"), err)
		}
		const headers = "Auto-Submitted Content-Transfer-Encoding Content-Type Date From Message-Id Mime-Version Subject To " +
			"X-Auto-Response-Suppress"
		if names := strings.Join(slices.Sorted(maps.Keys(got.Header)), " "); names != headers {
			t.Errorf("got the headers %s, want %s", names, headers)
		}
	})
}

func FuzzParseServer(f *testing.F) {
	for _, text := range []string{"smtp://a%40b@c:25", "smtps://[::1]", "smtp://a:hunter2@c", "http://c", "smtp://c:99999", "smtp://c/x"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		s, err := ParseServer(text)
		if err != nil && strings.Contains(err.Error(), "hunter2") {
			t.Errorf("the error %q has the password", err)
		}
		if err == nil && (s.host == "" || s.port < 1 || s.port > 65535 || !strings.HasPrefix(strings.ToLower(text), "smtp")) {
			t.Errorf("%q: got %+v", text, s)
		}
	})
}

func TestFaultEndsWithoutAnotherEmail(t *testing.T) {
	server := mailtest.Start(t, "smtp")
	m, config := newMailer(t, server.URL, mailtest.Password)
	config.Password = "the former one"
	if _, err := m.send(t.Context(), config, message{to: "ada@example.org"}); err == nil || m.Faults(time.Now()) == nil {
		t.Fatalf("got %v, want a fault", err)
	}
	if m.redial(t.Context(), time.Now().Add(redialInterval)); m.Faults(time.Now()) != nil {
		t.Errorf("got the faults %v, want none", m.Faults(time.Now()))
	}
}
