package systemtest

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/client/bot"
	"positivity-exchange/comms"
	"positivity-exchange/comms/roles"
	"positivity-exchange/comms/schedule"
	"positivity-exchange/resources/testkit/testlevel"
)

// privateRights continues the tables of package rightstest for a private room. Each user was a member.
const privateRights = `
                    member  banned  left    removed  unbanned  ban-ended
push                yes     no      no      no       no        no
history             yes     no      no      no       no        no
search              yes     no      no      no       no        no
files               yes     no      no      no       no        no
pins                yes     no      no      no       no        no
threads             yes     no      no      no       no        no
her-webhook         yes     no      no      no       no        no
her-read-token      yes     no      no      no       no        no
her-bot             yes     no      no      no       no        no
her-bots-webhook    yes     no      no      no       no        no
scheduled-message   yes     no      no      no       no        no
added-again         yes     yes     yes     yes      yes       yes
`

const boardRoom = "board~k3f9q2x7"

// boardMember is a user with every kind of access to boardRoom.
type boardMember struct {
	*client.Session
	bot                    *client.Session
	hook, reader, botsHook client.Hook
	device                 func(input string, args ...string) (string, error)
}

func (c *team) addBoardMember(owner, s *client.Session, pushTarget string) boardMember {
	ctx, name := testContext(c.t), s.User()
	m := boardMember{Session: s, device: linkDeviceThatMayFail(c.t, pxBinary(), c.router, s)}
	c.must(s.ChangeName(ctx, comms.ChangeName{User: name, Do: comms.SetPhone, Value: pushTarget}))
	token, err := bot.NewToken(ctx, s, name+"-bot")
	c.must(err)
	_, key, err := bot.ParseToken(token)
	c.must(err)
	m.bot = connectWithKey(c.t, name+"-bot", key, c.router)
	drainEvents(m.bot)
	c.must(errors.Join(owner.Invite(ctx, name, boardRoom), owner.Invite(ctx, name+"-bot", boardRoom)))
	newHook := func(user string, reads bool) client.Hook {
		hook, err := s.NewHook(ctx, user, boardRoom, reads)
		c.must(err)
		return hook
	}
	m.hook, m.reader, m.botsHook = newHook(name, false), newHook(name, true), newHook(name+"-bot", false)
	_, err = m.device("/schedule 2h: planned by "+name+"\n", "client", "--router", c.router, "--user", name, "--room", boardRoom)
	c.must(err)
	return m
}

// sendScheduled makes a member's scheduled message due, and returns why it was not posted.
func (c *team) sendScheduled(m boardMember) error {
	line := fmt.Sprintf("/schedule move %d 1s\n", c.personalOf(m.Session).Scheduled()[0].Seq)
	if out, err := m.device(line, "client", "--router", c.router, "--user", m.User(), "--room", "general"); err != nil {
		c.t.Fatalf("%s: %v: %s", line, err, out)
	}
	var entries []schedule.Entry
	await(c.t, "the end of sending", func() bool {
		entries = c.personalOf(m.Session).Scheduled()
		return entries == nil || entries[0].Stage == schedule.Returned
	})
	if entries != nil {
		return errors.New(entries[0].Reason)
	}
	return nil
}

