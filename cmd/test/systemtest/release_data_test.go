package systemtest

import (
	"bufio"
	"crypto/ed25519"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"

	"positivity-exchange/cmd/test/released"
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/filestore/s3store/s3test"
	"positivity-exchange/resources/testkit/testlevel"
)

func TestLongDataOfNewestReleaseOpens(t *testing.T) {
	checkDataOfReleases(t, released.Newest())
}

func TestLongDataOfIntermediateReleasesOpens(t *testing.T) {
	all := released.All()
	checkDataOfReleases(t, all[1:len(all)-1]...)
}

// checkDataOfReleases checks the archives in testdata/COMMIT. They contain a data directory (data), the
// users' home directory (client), and values that the release printed (kept). The checks use that release's commands.
// release_test.go checks the data of the first release.
func checkDataOfReleases(t *testing.T, releases ...released.Release) {
	testlevel.Long(t)
	t.Parallel()
	checks := map[string][]func(*releaseData){
		"0.2.0": {checkAccountsAndEdits, checkDraftAndQueuedMessage},
		"0.3.0": {checkModerationAndIntegrations},
		"0.4.0": {checkFilesPinsAndBrowser, checkThreeMachines},
		"0.5.0": {checkPrivateServer, checkPrivateServerOnThreeMachines},
		"0.6.0": {checkTitlesBotAndUnread},
		"0.7.0": {checkLaterCommentsAndUnsentLines},
		"0.8.0": {checkExternalAccountAndRebalancing, checkThreeOfFiveMachines},
		"0.9.0": {checkPersonalRoom, checkTrimmedPersonalRoom, checkPictureDeletedWhileMoving, checkPersonalRoomOnThreeMachines},

		"0.10.0": {checkBucketAndPoll, checkBucketAndPollOnThreeMachines},
		"0.11.0": {checkScheduleAndSection, checkScheduleAndSectionOnThreeMachines},
		"0.12.0": {checkWaitingEditAndMessages},
		"0.13.0": {checkPipedTextAndFormerMember, checkExportWithUploads},
	}
	for _, r := range releases {
		if checks[r.Number] == nil {
			t.Errorf("release %s has no check of its stored data", r.Number)
		}
		for _, check := range append(checks[r.Number], checkNothingSeemsDamaged) {
			t.Run(r.Number, func(t *testing.T) {
				t.Parallel()
				check(unpackRelease(t, r))
			})
		}
	}
}

// checkNothingSeemsDamaged guards against a daily check that would "correct" what an earlier release has stored.
func checkNothingSeemsDamaged(d *releaseData) {
	if _, err := os.Stat(filepath.Join(d.dir, "data", "cluster.json")); err == nil {
		d.expect("repair --dry-run --data data", "nothing was changed", "!restore")
	}
}

// releaseData is a directory with the contents of all archives of a release.
type releaseData struct {
	*testing.T
	dir, router string
	variables   []string // added to the environment of all commands
}

func unpackRelease(t *testing.T, r released.Release) *releaseData {
	d := &releaseData{T: t, dir: t.TempDir(), router: freeAddr(t)}
	archives, _ := filepath.Glob(filepath.Join("testdata", r.Commit, "*.tgz")) // The pattern is valid.
	for _, archive := range archives {
		unpackInto(t, archive, d.dir)
	}
	return d
}

// up starts px up. Clients file their keys and state under the router's address, so up replaces the port that the
// release used with a free one.
func (d *releaseData) up(oldPort, flags string) {
	d.Helper()
	d.moveClient(oldPort, d.router)
	d.serve("up --no-client --data data --http= --gossip 127.0.0.1:0 --listen " + d.router + " " + flags)
	d.awaitPort(d.router)
}

