package systemtest

import (
	"crypto/ed25519"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/chat"
	"positivity-exchange/client/query"
	"positivity-exchange/cmd/internal/ops/chatimport/source/sourcetest"
	"positivity-exchange/cmd/test/released"
	"positivity-exchange/comms"
	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/shard/mail/mailtest"
)

// mailedTeam is a private server with a mail server, into which a Slack export was imported. The user NAME has the
// address NAME@example.org. The first user owns #general and the private room #layoffs, which has the second user too.
type mailedTeam struct {
	movedTeam
	smtp *mailtest.Server
	keys map[string]ed25519.PrivateKey
}

func startMailedTeam(t *testing.T, users ...string) *mailedTeam {
	var accounts, ids []string
	for i, user := range users {
		ids = append(ids, fmt.Sprintf(`"U%d"`, i))
		accounts = append(accounts, fmt.Sprintf(`{"id": %s, "name": %q, "profile": {"email": "%[2]s@example.org"}}`, ids[i], user))
	}
	export := sourcetest.Export{
		"users.json":              "[" + strings.Join(accounts, ",") + "]",
		"channels.json":           `[{"id": "C1", "name": "general", "creator": "U0", "members": [` + strings.Join(ids, ",") + `]}]`,
		"groups.json":             `[{"id": "G1", "name": "layoffs", "creator": "U0", "members": ["U0", "U1"]}]`,
		"general/2020-09-13.json": `[{"user": "U0", "ts": "1600000001.000000", "text": "hello"}]`,
		"layoffs/2020-09-13.json": `[{"user": "U0", "ts": "1600000001.000000", "text": "hello"}]`,
	}
	m := &mailedTeam{smtp: mailtest.Start(t, "smtp"), keys: map[string]ed25519.PrivateKey{}}
	m.t, m.export, m.plan, m.web = t, export.Zip(t), filepath.Join(t.TempDir(), "plan.tsv"), freeAddr(t)
	m.dir = filepath.Join(t.TempDir(), "data")
	m.importExport(0, "? server:access", "--dry-run")
	plan, err := os.ReadFile(m.plan)
	m.must(err)
	m.must(os.WriteFile(m.plan, []byte(strings.Replace(string(plan), "\t?\t", "\tprivate\t", 1)), 0o600))
	m.importExport(0, "imported")
	m.start()
	return m
}

func (m *mailedTeam) must(err error) {
	m.t.Helper()
	if err != nil {
		m.t.Fatal(err)
	}
}

// run runs a command with the cluster secret, until it has the wanted outcome. Nodes learn of a change within a second.
func (m *mailedTeam) run(code int, want, command string) (out string) {
	m.t.Helper()
	await(m.t, fmt.Sprintf("%q from px %s", want, command), func() bool {
		var got int
		out, got = pxWithInput("", append(strings.Fields(command), "--data", m.dir, "--router", m.router)...)
		isDone := got == code && strings.Contains(out, want)
		if !isDone {
			m.t.Logf("px %s exited with %d: %s", command, got, out)
		}
		return isDone
	})
	return out
}

func (m *mailedTeam) setPassword(password string) {
	m.t.Helper()
	out, code := pxWithInput(password+"\n", "config", "set", "smtp-password", "--data", m.dir, "--router", m.router)
	if code != 0 || !strings.Contains(out, "smtp-password is set") {
		m.t.Fatalf("px config set exited with %d: %s", code, out)
	}
}

func (m *mailedTeam) connectMailServer(delay string) {
	for _, setting := range []string{"smtp-url " + m.smtp.URL, "email-from chat@example.org", "email-delay " + delay} {
		m.run(0, "on all nodes", "config set "+setting)
	}
	m.setPassword(mailtest.Password)
	m.run(0, "OK: queued", "config test-email operator@example.org")
	m.mailOf("operator")
}

// mailOf waits for one email to a user.
func (m *mailedTeam) mailOf(user string) mailtest.Email {
	m.t.Helper()
	var emails []mailtest.Email
	await(m.t, "an email to "+user, func() bool {
		emails = m.smtp.Take(user + "@example.org")
		return len(emails) > 0
	})
	if len(emails) > 1 {
		m.t.Errorf("%s got %d emails, want 1", user, len(emails))
	}
	return emails[0]
}

func linkIn(email mailtest.Email) string {
	return regexp.MustCompile(`(?m)^http\S+`).FindString(email.Body)
}