func TestRightsOfAMemberWhoHasLeft(t *testing.T) {
	t.Parallel()
	var pushed sync.Map // by the target's path and the text
	target := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		for _, text := range []string{"the salaries", "a later message"} {
			if strings.Contains(string(body), text) {
				pushed.Store(r.URL.Path+" "+text, true)
			}
		}
	}))
	defer target.Close()
	c := startTeam(t, t.TempDir(), []string{"s1"}, "--push-host", strings.TrimPrefix(target.URL, "http://"), "--push-delay", "1s")
	rows := strings.Split(strings.TrimSpace(privateRights), "\n")
	names := strings.Fields(rows[0])
	users, ctx := registerUsers(t, c.router, append(names, "olga")...), t.Context()
	for _, s := range users {
		drainEvents(s)
	}
	olga, members := users["olga"], map[string]boardMember{}
	c.must(olga.Create(ctx, boardRoom, ""))
	for _, name := range names {
		members[name] = c.addBoardMember(olga, users[name], target.URL+"/"+name+" text")
	}
	for _, fact := range []comms.Fact{
		{Key: "role.banned", Value: comms.RoleBanned}, {Key: "role.removed"},
		{Key: "role.unbanned", Value: comms.RoleBanned}, {Key: "role.unbanned", Value: comms.LiftBan},
		{Key: "role.ban-ended", Value: comms.RoleBanned}, {Key: "until.ban-ended", Value: "+1"},
	} {
		c.must(olga.SetFact(ctx, boardRoom, fact))
	}
	await(t, "the end of the timed ban", func() bool {
		facts, err := olga.Facts(ctx, boardRoom)
		return err == nil && !roles.In(facts).Has("ban-ended", comms.RoleBanned)
	})
	c.must(users["left"].SetFact(ctx, boardRoom, comms.Fact{Key: comms.FactRole + "left"}))
	postAll(t, olga, boardRoom, "@"+strings.Join(names, " @")+" the salaries")
	for _, name := range names {
		postAll(t, olga, comms.Conversation("olga", name), "a later message")
	}
	upload, err := olga.Upload(ctx, client.Upload{Room: boardRoom, Name: "pay.txt", Content: strings.NewReader("pay")})
	c.must(err)
	file, err := olga.SendRecord(ctx, upload)
	c.must(err)

	history, web := comms.History{Room: boardRoom, From: 1, Limit: 9}, &accessCluster{t: t}
	actions := map[string]func(boardMember) error{
		"history": func(m boardMember) error { return errorOf(m.History(ctx, history)) },
		"search": func(m boardMember) error {
			return errorOf(m.Search(ctx, comms.SearchRoom{Room: boardRoom, Text: "salaries", Limit: 9}))
		},
		"files": func(m boardMember) error { return errorOf(m.Download(ctx, boardRoom, file.Seq, io.Discard, nil)) },
		"pins":  func(m boardMember) error { return errorOf(m.Facts(ctx, boardRoom)) },
		"threads": func(m boardMember) error {
			return errorOf(m.Threads(ctx, comms.ListThreads{Room: boardRoom, From: 1, To: file.Seq}))
		},
		"her-webhook": func(m boardMember) error { return web.request(http.MethodPost, m.hook.Address, "") },
		"her-read-token": func(m boardMember) error {
			return web.request(http.MethodGet, c.nodes[1].addr("hooks")+"/rooms/"+boardRoom, m.reader.Secret)
		},
		"her-bot":           func(m boardMember) error { return errorOf(m.bot.History(ctx, history)) },
		"her-bots-webhook":  func(m boardMember) error { return web.request(http.MethodPost, m.botsHook.Address, "") },
		"scheduled-message": c.sendScheduled,
		"push": func(m boardMember) error {
			has := func(user, text string) bool {
				_, ok := pushed.Load("/" + user + " " + text)
				return ok
			}
			await(t, "the other notifications", func() bool { return has("member", "the salaries") && has(m.User(), "a later message") })
			if !has(m.User(), "the salaries") {
				return errors.New("no notification")
			}
			return nil
		},
		"added-again": func(m boardMember) error {
			c.must(olga.Invite(ctx, m.User(), boardRoom))
			return errorOf(m.History(ctx, history))
		},
	}
	for _, row := range rows[1:] {
		cells := strings.Fields(row)
		for i, name := range names {
			if err := actions[cells[0]](members[name]); (err == nil) != (cells[i+1] == "yes") {
				t.Errorf("%s, %s: got %v, want %s", cells[0], name, err, cells[i+1])
			}
		}
	}
}

// isBoardMember asks the room's owner olga.
func (c *team) isBoardMember(user string) bool {
	c.t.Helper()
	facts, err := c.users["olga"].Facts(testContext(c.t), boardRoom)
	c.must(err)
	return roles.In(facts).Has(user, comms.RoleMember, comms.RoleOwner)
}