// moveClient copies the users' files to the directory home, with addr in place of the old port's address.
func (d *releaseData) moveClient(oldPort, addr string) {
	d.Helper()
	_, port, _ := net.SplitHostPort(addr)
	moved := filepath.Join(d.dir, "home")
	source := os.DirFS(filepath.Join(d.dir, "client"))
	err := fs.WalkDir(source, ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := fs.ReadFile(source, path)
		text := strings.ReplaceAll(string(content), "127.0.0.1:"+oldPort, addr)
		to := filepath.Join(moved, strings.ReplaceAll(path, oldPort, port))
		return errors.Join(err, os.MkdirAll(filepath.Dir(to), 0o700), os.WriteFile(to, []byte(text), 0o600))
	})
	if err != nil {
		d.Fatal(err)
	}
}

// command returns a px command that runs in the directory, with a subdirectory as its home directory.
func (d *releaseData) command(home, line string) *exec.Cmd {
	cmd := exec.Command(pxBinary(), strings.Fields(line)...)
	cmd.Dir = d.dir
	cmd.Env = append(os.Environ(), d.environment(home)...)
	return cmd
}

func (d *releaseData) environment(home string) []string {
	return append([]string{
		"HOME=" + filepath.Join(d.dir, home), "PX_ROUTER=" + d.router,
		"XDG_STATE_HOME=", "XDG_CACHE_HOME=", "XDG_CONFIG_HOME=", "XDG_DATA_HOME=",
	}, d.variables...)
}

func (d *releaseData) serve(line string) {
	d.Helper()
	if _, _, err := spawn(d, d.command("server", line)); err != nil {
		d.Fatal(err)
	}
}

func (d *releaseData) awaitPort(addr string) {
	d.Helper()
	await(d.T, "a listener on "+addr, func() bool {
		conn, err := net.Dial("tcp", addr)
		return err == nil && conn.Close() == nil
	})
}

// expect runs a command with the users' keys, and returns its standard output. The command must succeed and print
// every text in want, except that a text with the prefix "!" must be absent.
func (d *releaseData) expect(line string, want ...string) string {
	d.Helper()
	out, errs, code := runCommand(d.command("home", line))
	if code != 0 {
		d.Errorf("px %s: exit status %d: %s", line, code, errs)
	}
	d.contains("px "+line, out+errs, want...)
	return out
}

func (d *releaseData) contains(what, got string, want ...string) {
	d.Helper()
	for _, w := range want {
		if text, absent := strings.CutPrefix(w, "!"); strings.Contains(got, text) == absent {
			d.Errorf("%s: want %q in:\n%.3000s", what, w, got)
		}
	}
}

func (d *releaseData) expectRejection(home, line, cause string) {
	d.Helper()
	if _, errs, code := runCommand(d.command(home, line)); code != exitFailed || !strings.Contains(errs, cause) {
		d.Errorf("px %s: exit status %d: %s; want a failure with %q", line, code, errs, cause)
	}
}

func (d *releaseData) kept(name string) string {
	d.Helper()
	content, err := os.ReadFile(filepath.Join(d.dir, "kept", name))
	if err != nil {
		d.Fatal(err)
	}
	return string(content)
}

func checkAccountsAndEdits(d *releaseData) {
	d.up("28473", "")
	d.expect("tail --user ada --no-follow --room tearoom", "ada two, mended", "spam 3", "yes, with milk", "!ada 3")
	d.expect("tail --user ada --no-follow --room board~gu491fxi", "only the three of us", "good")
	d.expect("tail --user ada --no-follow --room ada+bob", "lunch?", "at one")
	d.expect("tail --no-follow --room general", "Everything, and tea")
	d.expect("user list --data data", "ada", "bob", "mia")
	d.expect("room tearoom --data data", "eve", "bob")
	d.expectRejection("stranger", "send --user ada --room general hello", "registered")
	d.expectRejection("stranger", "send --user eve --room tearoom hello", "banned")
}