// connect logs a user in with her only key. link is her first link, or "" if she has used it.
func (m *mailedTeam) connect(user, link string) (s *client.Session) {
	m.t.Helper()
	if m.keys[user] == nil {
		m.keys[user] = newKey(m.t)
	}
	_, code, _ := strings.Cut(link, "#link="+user+".")
	await(m.t, "a login of "+user, func() bool {
		s, _ = client.Connect(m.t.Context(), client.Options{
			Routers: []string{m.router}, User: user, Key: m.keys[user], Claim: true, Code: code, EventBuffer: -1,
		})
		return s != nil
	})
	m.t.Cleanup(func() { s.Close() })
	return s
}

func (m *mailedTeam) signIn(user string) *client.Session {
	return m.connect(user, linkIn(m.mailOf(user)))
}

func (m *mailedTeam) stop() {
	for _, p := range m.nodes {
		p.signal(syscall.SIGTERM)
		<-p.exited
	}
}

func (m *mailedTeam) checkNoMail() {
	m.t.Helper()
	for _, email := range m.smtp.Take("") {
		m.t.Errorf("unexpected email to %s: %s", email.To, email.Body)
	}
}

func TestOperatorConnectsAMailServerAndSendsLinks(t *testing.T) {
	t.Parallel()
	m := startMailedTeam(t, "ada", "bob", "gone")
	m.run(exitFailed, "sends no email", "config test-email operator@example.org")
	m.run(exitFailed, "sends no email", "user invite --all --email")
	printed := m.run(exitUsage, "must not contain the password", "config set smtp-url smtp://px:hunter2@localhost") +
		m.run(exitUsage, "standard input", "config set smtp-password hunter2")
	m.connectMailServer("1s")

	m.setPassword("hunter2")
	printed += m.run(exitFailed, "535", "config test-email operator@example.org") + m.run(0, "cannot send email: SMTP AUTH failed", "status")
	m.run(exitFailed, "sent 0 of 3", "user invite --all --email")
	m.setPassword(mailtest.Password)
	m.run(0, "OK", "config test-email operator@example.org")
	m.smtp.Take("")

	m.smtp.OnRecipient(func(to string) error {
		if to == "gone@example.org" {
			return mailtest.Rejection(550, 5, 1, 1, "no such user <"+to+">")
		}
		return nil
	})
	m.run(0, "3 users: ada, bob, gone", "user invite --all --email --dry-run")
	m.checkNoMail()
	printed += m.run(exitFailed, "No link for gone: the mail server rejects this address", "user invite --all --email")
	ada := m.signIn("ada")
	m.mailOf("bob")
	m.run(0, "no imported user is waiting", "user invite --all --email")
	m.run(exitFailed, "already has a device", "user invite --email ada")
	if email, err := chat.RunEmail(testContext(t), ada, ""); email != (comms.Email{Address: "ada@example.org", Verified: true}) {
		t.Errorf("got %+v, %v; want the verified address", email, err)
	}
	_, listErr := ada.UsersAwaitingEmail(testContext(t))
	for _, err := range []error{
		listErr, ada.SendEmail(testContext(t), comms.NewEmailRequest(comms.EmailFirstCode, "bob", "")),
		ada.SendEmail(testContext(t), comms.NewEmailRequest(comms.EmailInvitation, "ada", "eve@example.org")),
		ada.SendEmail(testContext(t), comms.NewEmailRequest(comms.TestEmail, "ada", "eve@example.org")),
		ada.SendEmail(testContext(t), comms.NewEmailRequest(comms.SetEmail, "bob", "eve@example.org")),
	} {
		if client.ErrorCode(err) != comms.CodeNotAllowed {
			t.Errorf("a member's request got %v, want a rejection", err)
		}
	}

	m.run(0, "was sent", "invite --email new@example.org")
	_, invitation, _ := strings.Cut(linkIn(m.mailOf("new")), "#invite=")
	await(t, "a registration with the invitation", func() bool {
		_, err := m.logIn("new", invitation)
		return err == nil
	})
	printed += m.run(0, "smtp-password", "config") + m.run(0, "smtp-password", "config --json") +
		m.run(0, "set the setting smtp-password", "audit") + m.nodes[0].log()
	for _, private := range []string{"hunter2", mailtest.Password, "sealed:", "gone@", "new@", "ada@"} {
		if strings.Contains(printed, private) {
			t.Errorf("the output or the log has %q:\n%s", private, printed)
		}
	}
	m.checkNoMail()
}

