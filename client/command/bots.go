package command

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"positivity-exchange/client"
	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/internal/botadmin"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// runBot implements /bot. Its output is a local line, which is neither saved nor added to the input history.
func runBot(p Program, line syntax.Parsed) bool {
	st := p.State()
	request, err := ParseBot(st, line.Args)
	if err != nil {
		p.Say("%v", err)
		return false
	}
	if warning := botadmin.Warning(request.Do, request.Bot); warning != "" && request.Value != "yes" {
		p.Tell(fmt.Sprintf("%s To confirm, enter /bot %s %s yes", warning, request.Do, request.Bot))
		return true
	}
	p.Query(QueryOptions{Moderates: request.Do == botadmin.Creators}, func(ctx context.Context, s *client.Session) (Lines, error) {
		if !s.Own() {
			return nil, guestsLack(st, "bots")
		}
		if request.Do == "" {
			list, err := botadmin.Load(ctx, s)
			return func(now state.State) []string { return describeBots(now, list) }, err
		}
		result, err := botadmin.Run(ctx, s, request)
		return func(state.State) []string {
			if result.Secret == "" {
				return []string{result.Notice}
			}
			return []string{result.Notice, result.Secret, "Try it: " + result.Example}
		}, err
	})
	return true
}

// ParseBot parses the arguments of /bot.
func ParseBot(st state.State, args string) (botadmin.Request, error) {
	words := append(strings.Fields(args), "", "")
	r := botadmin.Request{Do: words[0], Bot: state.NormalizeUser(words[1]), Value: strings.TrimSpace(strings.Join(words[2:], " "))}
	isValid := r.Bot != ""
	switch r.Do {
	case "", "list":
		return botadmin.Request{}, nil
	case botadmin.Creators:
		return botadmin.Request{Do: r.Do, Value: r.Bot}, nil
	case botadmin.Webhook:
		room, err := st.FindRoom(syntax.RoomName(r.Value))
		if err != nil {
			return r, err
		}
		r.Value = cmp.Or(room, st.Active)
		r.Label = st.Label(r.Value)
	case botadmin.Revoke:
		isValid = isValid && r.Value != ""
	case botadmin.Create, botadmin.Delete, botadmin.Adopt:
	default:
		isValid = false
	}
	if !isValid {
		return r, fmt.Errorf("usage: %s", botUsage)
	}
	return r, comms.CheckOwnName(r.Bot)
}

const botUsage = "/bot create NAME [DISPLAY NAME], webhook NAME [ROOM], revoke NAME CREDENTIAL, delete NAME, " +
	"adopt NAME, or creators operators|members"

// describeBots returns the output of /bot without arguments.
func describeBots(st state.State, list botadmin.List) (lines []string) {
	for _, b := range list.Bots {
		var credentials []string
		for _, d := range b.Devices {
			credentials = append(credentials, d.Name+" ("+DescribeCredential(st, d)+")")
		}
		name := Named(b.User, b.Name)
		details := botadmin.Describe(b) + "; " + cmp.Or(strings.Join(credentials, ", "), "no tokens or webhooks")
		lines = append(lines, st.ListItem(name), st.ListItem("  "+details))
	}
	if lines == nil {
		lines = []string{"you have no bots"}
	}
	if list.Refusal != "" {
		lines = append(lines, list.Refusal)
	}
	return append(lines, botUsage)
}

// DescribeCredential returns what a token or a webhook is for.
func DescribeCredential(st state.State, d comms.Device) string {
	if d.Room == "" {
		return "API token"
	}
	place := "a private room" // Operators do not get the names of private rooms.
	if comms.CheckRoomName(d.Room) == nil {
		place = st.Label(d.Room)
	}
	if d.Reads {
		return "reads " + place
	}
	return "posts to " + place
}

// completeBot completes the first argument of /bot.
func completeBot(_ state.State, word string) (list []string) {
	for _, do := range []string{botadmin.Create, botadmin.Webhook, botadmin.Revoke, botadmin.Delete, botadmin.Adopt, botadmin.Creators} {
		if strings.HasPrefix(do, word) {
			list = append(list, do+" ")
		}
	}
	return list
}