func checkDraftAndQueuedMessage(d *releaseData) {
	term := newTerminal(d)
	d.up("28473", "")
	term.env = d.environment("home")
	term.client("ada", 100, 30, "--user", "ada").seeText("a draft of c9dd366d")
	await(d.T, "the queued message", func() bool {
		return strings.Contains(d.expect("tail --user ada --no-follow --room tearoom"), "said while nobody served")
	})
}

func checkModerationAndIntegrations(d *releaseData) {
	hooks, gateway := freeAddr(d), freeAddr(d)
	d.up("28474", "--webhook-listen "+hooks+" --ssh "+gateway)
	d.expect("tail --user ada --no-follow --json --room tearoom", "first pot", "with milk", "👍", `line 1\n`, "line 4000",
		"backup done", "hello over ssh", "!somebody who has left")
	d.expect("room --data data --json tearoom", `"banned":["eve"]`)
	d.expect("room --data data --json brief", `"keeps":315360000000`)
	d.expect("user list --data data", "sam")
	d.expect("registration --data data", "invit")
	d.expect("audit --user ada", "zed")
	d.expectRejection("home", "send --user eve --room tearoom hello", "banned")
	d.expect("import --data second export.jsonl", "52ea71098a2942fb2fb3f2904fc4e96fc42dc95c73993f259c12ace5e82dd076")

	d.awaitPort(hooks)
	webhook := strings.Replace(strings.TrimSpace(d.kept("hook")), "127.0.0.1:28475", hooks, 1)
	_, body := request(d.T, "POST", webhook, "", "posted again")
	d.contains("the webhook", body, "ok")
	_, body = request(d.T, "GET", "http://"+hooks+"/rooms/tearoom?since=0", strings.TrimSpace(d.kept("read")), "")
	d.contains("the read token", body, "posted again")
	await(d.T, "the message on the published page", func() bool {
		_, body = request(d.T, "GET", "http://"+hooks+"/pages/tearoom", "", "")
		return strings.Contains(body, "posted again")
	})

	d.awaitPort(gateway)
	var hostKey string
	_, err := ssh.Dial("tcp", gateway, &ssh.ClientConfig{
		HostKeyCallback: func(_ string, _ net.Addr, key ssh.PublicKey) error {
			hostKey = string(ssh.MarshalAuthorizedKey(key))
			return errors.New("the test does not log in")
		},
	})
	if _, want, _ := strings.Cut(d.kept("known_hosts"), " "); hostKey != want {
		d.Errorf("the SSH host key is %q (%v), want %q", hostKey, err, want)
	}
}

func checkFilesPinsAndBrowser(d *releaseData) {
	d.up("28484", "")
	d.expect("tail --user ada --no-follow --json --room studio", "the **plan** for Zoë", `"key":"pin.2"`)
	d.expectPlan("get --user bob studio 3")
	d.expect("tail --user bob --no-follow --room ada+bob", "only for you")
	d.expect("tail --no-follow --room general", "from a browser")
	d.expect("room --data data --json studio", `"suspended":{"eve":["member"]}`)
	d.expect("where studio", "pinned to s2")
	d.expect("device list --data data noor", "web-linux")
	d.expect("import --data second --files files export.jsonl",
		"653cc0cba0725d0a3ff8743766fc3cda1284a22f71daa6ad42a0be21b3c6fcd9")
	d.expectBrowserOfNoor()
}

func (d *releaseData) expectBrowserOfNoor() {
	url := startWeb(d, filepath.Join(d.dir, "data"), d.router).addr("url")
	cookie := "px=" + strings.TrimPrefix(strings.TrimSpace(d.kept("cookie")), "px=") // One release kept only its value.
	page, frame := openSimulatedPageWithCookie(d, url, cookie, "noor", "general", "")
	defer time.AfterFunc(commandTimeout, func() { page.conn.CloseNow() }).Stop()
	for frame.Page == nil || frame.Page.User != "noor" {
		var err error
		if frame, err = page.next(); err != nil {
			d.Fatalf("the browser's cookie does not sign in: %v", err)
		}
	}
}