func TestUserManagesHerAddressInTheTerminal(t *testing.T) {
	t.Parallel()
	m := startMailedTeam(t, "ada", "bob")
	m.connectMailServer("1s")
	m.run(0, "sent 2 of 2", "user invite --all --email")
	bob := m.signIn("bob")
	code := regexp.MustCompile(`#link=ada\.(\S+)`).FindStringSubmatch(m.mailOf("ada").Body)[1]
	const script = "%[1]s user register --router %[2]s --code %[3]s ada && exec %[1]s client --router %[2]s --user ada --room general"
	ada := newTerminal(t).open("ada", 250, 40, fmt.Sprintf(script, pxBinary(), m.router, code))
	ada.seeText("hello")
	ada.line("/email new@example.org")
	ada.seeText("new@example.org replaces ada@example.org once")
	ada.line("/email verify aaaa-aaaa-aaaa")
	ada.seeText("this code is wrong")
	ada.line(regexp.MustCompile(`/email verify \S+`).FindString(m.mailOf("new").Body))
	ada.seeText("are mailed to new@example.org")
	ada.seeText("/email text on includes them")
	if warning := m.mailOf("ada"); !strings.Contains(warning.Subject, "was removed") {
		t.Errorf("the former address got %q", warning.Subject)
	}

	m.smtp.OnRecipient(func(string) error { return mailtest.Rejection(550, 5, 1, 1, "no such user") })
	ada.typeText("\x1b[O") // focus-out event
	ada.see("that her address is rejected", func(screen string) bool {
		postAll(t, bob, "general", "@ada are you there?")
		return strings.Contains(screen, "has rejected your email address")
	})
	ada.line("/email remove")
	ada.seeText("You have no email address")
	m.checkNoMail()
}

func TestLongEmailSurvivesFailures(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	users := []string{"ada", "bob", "deferred", "hung", "moved"}
	m := startMailedTeam(t, users...)
	m.connectMailServer("1s")
	m.run(0, "sent 5 of 5", "user invite --all --email")
	ada := m.signIn("ada")
	for _, user := range users[1:] {
		m.signIn(user).Close()
	}

	var attempts atomic.Int32
	m.smtp.OnRecipient(func(string) error {
		if attempts.Add(1) == 1 {
			return mailtest.Rejection(451, 4, 7, 1, "greylisted")
		}
		return nil
	})
	postAll(t, ada, "general", "@deferred one")
	m.mailOf("deferred")

	hangs, release := make(chan bool, 1), make(chan struct{})
	defer close(release)
	m.smtp.OnRecipient(func(string) error {
		m.smtp.OnRecipient(nil)
		hangs <- true
		<-release
		return nil
	})
	postAll(t, ada, "general", "@hung two")
	await(t, "a connection that hangs", func() bool { return len(hangs) > 0 })
	postAll(t, ada, "general", "chat goes on")
	m.nodes[0].kill()
	second := startShard(t, m.dir, "s2")
	m.mailOf("hung")

	m.nodes[0] = startShard(t, m.dir, "s3")
	postAll(t, ada, "general", "@moved three")
	second.signal(syscall.SIGTERM)
	<-second.exited
	m.mailOf("moved")

	m.run(0, "rotated the secret", "secret rotate")
	m.stop()
	m.start()
	m.run(0, "OK", "config test-email operator@example.org")
	m.mailOf("operator")
	m.smtp.Take("moved@example.org") // The shard may have stopped between sending the email and storing that.
	m.checkNoMail()
}

func TestLongRestoreDrillSendsNoEmail(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	m := startMailedTeam(t, "ada", "bob", "late")
	m.connectMailServer("1d")
	m.run(0, "sent 2 of 2", "user invite --email ada bob")
	m.signIn("bob").Close()
	postAll(t, m.signIn("ada"), "general", "@bob look")
	export, secret := filepath.Join(t.TempDir(), "rooms.jsonl"), filepath.Join(m.dir, "secret")
	m.expect(0, "", "export", export)
	m.stop()
	if data, err := os.ReadFile(export); err != nil || strings.Contains(string(data), "h0rse") {
		t.Errorf("the export has the password, or is unreadable: %v", err)
	}

	m.dir = t.TempDir()
	m.expect(0, "px config resume", "import", "--backup-secret", secret, export)
	m.start()
	m.run(0, "on all nodes", "config set email-delay 1s")
	m.run(exitFailed, "sends no email", "config test-email operator@example.org")
	m.run(exitFailed, "sends no email", "user invite --all --email")
	if m.connect("bob", "").Server().SendsEmail {
		t.Error("the drill offers email")
	}
	time.Sleep(5 * time.Second) // An email would be due after a second.
	m.checkNoMail()
	m.run(0, "smtp-url is", "config resume")
	m.mailOf("bob") // The import has encrypted the password with the new secret.
}

