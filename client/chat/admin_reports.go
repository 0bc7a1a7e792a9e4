package chat

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"positivity-exchange/client/query"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
	"positivity-exchange/comms/linktext"
)

// Report is what a direct message claims about another message; see client.Session.Report. Any user can write such a
// text, so actions use only the message that is stored under Room and Seq.
type Report struct {
	Room   string
	Seq    uint64
	Author string
}

// ParseReport returns the report in a line of the active room, if it has one.
func ParseReport(st *state.State, l state.Line) (report Report, ok bool) {
	text, is := strings.CutPrefix(l.Content, "report: #")
	if !is || l.Mine || !l.IsMessage() || !state.IsConversation(st.Active) {
		return report, false
	}
	title, text, _ := strings.Cut(text, " ")
	number, text, _ := strings.Cut(text, ", ")
	author, _, _ := strings.Cut(text, ": ")
	seq, err := strconv.ParseUint(number, 10, 53)
	if err != nil || seq == 0 || comms.CheckRoomName(title) != nil || comms.IsPrivate(title) || comms.CheckUserName(author) != nil {
		return report, false
	}
	return Report{Room: reportedRoom(st, title), Seq: seq, Author: author}, true
}

// reportedRoom returns the room that a report names by its title. A reporter cannot mean one of the recipient's own
// direct conversations.
func reportedRoom(st *state.State, title string) string {
	if room := st.ResolveRoom(title); !state.IsConversation(room) {
		return room
	}
	return title
}

// Args returns the arguments of /admin that show the reported message.
func (r Report) Args() string { return fmt.Sprint("report ", r.Room, " ", r.Seq) }

// completeReport fills in the room and number of "/admin report": the full name of a private room or, if they are
// missing, those of the newest report in the active room. Other subcommands are returned unchanged.
func completeReport(st *state.State, line string) string {
	name, args := cutWord(line)
	if name != "report" {
		return line
	}
	title, rest := cutWord(args)
	if number, _ := cutWord(rest); number != "" && strings.Trim(number, "#0123456789") == "" {
		return "report " + reportedRoom(st, strings.TrimPrefix(title, "#")) + " " + rest
	}
	// Actions require the room and number, because another report may have arrived since the user looked.
	if args == "" {
		for _, l := range slices.Backward(st.Current().Lines) {
			if report, ok := ParseReport(st, *l); ok {
				return report.Args()
			}
		}
	}
	return line
}

// ReportedMessage is a message as it is stored.
type ReportedMessage struct {
	comms.Record
	Room    string
	Link    string // the permalink; empty without a web client
	Deleted bool
}

// report fetches a message, and then deletes it or blocks its author if asked to.
func (a Admin) report(ctx context.Context, room, args string) (r AdminResult, err error) {
	number, args := cutWord(args)
	do, reason := cutWord(args)
	seq, err := strconv.ParseUint(strings.TrimPrefix(number, "#"), 10, 53)
	if err != nil || seq == 0 || !slices.Contains([]string{"", "delete", "block"}, do) {
		return r, errAdminUsage
	}
	message, err := query.Record(ctx, a.Session, room, seq)
	if _, isSetting := message.Fields.Fact(); isSetting || errors.Is(err, query.ErrNoMessage) {
		err = errors.New("the reported message does not exist, or has expired")
	}
	if err != nil {
		return r, err
	}
	switch {
	case do == "delete":
		return AdminResult{Notice: "The message is deleted."}, a.Session.Rewrite(ctx, room, seq, "")
	case do == "block" && message.Taken:
		return r, errors.New("a guest wrote this message, and another user may have registered the name " + message.User + " since")
	case do == "block":
		return a.block(ctx, message.User, reason)
	}
	r.Reported = &ReportedMessage{Record: message, Room: room, Deleted: message.Fields.Change() == comms.ChangeDeleted}
	if web := WebURL(ctx, a.Session, a.Web); web != "" {
		r.Reported.Link = linktext.Permalink(web, room, seq)
	}
	return r, nil
}