func (d *releaseData) expectPlan(line string) {
	d.Helper()
	if got, want := d.expect(line), d.kept("plan.bin"); got != want {
		d.Errorf("px %s: got %d bytes that differ from the %d bytes of the uploaded file", line, len(got), len(want))
	}
}

// useStoredRouter makes further commands connect to a loopback address that the release's data contains.
func (d *releaseData) useStoredRouter(router string) {
	d.router = router
	ln, err := net.Listen("tcp", router)
	if errors.Is(err, syscall.EADDRNOTAVAIL) {
		d.Skip("this system has no loopback address for " + router)
	}
	if err != nil {
		d.Fatal(err)
	}
	ln.Close()
}

// upThreeMachines starts machines that were all killed. Their addresses are stored in their directories, and router is
// one of them.
func (d *releaseData) upThreeMachines(router string, flags ...string) {
	d.useStoredRouter(router)
	for _, dir := range []string{"m1", "m2", "m3"} {
		d.serve("up --no-client --http off --data " + dir + " " + strings.Join(flags, " "))
	}
	d.awaitPort(router)
}

func checkThreeMachines(d *releaseData) {
	d.upThreeMachines("127.0.28.3:8080")
	d.expect("tail --no-follow --room general", "stored on three machines")
	d.expectPlan("get studio 3")
	d.expect("send --room general --timeout 60s --json again", `"seq"`)
}

func checkPrivateServer(d *releaseData) {
	d.up("23484", "")
	d.expectPrivateServer("data")
	d.expectBrowserOfNoor()
	d.expect("import --data second --files files export.jsonl",
		"b1d4e11a4f90bff9cf6e7b986eca8632317c9c7460059964c7252f7ce6b429d6")

	// The unused invitation and the login code of ines are valid for a week, so only their records can be checked.
	d.expect("export --data data --files again -",
		"QdhAijYreVWvwB-yGIVT5rlOd8HEi1ZxPz-kDx4csVw", "aI2wNRaZkLldHjG1Qt3Fw6HwpB1WyJCWYF5mxSUfXQA")
}

func checkPrivateServerOnThreeMachines(d *releaseData) {
	if err := os.Rename(filepath.Join(d.dir, "client"), filepath.Join(d.dir, "home")); err != nil {
		d.Fatal(err)
	}
	name := machineHost{t: d.T, data: filepath.Join(d.dir, "m3")}.name
	before := name()
	d.upThreeMachines("127.0.23.3:23500")
	await(d.T, "a new message", func() bool {
		_, _, code := runCommand(d.command("home", "send --user ada --room general again"))
		return code == 0
	})
	d.expect("tail --user ada --no-follow --room general", "stored on three machines")
	d.expectPrivateServer("m3")
	if got := name(); got != before {
		d.Errorf("the machine has repaired itself as %s, want it to stay %s", got, before)
	}
}

func (d *releaseData) expectPrivateServer(data string) {
	d.expect("access --data "+data, "access: private", "recovery: operators", "Équipe Nord")
	d.expectRejection("stranger", "tail --user eve --no-follow --room general", "private")
	d.expect("tail --user ada --no-follow --json --room studio", "green, in a thread", `"answers":2`)
	d.expectPlan("get --user ada studio 4")
	d.expect("tail --user ada --no-follow --room group~txfdzwrt", "lunch for three")
	d.expect("tail --user ada --no-follow --json --room old-times",
		"written in another chat", `"time":1600000100000`, `"reactions":{"🎉":["jon"]}`, "an imported reply")
	d.expect("user export --data "+data+" ines", "Inês Exemplo")
	d.expect("user export --data "+data+" --files noor noor", "Noor Müller", `"notify.studio":"none"`)
	d.expect("user list --data "+data, "operator")
	d.expect("device list --data "+data+" noor", "web-linux", "passkey-linux")
}