func TestLongEmailAcrossARollback(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	old := released.Px(t, "e755e2818")
	m := startMailedTeam(t, "ada", "bob", "carl")
	m.connectMailServer("1s")
	m.run(0, "sent 2 of 2", "user invite --email ada bob")
	devicesOf := func(s *client.Session) []comms.Device {
		defer s.Close()
		devices, err := s.Devices(testContext(t))
		m.must(err)
		return devices
	}
	before := devicesOf(m.signIn("ada"))
	m.stop()

	m.nodes = nil
	for _, args := range []string{"shard --name s1", "router --http off --web-url http://" + m.web} {
		p, err := launch(t, exec.Command(old, append(strings.Fields(args+" --listen 127.0.0.1:0 --gossip 127.0.0.1:0 --data"), m.dir)...))
		m.must(err)
		m.nodes = append(m.nodes, p)
	}
	m.router = m.nodes[1].addr("client")
	if after := devicesOf(m.connect("ada", "")); len(after) != 1 || after[0].Name != before[0].Name {
		t.Errorf("got the devices %+v, want %+v", after, before)
	}
	out, errs, _ := runCommand(exec.Command(old, "user", "invite", "--all", "--data", m.dir, "--router", m.router))
	if !strings.HasPrefix(out, "carl\t") || strings.Count(out, "\n") != 1 {
		t.Fatalf("px user invite --all of 0.13.0 printed %q, %q; want a link for carl", out, errs)
	}
	for _, s := range []*client.Session{m.signIn("bob"), m.connect("carl", strings.TrimSpace(out))} {
		if devices := devicesOf(s); len(devices) != 1 {
			t.Errorf("got the devices %+v, want one", devices)
		}
	}
	m.stop()

	m.start()
	for user, isVerified := range map[string]bool{"ada": true, "carl": false} {
		want := comms.Email{Address: user + "@example.org", Verified: isVerified}
		if got, err := chat.RunEmail(testContext(t), m.connect(user, ""), ""); got != want {
			t.Errorf("after the second upgrade, got %+v, %v; want %+v", got, err, want)
		}
	}
}

// TestLongEmailToEveryone logs the shard's CPU time on Linux. EMAIL_USERS overrides the number of absent users.
func TestLongEmailToEveryone(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	count, users := 100, []string{"ada"}
	_, _ = fmt.Sscan(os.Getenv("EMAIL_USERS"), &count)
	for i := range count {
		users = append(users, fmt.Sprintf("user-%d", 2000+i))
	}
	m := startMailedTeam(t, users...)
	m.connectMailServer("1s")
	m.run(0, "sent", "user invite --all --email")
	ada := m.signIn("ada")
	for _, user := range users[1:] {
		m.signIn(user).Close()
	}
	m.must(ada.Join(testContext(t), "general", nil))
	time.Sleep(5 * time.Second) // The first checks of the new addresses would add to the CPU time.
	cpuTime := func() time.Duration {
		stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", m.nodes[0].child.PID()))
		var user, system time.Duration
		if fields := strings.Fields(string(stat)); len(fields) > 14 {
			_, _ = fmt.Sscan(fields[13]+" "+fields[14], &user, &system)
		}
		return (user + system) * 10 * time.Millisecond
	}
	began, cpuBefore := time.Now(), cpuTime()
	_, err := ada.SendRecord(testContext(t), client.Pending{Room: "general", Content: "@channel lunch", Everyone: true})
	m.must(err)
	for _, user := range users[1:] {
		if email := m.mailOf(user); !strings.Contains(email.Body, "ada mentioned you in #general") {
			t.Fatalf("%s got %q", user, email.Body)
		}
	}
	_, peak := m.smtp.Connections()
	t.Logf("%d emails after %s, with %s of CPU time and %d connections", count, time.Since(began), cpuTime()-cpuBefore, peak)
	if peak > 4 || time.Since(began) > 5*time.Minute {
		t.Error("want at most 4 connections, and 5 minutes")
	}
	m.checkNoMail()
}

