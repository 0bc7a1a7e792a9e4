package main

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os/exec"
	"strings"

	"positivity-exchange/client/bot"
	"positivity-exchange/client/chat"
	"positivity-exchange/comms"
)

const (
	screenful  = 20   // messages
	pagedLines = 400  // messages that a user scrolls through
	oldMessage = 5000 // is after the long thread at every size
)

// screen is an interactive client in the main room. Its methods return once the result is displayed.
type screen interface {
	open() error
	jumpTo(seq uint64) error
	scrollTo(seq, next uint64) error // waits for the message next, which is a screenful away
	openThread() error
	send(text string, isReply bool) error
	find(scope chat.Scope, text string) error
}

// screenSteps returns the actions that the terminal and the page have in common.
func (r *growthRun) screenSteps(signIn func() error, s screen) []growthStep {
	scroll := func(from uint64, by int) (err error) {
		for seq := int(from); err == nil && max(seq-int(from), int(from)-seq) < pagedLines; seq += by {
			err = s.scrollTo(uint64(seq), uint64(seq+by))
		}
		return err
	}
	firstUnread := r.stored() - uint64(r.size["unread"])
	return []growthStep{
		{"sign in", signIn},
		{"Activity", func() error { return s.find(chat.ForUser, "") }},
		{"followed threads", func() error { return s.find(chat.Threads, "") }},
		{"search", func() error { return s.find(chat.Everywhere, companyRare) }},
		{"open a room", s.open},
		{"page back", func() error { return errors.Join(s.jumpTo(firstUnread), scroll(firstUnread, -screenful)) }},
		{"go to an old message", func() error { return s.jumpTo(oldMessage) }},
		{"page forward", func() error { return scroll(oldMessage, screenful) }},
		{"post", func() error { return s.send("posted", false) }},
		{"open a thread", s.openThread},
		{"reply", func() error { return s.send("replied", true) }},
	}
}

func (r *growthRun) useTerminal(n int) error {
	user := fmt.Sprint("terminal", n)
	account, err := r.register(user, r.rooms())
	if err != nil {
		return err
	}
	t := newTerminal(r.ctx, r.cluster.addr, user)
	if err := account.Close(); err != nil {
		return err
	}
	err = r.record("terminal", r.screenSteps(func() error { return t.signIn(r.size["rooms"]) }, t))
	return errors.Join(err, t.close())
}

func (r *growthRun) usePage(n int) error {
	account, err := r.register(fmt.Sprint("page", n), r.rooms())
	if err != nil {
		return err
	}
	code, err := account.NewDeviceCode(r.ctx)
	if err := errors.Join(err, account.Close()); err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(r.ctx)
	defer cancel()
	p := &page{}
	steps := r.screenSteps(func() error {
		if err := p.connect(ctx, r.webURL, account.User()+" "+code, quietLobby); err != nil {
			return err
		}
		return p.await(marker(50))
	}, p)
	return r.record("page", append(steps, growthStep{"list members", p.listMembers}))
}

func (r *growthRun) useBotAPI(n int) error {
	token, err := r.createBot(fmt.Sprint("bot", n))
	if err != nil {
		return err
	}
	// call makes a request whose response must contain want, and stores the ID of the oldest post that it lists.
	var oldest, root string
	call := func(method, path, body, want string) func() error {
		return func() error {
			ids := strings.NewReplacer("OLDEST", oldest, "ROOT", root)
			response, err := r.callAPI(token, method, "/api/v4/"+ids.Replace(path), ids.Replace(body), want)
			var list struct{ Order []string }
			if json.Unmarshal(response, &list) == nil && len(list.Order) > 0 {
				oldest = list.Order[len(list.Order)-1]
			}
			return err
		}
	}
	const posts, search = "channels/" + mainRoom + "/posts?per_page=100", "teams/px/posts/search"
	if err := call("POST", search, `{"terms": "in:`+mainRoom+` `+marker(longThread)+`"}`, marker(longThread))(); err != nil {
		return err
	}
	root = oldest
	err = r.record("bot API", []growthStep{
		{"catch up", call("GET", "inbox", "", "wake up")},
		{"list rooms", call("GET", "users/me/channels", "", mainRoom)},
		{"newest posts", call("GET", posts, "", marker(r.stored()))},
		{"page back", call("GET", posts+"&before=OLDEST", "", "order")},
		{"page forward", call("GET", posts+"&after=OLDEST", "", "order")},
		{"search", call("POST", search, `{"terms": "`+companyRare+`"}`, companyRare)},
		{"get a thread", call("GET", "posts/ROOT/thread", "", marker(longThread))},
		{"page a thread forward", call("GET", "posts/ROOT/thread?direction=down&perPage=100", "", marker(longThread+1))},
		{"post", call("POST", "posts", `{"channel_id": "`+mainRoom+`", "message": "posted"}`, "posted")},
		{"reply", call("POST", "posts", `{"channel_id": "`+mainRoom+`", "root_id": "ROOT", "message": "replied"}`, "replied")},
	})
	if err != nil {
		return err
	}
	return r.useMCP(token, root)
}