// upWithGateway is like up for a release whose users reached the server through its URL, which it returns.
func (d *releaseData) upWithGateway(oldPort string) (url string) {
	gateway := freeAddr(d)
	d.moveClient(oldPort, gateway)
	d.serve("up --no-client --data data --http= --gossip 127.0.0.1:0 --listen " + d.router + " --web " + gateway)
	d.awaitPort(d.router)
	return "http://" + gateway
}

// useGateway makes further commands connect to url.
func (d *releaseData) useGateway(url string) {
	d.router = url
	await(d.T, "the gateway", func() bool {
		_, _, code := runCommand(d.command("home", "rooms --user ada"))
		return code == 0
	})
}

func checkTitlesBotAndUnread(d *releaseData) {
	term := newTerminal(d)
	url := d.upWithGateway("23487")
	d.expect("room --data data --json launch", `"title":"Produktstart 発売"`)
	d.expect("room --data data --json old-plans", `"archived":true`)
	d.expect("room --data data --json news", `"reactions":true`)
	d.expect("user export --data data ada", `"star.launch":"yes"`, `"timezone":"Asia/Tokyo"`)
	d.expect("import --data second --files files export.jsonl",
		"b2fc4d58e547b59a31b8e303174afc8f49d86049cda979121c2d5ade1b236f1f")

	d.useGateway(url)
	d.expect("tail --user ada --no-follow --room old-plans", "kept in an archive")
	d.expectRejection("home", "send --user ada --room old-plans late", "archived")
	d.expect("tail --user ada --no-follow --json --room launch", "teal, only in the thread", `"answers":3`)
	d.contains("the large file", fmt.Sprintf("%x", sha256.Sum256([]byte(d.expect("get --user ada launch 4")))),
		"1936797b06165cfb5699506667cc9bf3085b2ca88cabe684c5fc4d520b1dd56a")

	d.expect("bot list --user ada", "helpbot")
	kept := func(name string) string { return strings.TrimSpace(d.kept(name)) }
	_, body := request(d.T, "GET", url+"/api/v4/posts/"+kept("post-id"), kept("token"), "")
	d.contains("the bot's post", body, "from the bot", kept("channel-id"), kept("post-id"))
	d.contains("the bot's inbox", d.firstQuestion(url+"/api/v4/inbox", kept("token")), "second question")

	term.env = d.environment("home")
	ada := term.client("ada", 160, 35, "--user", "ada", "--room", "general")
	ada.seeText("a draft")
	ada.keys("C-u")
	ada.line("/activity")
	ada.seeText("an unread mention")
}

// firstQuestion returns the first line with a question in a bot's inbox, which is an endless stream.
func (d *releaseData) firstQuestion(url, token string) string {
	req, err := http.NewRequestWithContext(testContext(d), "GET", url, nil)
	if err != nil {
		d.Fatal(err)
	}
	req.Header.Set("Authorization", "Bearer "+token)
	response, err := http.DefaultClient.Do(req)
	if err != nil {
		d.Fatal(err)
	}
	defer response.Body.Close()
	for lines := bufio.NewScanner(response.Body); lines.Scan(); {
		if strings.Contains(lines.Text(), " question") {
			return lines.Text()
		}
	}
	return ""
}

func checkLaterCommentsAndUnsentLines(d *releaseData) {
	term := newTerminal(d)
	url := d.upWithGateway("23489")
	d.expect("user export --data data ada", `"later.general.1":"1798619722905:1811840400000`, "a note to myself")
	d.expect("import --data second --files backup/files backup/rooms-Wed.jsonl",
		"28691f857841a3e39e617cd6bb6743c6ddefaa8512302a0e7c215e21f676d0b3")

	d.useGateway(url)
	d.expect("tail --user ada --no-follow --json --room general", "both drafts", `"files":[3,4]`)
	d.expect("get --user ada general 4", "two")
	post, token := strings.TrimSpace(d.kept("post-id")), strings.TrimSpace(d.kept("token"))
	_, body := request(d.T, "GET", url+"/api/v4/posts/"+post, token, "")
	d.contains("the bot's post", body, "from the bot", post)

	term.env = d.environment("home")
	ada := term.client("ada", 160, 35, "--user", "ada", "--room", "tea")
	ada.seeText("text that was not sent")
	ada.seeText("1 here")
	ada.line("/later list")
	ada.seeText("renew the lease")
	ada.seeText("read the contract")
}

