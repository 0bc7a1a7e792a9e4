package systemtest

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// carelessEpisode is one kind of mistake. It starts with an empty input in an open room, over a healthy link.
type carelessEpisode struct {
	name string
	play func(*carelessUser)
}

func carelessEpisodes() []carelessEpisode {
	type user = carelessUser
	return []carelessEpisode{
		{"create a room", (*user).createRoom},
		{"find a colleague", (*user).findColleague},
		{"mistype a command", (*user).mistypeCommand},
		{"mistype in the finder", (*user).mistypeInFinder},
		{"follow a shortcut", (*user).followShortcut},
		{"go to a date", (*user).goToDate},
		{"be banned", (*user).getBanned},
		{"give part of a name", (*user).nameVaguely},
		{"put a space before /dm", (*user).indentCommand},
		{"ask for a topic", (*user).askForTopic},
		{"edit by number", (*user).editByNumber},
		{"change the last message", (*user).changeLastMessage},
		{"delete off screen", (*user).deleteOffScreen},
		{"address a colleague", (*user).addressColleague},
	}
}

// Changing rooms

func (u *carelessUser) joinByCommand(room string) {
	u.enter("/join %s%s", anyOf(u, "", "#"), room)
	u.asksFor(place("#" + room))
}

// goElsewhere asks for an existing place by any route, and types on.
func (u *carelessUser) goElsewhere() {
	room, colleague := anyOf(u, "general", "tea", "team"), anyOf(u, "alex", "bob", "bobby", "ps42")
	switch u.random.IntN(7) {
	case 0:
		u.joinByCommand(room)
	case 1:
		room = fmt.Sprint("project-", len(u.texts))
		u.createRooms(room)
		u.joinByCommand(room)
	case 2:
		u.find(anyOf(u, "", "#") + room)
		u.asksFor(place("#" + room))
	case 3:
		u.enter("/goto #%s/%d", room, u.post("bob", place("#"+room), "look at this"))
		u.asksFor(place("#" + room))
	case 4:
		u.writeTo(anyOf(u, "", "@")+colleague, colleague)
	case 5:
		u.writeTo(anyOf(u, "Priya Sharma", "priya sharma"), "ps42")
	case 6:
		other := anyOf(u, "awong", "pn7")
		u.writeTo(colleague+","+other, colleague, other)
	}
	u.typeOn()
}

// writeTo opens a conversation with /dm, with or without a message on the same line.
func (u *carelessUser) writeTo(typed string, users ...string) {
	u.asksFor(conversationWith(users...))
	if u.oneIn(2) {
		u.enter("/dm %s", typed)
	} else {
		u.enter("/dm %s %s", typed, u.newText().text)
	}
}

// setOut starts the fault, and often changes rooms.
func (u *carelessUser) setOut() {
	u.hurry()
	if !u.oneIn(3) {
		u.goElsewhere()
	}
}

// createRoom types on after /private or /create. A command among her lines is meant for the new room too.
func (u *carelessUser) createRoom() {
	u.setOut()
	if u.oneIn(4) {
		u.enter("/create launch")
		u.asksFor("#launch")
	} else {
		u.enter("/private layoffs")
		u.asksFor("[layoffs]")
	}
	u.typeOn()
	if u.oneIn(2) {
		topic := u.newText()
		topic.isTopic = true
		u.enter("/topic %s", topic.text)
	}
}

// findColleague finds a user whose name a group or another username contains.
func (u *carelessUser) findColleague() {
	u.setOut()
	query := anyOf(u, "bob", "ps42", "Priya Sharma", "@bob")
	u.find(query)
	if strings.Contains(query, "bob") {
		u.asksFor("@bob")
	} else {
		u.asksFor("@ps42")
	}
	u.typeOn()
}

// mistypeCommand asks for a place that cannot open. She may notice, and ask for another.
func (u *carelessUser) mistypeCommand() {
	u.setOut()
	u.asksFor(failed)
	line := anyOf(u, "/join tae", "/join #genral", "/dm @bbo", "/dm Pirya", "/private Lay!offs", "/goto #tae/1")
	if strings.HasPrefix(line, "/dm") {
		line += " " + u.newText().text
	}
	u.enter("%s", line)
	u.typeOn()
	if u.oneIn(3) {
		u.goElsewhere()
	}
}

