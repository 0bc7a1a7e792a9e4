package web

import (
	"context"
	"slices"
	"strings"
	"time"

	"positivity-exchange/client/chat"
	"positivity-exchange/client/command"
	"positivity-exchange/client/internal/botadmin"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// botsDialog is the state of the dialog "bots". Its controls send the arguments of /bot, or one of these:
//
//	show VIEW [NAME]   selects a view of bots.html
//	new NAME [TEXT]    is like create, but rejects an existing bot
//	own-webhook        creates a webhook that posts to the active room under the user's name
//	revoke-own NAME    revokes such a webhook
type botsDialog struct {
	view, bot string
	list      *botadmin.List // nil until loaded
	own       []comms.Device // the user's own webhooks
	done      botadmin.Result
	acting    bool // a request is running
}

// manageBots handles a control of the dialog "bots". Empty arguments load it.
func (s *session) manageBots(args string) {
	d := s.panel.bots
	// Ignoring clicks during a request prevents a second one, and the loss of a secret that is shown only once.
	if d == nil || d.acting {
		return
	}
	d.done, s.panel.err = botadmin.Result{}, ""
	if words := append(strings.Fields(strings.ToLower(args)), "", ""); words[0] == "show" {
		name := strings.TrimPrefix(strings.Join(slices.DeleteFunc(words[2:], comms.IsBlank), "-"), "@")
		if err := comms.CheckOwnName(name); name != "" && err != nil {
			s.panel.err = errorText(err)
			return
		}
		d.view, d.bot = words[1], name
		return
	}
	request, run := s.botRequest(args)
	cluster := s.chat.Session()
	d.acting = true
	s.effects.RequestWithTimeout(chat.PageTimeout, func(ctx context.Context) func() {
		done, failure := run(ctx)
		list, err := botadmin.Load(ctx, cluster)
		if err != nil {
			list.Refusal = errorText(err)
		}
		own, _ := cluster.Devices(ctx) // Load has reported the cause of a failure.
		return func() {
			d.list, d.acting = &list, false
			d.own = slices.DeleteFunc(own, func(d comms.Device) bool { return d.Room == "" })
			if failure == nil {
				d.done, d.view, d.bot = done, "bot", request.Bot
			} else if s.panel.bots == d {
				s.panel.err = errorText(failure)
			}
		}
	})
}

// botRequest returns the function that applies the arguments of a control.
func (s *session) botRequest(args string) (botadmin.Request, func(context.Context) (botadmin.Result, error)) {
	do, name, _ := strings.Cut(args, " ")
	if do == "new" {
		args = botadmin.Create + " " + name
	}
	request, err := command.ParseBot(s.st, args)
	request.Web, request.MustBeNew = s.opts.Web, do == "new"
	cluster, room := s.chat.Session(), s.st.Active
	return request, func(ctx context.Context) (botadmin.Result, error) {
		switch {
		case do == "own-webhook":
			hook, err := cluster.NewHook(ctx, cluster.User(), room, false)
			return botadmin.Result{Notice: "Copy this webhook URL now: it is shown only once.", Secret: hook.Address}, err
		case do == "revoke-own":
			return botadmin.Result{Notice: name + " is revoked."}, cluster.RemoveDevice(ctx, name)
		case err != nil || request.Do == "":
			return botadmin.Result{}, err
		}
		return botadmin.Run(ctx, cluster, request)
	}
}

// botsPanel is the data of the templates in bots.html.
type botsPanel struct {
	View, Name            string
	Done                  botadmin.Result
	Refusal               string
	Operator, ByOperators bool
	Bots                  []botItem
	Bot                   *botItem // the bot with Name, if it exists
	Own                   []credential
	Room                  string     // the label of the active room
	Rooms                 []roomItem // for which a webhook can be created
}

type botItem struct {
	Face                        face
	About                       string
	Mine, Stopped               bool
	Credentials                 []credential
	DeleteWarning, AdoptWarning string
}

// credential is a token or a webhook.
type credential struct {
	Name, About string
	Revoke      string // the arguments that revoke it
}

func (s *session) botsPanel() *botsPanel {
	d := s.panel.bots
	if d.list == nil {
		return nil
	}
	p := &botsPanel{
		View: d.view, Name: d.bot, Done: d.done, Refusal: d.list.Refusal, Operator: s.st.Server.Operator,
		ByOperators: d.list.BotsByOperators, Own: s.credentials(d.own, "revoke-own "), Room: s.st.Label(s.st.Active),
	}
	for _, b := range d.list.Bots {
		item := botItem{
			Face: face{User: b.User, Name: oneLine(b.Name), Bot: true}, About: botadmin.Describe(b), Mine: b.Owner == s.st.User,
			Stopped: b.Stopped, Credentials: s.credentials(b.Devices, "revoke "+b.User+" "),
			DeleteWarning: botadmin.Warning(botadmin.Delete, b.User), AdoptWarning: botadmin.Warning(botadmin.Adopt, b.User),
		}
		p.Bots = append(p.Bots, item)
		if b.User == d.bot {
			p.Bot = &item
		}
	}
	if d.view == "rooms" {
		for _, r := range slices.DeleteFunc(slices.Clone(s.st.Mine()), (*state.Room).IsDirect) {
			p.Rooms = append(p.Rooms, s.roomItem(r))
		}
	}
	return p
}

// credentials describes tokens and webhooks. revoke precedes the name in the arguments that revoke one.
func (s *session) credentials(devices []comms.Device, revoke string) (list []credential) {
	for _, d := range devices {
		about := command.DescribeCredential(s.st, d)
		if d.Added != 0 {
			about += " · created " + s.date(time.UnixMilli(d.Added), "2 Jan")
		}
		list = append(list, credential{oneLine(d.Name), oneLine(about), revoke + d.Name})
	}
	return list
}