func TestLongWebEmail(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	m := startMailedTeam(t, "ada", "bob", "carl")
	m.connectMailServer("1s")
	start(t, "web", "--data", m.dir, "--router", m.router, "--listen", m.web)
	fetch := func(method, url string) (status int, body string) {
		request, err := http.NewRequestWithContext(testContext(t), method, url, strings.NewReader("List-Unsubscribe=One-Click"))
		m.must(err)
		response, err := http.DefaultClient.Do(request)
		m.must(err)
		defer response.Body.Close()
		data, err := io.ReadAll(response.Body)
		m.must(err)
		return response.StatusCode, string(data)
	}
	m.run(0, "sent 1 of 1", "user invite --email ada")
	chromium, link := startChromium(t), linkIn(m.mailOf("ada"))
	chromium.newBrowser().open(link).see("#login-button", "") // A scanner runs the page, and clicks nothing.
	ada := chromium.newBrowser().open(link)
	ada.click("#login-button", "")
	ada.see("#me", "ada")
	m.run(0, "", "operator add ada")

	ada.click("#me", "ada")
	ada.click("[data-panel=admin]", "")
	ada.click(".tabs button", "Invitations")
	ada.see("dialog", "bob, carl")
	ada.saveScreenshot("email-admin")
	if text := ada.eval("$('dialog').textContent"); strings.Contains(text, "@example.org") {
		t.Errorf("the page shows an address: %s", text)
	}
	ada.click("dialog button", "Email their sign-in links")
	ada.see(".confirmation", "Links sent: 2 of 2")
	ada.click("dialog form[data-text^=email] input", "")
	ada.say("guest@example.org")
	ada.see(".confirmation", "was sent to guest@example.org")
	m.mailOf("guest")
	m.mailOf("carl")
	bob := m.signIn("bob")
	ada.click("[data-do=close]", "")

	ada.click("#me", "ada")
	ada.click("[data-panel=email]", "ada@example.org")
	ada.click("dialog form[data-text=''] input", "")
	ada.say("new@example.org")
	ada.click("dialog form[data-text=verify] input", "")
	ada.saveScreenshot("email-code")
	ada.say(regexp.MustCompile(`Your code: (\S+)`).FindStringSubmatch(m.mailOf("new").Body)[1])
	ada.see("dialog", "Your address is new@example.org")
	ada.saveScreenshot("email-verified")
	m.mailOf("ada")
	ada.do("Page.navigate", params{"url": "about:blank"})

	facts, err := query.PersonalFacts(testContext(t), bob)
	m.must(err)
	room := regexp.MustCompile(`layoffs~\w+`).FindString(fmt.Sprint(facts))
	var emails []mailtest.Email
	await(t, "an email about the private room", func() bool { // The closing page may still report activity.
		postAll(t, bob, room, "@ada the list is ready")
		emails = m.smtp.Take("new@example.org")
		return len(emails) > 0
	})
	email := emails[0]
	if all := email.Subject + email.Body; strings.Contains(all, "layoffs") || strings.Contains(all, "the list") {
		t.Errorf("the email has the room's name or the text: %s", all)
	}
	if status, body := fetch(http.MethodGet, linkIn(email)); status != http.StatusForbidden || strings.Contains(body, "layoffs") {
		t.Errorf("a scanner got %d: %s", status, body)
	}
	ada.do("Page.navigate", params{"url": linkIn(email)})
	ada.see("#rows", "the list is ready")

	got := []string{email.Header.Get("List-Unsubscribe-Post"), email.Header.Get("Auto-Submitted")}
	if want := []string{"List-Unsubscribe=One-Click", "auto-generated"}; !slices.Equal(got, want) {
		t.Errorf("got the headers %q, want %q", got, want)
	}
	unsubscribe := strings.Trim(email.Header.Get("List-Unsubscribe"), "<>")
	form := chromium.newBrowser().open(unsubscribe)
	form.see("button", "Unsubscribe")
	form.saveScreenshot("email-unsubscribe")
	if status, _ := fetch(http.MethodPost, unsubscribe+"X"); status != http.StatusNotFound {
		t.Errorf("a wrong token got %d", status)
	}
	ada.click("#me", "ada")
	ada.click("[data-panel=email]", "")
	ada.click("dialog button", "Also the text")
	ada.see(".choices [aria-pressed=true]", "Also the text")
	ada.see("dialog", "Turn emails off")
	if status, body := fetch(http.MethodPost, unsubscribe); status != http.StatusOK {
		t.Errorf("one-click unsubscribing got %d: %s", status, body)
	}
	ada.click("dialog button", "Only who wrote")
	ada.see("dialog", "You have unsubscribed")
	form.click("button", "Unsubscribe")
	form.see("p", "You are unsubscribed")
	ada.click("dialog button", "Remove address")
	ada.await("!$('dialog').textContent.includes('new@example.org')")
}