func checkExternalAccountAndRebalancing(d *releaseData) {
	d.up("23490", "")
	d.expect("tail --user eve --no-follow --room "+d.kept("room"), "for the client")
	d.expect("tail --user ada --no-follow --room general", "internal only")
	d.expectRejection("home", "tail --user eve --no-follow --room general", "external")
	d.expect("user list --data data", "external")
	await(d.T, "automatic rebalancing in the status", func() bool {
		out, _, _ := runCommand(d.command("server", "status --data data"))
		return strings.Contains(out, "automatic rebalancing is on")
	})
	d.expect("import --data second export.jsonl", "5709487fee4da47e756ac0d3327ad55ecb9b4076bb3ba900d18266a37b226688")
}

// checkThreeOfFiveMachines starts the smallest majority of a cluster with five replicas.
func checkThreeOfFiveMachines(d *releaseData) {
	d.upThreeMachines("127.0.29.3:8080", "--secret-file", "secret")
	await(d.T, "a new message", func() bool {
		_, _, code := runCommand(d.command("home", "send --room general again"))
		return code == 0
	})
	d.expect("tail --no-follow --room general", "stored on five machines")
}

func checkPersonalRoom(d *releaseData) {
	d.serve("up --no-client --data m4 --http off --gossip 127.0.0.1:0 --listen " + d.router)
	d.awaitPort(d.router)
	d.expectPersonalRoom()
}

func checkPersonalRoomOnThreeMachines(d *releaseData) {
	d.upThreeMachines("127.0.30.1:8080", "--secret-file", "secret")
	d.expectPersonalRoom()
}

// expectPersonalRoom checks a killed server on which a picture and a profile precede 300 records of read positions and
// drafts. Another room has a file, an edit and a deletion.
func (d *releaseData) expectPersonalRoom() {
	ada := connectWithKey(d, "ada", ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)), d.router)
	ctx := testContext(d)
	if err := errors.Join(ada.Join(ctx, "@ada", nil), ada.Join(ctx, "tea", nil)); err != nil {
		d.Fatal(err)
	}
	var menu strings.Builder
	picture, pictureErr := ada.Picture(ctx, "ada")
	facts, factsErr := ada.Facts(ctx, "@ada")
	_, menuErr := ada.Download(ctx, "tea", 1, &menu, nil)
	history, historyErr := ada.History(ctx, comms.History{Room: "tea", From: 1, Limit: 50})
	if err := errors.Join(pictureErr, factsErr, menuErr, historyErr); err != nil {
		d.Fatal(err)
	}
	d.contains("the picture", fmt.Sprintf("%x", sha256.Sum256(picture)),
		"229771503ece1dc150896dc58c7f0205a2f23675cf7141f54460ceecd9d6baf6")
	d.contains("the account's settings", fmt.Sprint(facts), "Designer", "go:280", "draft 19")
	d.contains("the file", menu.String(), "sencha")
	d.contains("the history", fmt.Sprint(history), "at six", "!at five", "!wrong room")
}

func checkBucketAndPoll(d *releaseData) {
	d.serveBucket()
	d.useStoredRouter("127.0.31.4:8080")
	d.serve("up --no-client --data m4 --http off --gossip 127.0.0.1:0 --listen " + d.router)
	d.awaitPort(d.router)
	d.expectBucketAndPoll()
}