// mistypeInFinder types on after a query without a match. Either the finder stays open, or the destination fails.
func (u *carelessUser) mistypeInFinder() {
	u.setOut()
	u.find(anyOf(u, "teqz", "#genqzral", "Priya Sharqz"))
	if !u.look().InFinder {
		u.asksFor(failed)
		u.typeOn()
		return
	}
	lost := u.add(nowhere)
	lost.withdraw()
	u.enter("%s", lost.text)
	if !u.look().InFinder { // The page did not have the matches of the longer query yet.
		u.asksFor(failed)
		return
	}
	u.presses(keyEscape)
}

// followShortcut types on after a key that chooses the room. The text belongs to the room that the screen ends in.
func (u *carelessUser) followShortcut() {
	u.post("alex", anyOf[place](u, "#tea", "#team"), "@ada have a look")
	u.hurry()
	u.presses(anyOf(u, keyNextUnread, keyNextUnread, keyNextRoom))
	u.asksFor(undecided)
	u.say()
}

// goToDate types on after /goto has reached a reply in a thread. The text belongs to the room.
func (u *carelessUser) goToDate() {
	u.settleIn("team")
	root := comms.Answer{User: "bob", Seq: u.post("bob", u.where, "lunch?")}
	reply := client.Pending{Room: "team", Content: root.Content("at one"), Answers: root.Seq, InThread: true}
	_, err := u.sessions["bob"].SendRecord(u.t.Context(), reply)
	u.must(err)
	u.awaitMessage("lunch?")
	u.hurry()
	u.enter("/goto %s", time.Now().AddDate(0, 0, 2).Format(time.DateOnly))
	u.asksFor(u.where)
	if u.oneIn(2) {
		time.Sleep(300 * time.Millisecond)
	}
	u.typeOn()
}

// getBanned is banned from a private room in the middle of a line.
func (u *carelessUser) getBanned() {
	u.awaitInvitation("club")
	u.enter("/join club")
	u.asksFor("[club]")
	u.say()
	u.catchUp()
	u.hurry()
	u.visited[0] = nowhere // Esc has no room to return to.
	u.asksFor(failed)
	draft := u.newText().text
	u.types(draft[:4])
	u.ban("[club]")
	time.Sleep(time.Duration(u.random.IntN(200)) * time.Millisecond)
	u.types(draft[4:])
	u.presses(keyEnter)
	u.typeOn()
}

// Lines with two readings

// nameVaguely gives /dm a name that fits two colleagues, and types on.
func (u *carelessUser) nameVaguely() {
	u.setOut()
	names := anyOf(u, [2]string{"priya", "pn7"}, [2]string{"Priya", "ps42"}, [2]string{"Bob Stone", "bobby"})
	u.asksFor(failed) // until she has answered
	first := u.newText()
	u.enter("/dm %s %s", names[0], first.text)
	texts := append(u.typeOn(), first)
	if !u.awaitQuestion(first.text) {
		return
	}
	if u.oneIn(3) {
		u.cancel()
		return
	}
	u.asksFor(conversationWith(names[1]))
	u.redirect(texts)
	u.choose(names[1])
}

// redirect records that texts belong to the place that she last asked for.
func (u *carelessUser) redirect(texts []*writtenText) {
	for _, w := range texts {
		w.where, w.mayStay, w.needsServer = u.where, false, true
	}
}

// indentCommand types a space before /dm, and types on.
func (u *carelessUser) indentCommand() {
	u.setOut()
	u.asksFor(failed) // until she has answered
	first := u.newText()
	u.enter(" /dm bob %s", first.text)
	texts := append(u.typeOn(), first)
	if u.awaitQuestion(first.text) {
		u.asksFor("@bob")
		u.redirect(texts)
		u.choose("Run")
	}
}

// askForTopic uses /topic as in IRC, and cancels the question. The ledger rejects any topic that she did not write.
func (u *carelessUser) askForTopic() {
	u.settleIn("general")
	u.hurry()
	u.enter("/topic #tea")
	u.say().mayStay = true
	if u.awaitQuestion("/topic #tea") {
		u.cancel()
	}
}

// Changing messages

// settleIn opens a public room, and posts a message there, which she waits for and returns.
func (u *carelessUser) settleIn(room string) *writtenText {
	if u.where != place("#"+room) {
		u.joinByCommand(room)
		u.awaitSight("the room's messages", func(s sight) bool { return s.Destination == u.where && s.Messages != "" })
	}
	w := u.say()
	u.catchUp()
	u.awaitMessage(w.text)
	return w
}