func startBoard(t *testing.T) *team {
	c := startTeam(t, t.TempDir(), []string{"s1"})
	c.users = registerUsers(t, c.router, "olga")
	drainEvents(c.users["olga"])
	c.must(c.users["olga"].Create(t.Context(), boardRoom, ""))
	return c
}

func (c *team) addToBoard(user string) {
	c.t.Helper()
	c.must(c.users["olga"].Invite(testContext(c.t), user, boardRoom))
}

func TestLeavingAPrivateRoomInTheTerminal(t *testing.T) {
	t.Parallel()
	c := startBoard(t)
	meg := newTerminal(t).client("meg", 110, 30, "--router", c.router, "--user", "meg", "--room", "general")
	meg.seeRegistered("meg")
	open := func() {
		t.Helper()
		meg.see("a list without the room", func(screen string) bool { return !strings.Contains(screen, "[board]") })
		c.addToBoard("meg")
		meg.seeText("[board]")
		meg.line("/join board")
		meg.seeText("made meg a member")
	}
	leave := func(line string) {
		t.Helper()
		meg.line(line)
		meg.seeText("Leave #board? You lose access, and need a new invitation to return.")
		meg.keys("Down", "Enter")
	}
	open()
	leave("/leave")
	meg.seeText("you have left #board")
	if c.isBoardMember("meg") {
		t.Fatal("meg is still a member after /leave")
	}
	meg.line("back in general")
	await(t, "her next message", func() bool { return c.countMessages(c.users["olga"], "general", "back in general") == 1 })

	t.Log("she can be added again, hide the room, and leave it while it is hidden")
	open()
	meg.line("/close")
	meg.seeText("#board is hidden, but you are still a member")
	if !c.isBoardMember("meg") {
		t.Fatal("/close has ended her membership")
	}
	leave("/leave " + boardRoom)
	meg.seeText("you have left #board")

	t.Log("the last owner stays")
	meg.line("/private mine")
	meg.seeText("you are the only member")
	meg.line("/leave")
	meg.seeText("Leave #mine?")
	meg.keys("Down", "Enter")
	meg.seeText("you are the last owner of #mine")
}

func TestLeavingAPrivateRoomInLineMode(t *testing.T) {
	t.Parallel()
	c := startBoard(t)
	meg := registerUsers(t, c.router, "meg")["meg"]
	drainEvents(meg)
	c.addToBoard("meg")
	device := linkDeviceThatMayFail(t, pxBinary(), c.router, meg)
	out, err := device("/part\n", "client", "--router", c.router, "--user", "meg", "--room", boardRoom)
	if err != nil || !c.isBoardMember("meg") {
		t.Fatalf("a piped /part must keep the membership: %v: %s", err, out)
	}

	code, err := meg.NewDeviceCode(t.Context())
	c.must(err)
	login := " --router " + c.router
	lines := newTerminal(t).open("meg", 110, 30, pxBinary()+" user register"+login+" --code "+code+" meg && "+
		pxBinary()+" client --plain"+login+" --user meg --room "+boardRoom)
	lines.seeText("you are in #board")
	lines.typeText("/leave\n")
	lines.seeText("/1 Leave #board")
	lines.typeText("/1\n")
	lines.seeText("you have left #board")
	if c.isBoardMember("meg") {
		t.Error("meg is still a member")
	}
}

func TestLongWebLeavingAPrivateRoom(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	c := startBoard(t)
	p := startChromium(t).signUp(startWeb(t, c.dir, c.router).addr("url")+"/#general", "meg")
	p.see("#rows", "Mistyped your username?")
	for _, leave := range []func(){
		func() {
			p.click("#header h1 button", "")
			p.click("dialog button", "Leave room")
		},
		func() {
			p.click("#input", "")
			p.say("/leave")
			p.click("#options div", "Leave #board")
		},
	} {
		c.addToBoard("meg")
		p.click("#rooms a", "board")
		p.see("#rows", "a member of the room")
		leave()
		p.await("location.hash === '#general' && !$('#composer').dataset.destination && $$('#rooms a').length === 1")
		if c.isBoardMember("meg") {
			t.Fatal("meg is still a member")
		}
	}
	p.await("!$('[data-run=\"/unregister\"]')") // Her account has had a role.
}