// checkBucketAndPollOnThreeMachines starts machines that have read caches.
func checkBucketAndPollOnThreeMachines(d *releaseData) {
	d.serveBucket()
	d.upThreeMachines("127.0.31.1:8080", "--secret-file", "secret")
	d.expectBucketAndPoll()
}

// serveBucket starts an S3 server with the objects in the directory s3/chat, and configures further commands for it.
func (d *releaseData) serveBucket() {
	bucket := s3test.Start(d).Config
	d.variables = []string{"PX_S3_URL=" + bucket.URL, "PX_S3_ACCESS_KEY=" + bucket.AccessKey, "PX_S3_SECRET_KEY=" + bucket.SecretKey}
	objects := os.DirFS(filepath.Join(d.dir, "s3", "chat"))
	err := fs.WalkDir(objects, ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := fs.ReadFile(objects, path)
		if status, body := request(d.T, "PUT", bucket.URL+"/"+path, "", string(content)); status != http.StatusOK {
			return fmt.Errorf("store %s: status %d: %s", path, status, body)
		}
		return err
	})
	if err != nil {
		d.Fatal(err)
	}
}

// expectBucketAndPoll checks a killed server with a poll, and with edits and a deletion that await erasure. Its first
// file was moved to S3, and its second was uploaded there.
func (d *releaseData) expectBucketAndPoll() {
	d.variables = append(d.variables, "XDG_STATE_HOME="+filepath.Join(d.dir, ".local", "state"))
	d.expect("tail --user ada --no-follow --json --since 0 --room general",
		`"text":"📊 Poll: Lunch?\n1️⃣ Soup\n2️⃣ Pizza"`, `"reactions":{"2⃣":["bob"]}`,
		`"text":"Well word1 word2 word3 word4"`, `!word3"`, `"content":"(deleted)"`, `"content":"deleted #8"`)
	for line, sum := range map[string]string{
		"get --user ada books 1": "b5522725f65691de77d329f3124bb1ddcd70e4f201c7a0b6f841c6ee138c37c6",
		"get --user ada books 2": "4b79b7d144ff3f17d0fdf600e1bd04547f2e76735ab288e74f30447af641ad58",
	} {
		d.contains("px "+line, fmt.Sprintf("%x", sha256.Sum256([]byte(d.expect(line)))), sum)
	}
	d.expect("send --user bob --room general --timeout 60s --json again", `"seq":10`)
}

func checkScheduleAndSection(d *releaseData) {
	d.useStoredRouter("127.0.32.4:8080")
	d.serve("up --no-client --data m4 --http off --gossip 127.0.0.1:0 --listen " + d.router)
	d.awaitPort(d.router)
	d.expectScheduleAndSection()
}

// checkScheduleAndSectionOnThreeMachines also requires the message to stay scheduled. A single server returns it to its
// author, because it recognizes the unpacked directory as a copy.
func checkScheduleAndSectionOnThreeMachines(d *releaseData) {
	d.upThreeMachines("127.0.32.1:8080", "--secret-file", "secret")
	lists := d.expectScheduleAndSection()
	if due := time.Date(2027, time.December, 20, 9, 0, 0, 0, time.UTC); time.Now().Before(due) {
		d.contains("/schedule", lists, "2. Scheduled for", "09:00 UTC to #general — a scheduled greeting")
	}
}

// expectScheduleAndSection checks a killed server with a scheduled message, a section, and an answer that was streamed
// by edits. It returns the output of /schedule and /section.
func (d *releaseData) expectScheduleAndSection() (lists string) {
	d.variables = []string{"XDG_STATE_HOME=" + filepath.Join(d.dir, ".local", "state"), "TZ=UTC"}
	const tail = "tail --user ada --no-follow --json --since 0 --room general"
	d.expect(tail, `"text":"hello from 0.11.0"`, `"text":"The answer is streamed in parts"`, `"content":"edited #2"`)

	client := d.command("home", "client --plain --user ada --room general")
	client.Stdin = strings.NewReader("/schedule\n/section\n")
	out, errs, _ := runCommand(client)
	lists = out + errs
	d.contains("/section", lists, "Side projects: #general")
	// Once its time has passed, the message may be in the room instead.
	d.contains("/schedule and the room", lists+d.expect(tail), "a scheduled greeting")
	d.expect("send --user ada --room general --timeout 60s --json again", `"seq"`)
	return lists
}