func (u *carelessUser) awaitMessage(text string) {
	u.t.Helper()
	u.awaitSight("the message "+text, func(s sight) bool { return strings.Contains(s.Messages, text) })
}

// editByNumber gives the number of her last message but one, without "#".
func (u *carelessUser) editByNumber() {
	meant := u.settleIn("tea")
	u.settleIn("tea")
	u.hurry()
	edit := u.add(nowhere)
	u.enter("/edit %d %s", meant.seq, edit.text)
	u.say().mayStay = true
	if !u.awaitQuestion(edit.text) {
		return
	}
	if u.oneIn(3) {
		edit.withdraw()
		u.cancel()
		return
	}
	edit.edit(meant)
	edit.mayStay, edit.needsServer = false, true
	u.choose(meant.text)
}

// changeLastMessage uses /edit without a number. Her last message may still be on its way, or in the room that she is
// leaving. A colleague posts before she presses Enter.
func (u *carelessUser) changeLastMessage() {
	target := u.settleIn("tea")
	u.hurry()
	isDoubtful := true // The client may reject the line, or ask.
	switch u.random.IntN(3) {
	case 0:
		target = u.say()
	case 1:
		u.createRooms("archive")
		u.joinByCommand("archive")
		target = nil
	default:
		isDoubtful = false
	}
	edit := u.add(nowhere)
	u.typeLine("/edit " + edit.text)
	u.post("bob", "#tea", "one more thing")
	u.presses(keyEnter)
	if named := u.quotedIn(u.look().DescribedAtEnter, edit); named != nil && target != nil {
		target = named
	}
	edit.edit(target)
	edit.mayStay, edit.needsServer = isDoubtful, true
	if !isDoubtful {
		return
	}
	u.pause()
	_, isTerminal := u.frontEnd.(*simulatedTerminal)
	s := u.awaitSight("the outcome of the edit", func(s sight) bool {
		u.check()
		if isTerminal { // There, the line stays in the input only while Enter waits for her last message.
			s.Input = ""
		}
		return s.Question != "" || edit.seq != 0 || strings.Contains(s.Unsent+s.Input, edit.text)
	})
	if s.Question != "" {
		edit.edit(u.quotedIn(s.Question, edit))
		u.choose("Replace")
	}
}

// deleteOffScreen uses /delete when her last message has scrolled away, and types on.
func (u *carelessUser) deleteOffScreen() {
	target := u.settleIn("general")
	u.post("alex", u.where, append(slices.Repeat([]string{"so\nmuch\nto\nsay"}, 12), "that is all")...)
	u.awaitSight("only newer messages", func(s sight) bool {
		return strings.Contains(s.Messages, "that is all") && !strings.Contains(s.Messages, target.text)
	})
	u.hurry()
	command := anyOf(u, "/delete", fmt.Sprint("/delete #", target.seq), fmt.Sprint("/delete ", target.seq))
	u.enter("%s", command)
	u.say().mayStay = true
	if !u.awaitQuestion(command) {
		return
	}
	if s := u.look(); !strings.Contains(s.Question+strings.Join(s.Options, ""), target.text) {
		u.fail("the question does not show %s", target.text)
	}
	if u.oneIn(2) {
		u.cancel()
		return
	}
	target.mayDelete = true
	u.choose("Delete")
	if !u.isHarsh { // A deletion requires a connection.
		u.await("the deletion", func() bool { return !slices.ContainsFunc(u.stored(), target.isStoredAs) })
	}
}

// addressColleague writes a display name, and reads who is notified. She may press Esc first, out of habit.
func (u *carelessUser) addressColleague() {
	u.settleIn("general")
	w := u.newText()
	address := anyOf(u, [3]string{"@Priya Sharma", "Priya Sharma", "@ps42"}, [3]string{"Priya:", "nobody", "Priya:"})
	u.typeLine(address[0] + " " + w.text)
	w.text = address[2] + " " + w.text
	u.awaitSight("that it notifies "+address[1], func(s sight) bool { return strings.Contains(s.Description, address[1]) })
	u.hurry()
	u.presses(keyEnter)

	w = u.newText()
	w.text = anyOf(u, "hello ", "and ", "xmas ", "no ") + w.text
	u.presses(keyEscape)
	u.enter("%s", w.text)
}