// useMCP follows useBotAPI, whose reply is the newest in the thread with the ID root.
func (r *growthRun) useMCP(token, root string) error {
	call := func(tool, arguments, want string) func() error {
		const request = `{"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": {"name": %q, "arguments": %s}}`
		return func() error {
			_, err := r.callAPI(token, "POST", "/mcp", fmt.Sprintf(request, tool, arguments), want)
			return err
		}
	}
	return r.record("MCP", []growthStep{
		{"read a room", call("read_room", `{"room": "`+mainRoom+`"}`, "posted")},
		{"search", call("search", `{"query": "`+companyRare+`"}`, companyRare)},
		{"read a thread", call("read_thread", `{"room": "`+mainRoom+`", "id": "`+root+`"}`, "replied")},
	})
}

// createBot returns the token of a new member of all rooms, whose inbox ends with a mention.
func (r *growthRun) createBot(name string) (token string, err error) {
	owner, err := r.register(name+"-owner", nil)
	if err != nil {
		return "", err
	}
	defer owner.Close()
	if token, err = bot.NewToken(r.ctx, owner, name); err != nil {
		return "", err
	}
	b, err := bot.Connect(r.ctx, r.cluster.addr, token)
	if err != nil {
		return "", err
	}
	defer b.Close()
	if err := cmp.Or(r.listRooms(b.Session, r.rooms()), owner.Join(r.ctx, mainRoom, nil)); err != nil {
		return "", err
	}
	_, err = owner.Send(r.ctx, mainRoom, "@"+name+" wake up")
	return token, err
}

// callAPI returns the first line of a response that contains want.
func (r *growthRun) callAPI(token, method, path, body, want string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(r.ctx, stepTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, method, r.webURL+path, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Authorization", "Bearer "+token)
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("Accept", "application/json, text/event-stream") // MCP requires both.
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	for lines := bufio.NewReader(response.Body); ; {
		line, err := lines.ReadBytes('\n')
		if strings.Contains(string(line), want) {
			return line, nil
		}
		if errors.Is(err, io.EOF) || response.StatusCode >= http.StatusBadRequest {
			return nil, fmt.Errorf("the response (%s) lacks %q: %.200s", response.Status, want, line)
		} else if err != nil {
			return nil, err
		}
	}
}

func (r *growthRun) useShell(int) error {
	run := func(want string, command string, args ...string) func() error {
		return func() error {
			args := append([]string{command, "--router", r.cluster.addr}, args...)
			out, err := exec.CommandContext(r.ctx, r.px, args...).CombinedOutput()
			if err != nil || !strings.Contains(string(out), want) {
				return fmt.Errorf("the output lacks %q: %.200s (%w)", want, out, err)
			}
			return nil
		}
	}
	old, root := fmt.Sprint(oldMessage), fmt.Sprint(longThread)
	return r.record("shell", []growthStep{
		{"px rooms", run(mainRoom, "rooms")},
		{"px tail", run(marker(oldMessage+100), "tail", "--since", old, "--count", "100", mainRoom)},
		{"px search", run(companyRare, "search", mainRoom, companyRare)},
		{"px send", run("", "send", "--room", mainRoom, "posted")},
		{"px send --in-thread", run("", "send", "--room", mainRoom, "--reply-to", root, "--in-thread", "replied")},
	})
}

// longThreadRoot is the message to which a reply in the long thread refers.
func longThreadRoot() comms.Answer { return comms.Answer{User: rootAuthor, Seq: longThread} }