// checkWaitingEditAndMessages checks a killed server, and a terminal client that quit offline with a waiting edit, two
// waiting messages and a draft.
func checkWaitingEditAndMessages(d *releaseData) {
	term := newTerminal(d)
	d.upForUser("ada")
	const tail = "tail --user ada --no-follow --room general"
	d.expect(tail, "a posted message", "a typo", "!waiting message")
	if file := d.expect("get --user ada general 2"); len(file) != 3000 {
		d.Errorf("the file has %d bytes, want 3000", len(file))
	}
	d.expect("tail --user ada --no-follow --room ada+bob", "a direct message")

	term.env = d.environment("home")
	term.client("ada", 120, 40, "--user", "ada", "--room", "general").seeText("a draft")
	var room string
	await(d.T, "the waiting edit and messages", func() bool {
		room = d.expect(tail)
		return strings.Contains(room, "a corrected message") && strings.Contains(room, "the second waiting message")
	})
	d.contains("the room", room, "!a typo", "!a draft")
	sent := regexp.MustCompile(`the \w+ waiting message`).FindAllString(room, -1)
	if want := []string{"the first waiting message", "the second waiting message"}; !slices.Equal(sent, want) {
		d.Errorf("the room has %q, want %q", sent, want)
	}

	client := d.command("home", "client --plain --user ada --room general")
	client.Stdin = strings.NewReader("/schedule\n")
	out, errs, _ := runCommand(client)
	// Once its time has passed, the message may be in the room instead.
	d.contains("/schedule and the room", out+errs+d.expect(tail), "a scheduled greeting")
}

// checkPipedTextAndFormerMember checks a killed server whose records have checksums.
func checkPipedTextAndFormerMember(d *releaseData) {
	d.upForUser("bob")
	d.expectPipedTextAndFormerMember()
}

// checkExportWithUploads imports an export of the same server, which has the uploaded files beside it.
func checkExportWithUploads(d *releaseData) {
	if err := os.RemoveAll(filepath.Join(d.dir, "data")); err != nil {
		d.Fatal(err)
	}
	d.expect("import --data data backup/rooms.jsonl")
	d.upForUser("bob")
	d.expectPipedTextAndFormerMember()
}

// upForUser is up for an archive that has a home directory for each user.
func (d *releaseData) upForUser(user string) {
	if err := os.Rename(filepath.Join(d.dir, user), filepath.Join(d.dir, "client")); err != nil {
		d.Fatal(err)
	}
	d.up("8080", "")
}

func (d *releaseData) expectPipedTextAndFormerMember() {
	for line := range strings.Lines(d.expect("tail --user bob --no-follow --json --room general", "*cache*", "a *formatted* message")) {
		if isLiteral := strings.Contains(line, `"literal":true`); isLiteral != strings.Contains(line, "*cache*") {
			d.Errorf("only the piped message must be literal: %s", line)
		}
	}
	if file := d.expect("get --user bob general 3"); len(file) != 3000 {
		d.Errorf("the file has %d bytes, want 3000", len(file))
	}
	export, err := os.ReadFile(filepath.Join(d.dir, "backup", "rooms.jsonl"))
	if err != nil {
		d.Fatal(err)
	}
	board := string(regexp.MustCompile(`board~\w+`).Find(export))
	d.expect("tail --user bob --no-follow --room "+board, "after cy left")
	d.expect("room --user bob "+board, "bob", "!cy")
	d.expect("status --data data", "!damaged", "!missing")
}
