package systemtest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gdamore/tcell/v2"

	"positivity-exchange/client/chat"
	"positivity-exchange/comms"
)

// This file has the cases of pending actions that the enumerated sequences lack: quitting, leaving, and line mode.

// In #hall, the message "old" has the number 3. No user must receive the text "secret".
func TestPendingActionsInTerminal(t *testing.T) {
	for name, c := range map[string]struct {
		pace        actionPace
		where       place
		steps, want string
	}{
		"quitting finishes a deletion":     {longLink, inHall, "x|/delete|<quit>", "old a b c"},
		"quitting hands over":              {inSlowMode, inHall, "x|y|secret|/delete|<quit>", "old a b c x y"},
		"handing over twice":               {inSlowMode, inHall, "x|<quit>|<start>|/join hall|y|<quit>", "old a b c x y"},
		"leaving finishes a deletion":      {longLink, inBoard, "x|/delete|/close", "old a b c"},
		"leaving hands over":               {inSlowMode, inHall, "x|y|/leave", "old a b c x y"},
		"returning before leaving":         {longLink, inHall, "x|/delete|/leave|/join hall|y", "old a b c y"},
		"archiving comes last":             {longLink, inBoard, "x|/edit y|/archive", "old a b c y"},
		"unarchiving comes first":          {longLink, inBoard, "/archive|/unarchive|x", "old a b c x"},
		"a message follows unarchiving":    {longLink, inBoard, "/archive|<see archived>|/unarchive|x", "old a b c x"},
		"three wait in slow mode":          {inSlowMode, inHall, "x|y|z|secret|<see 3 waiting: slow mode>", "old a b c x y z"},
		"the end of slow mode":             {inSlowMode, inHall, "x|y|<slow off>|<see y ✓>", "old a b c x y"},
		"an edit keeps its place":          {inSlowMode, inHall, "secret|y|<up>|<up>|/edit x", "old a b c x y"},
		"deletion behind a reply":          {inSlowMode, inHall, "x|<up>|/reply y|/delete #3|<deleted>|<quit>", "a b c x"},
		"reply to a discarded message":     {inSlowMode, inHall, "secret|<up>|/reply y|<up>|/delete|<see /reply y>", "old a b c"},
		"deleting a reply":                 {inSlowMode, inHall, "x|<up>|/reply secret|/delete", "old a b c x"},
		"deleting a reply and its message": {inSlowMode, inHall, "secret|<up>|/reply secret|/delete|/delete|<confirm>|x", "old a b c x"},
		"editing a reply":                  {inSlowMode, inHall, "x|<up>|/reply secret|/edit y", "old a b c x ada #10: y"},
		"editing what a reply waits for":   {inSlowMode, inHall, "secret|<up>|/reply y|<up>|/edit x", "old a b c x ada #10: y"},
		"deleting a reply after a visit":   {inSlowMode, inHall, "x|<up>|/reply secret|/join board|/join hall|/delete", "old a b c x"},
		"the Delete key behind a reply": {inSlowMode, inHall,
			"x|<up>|/reply secret|<up>|<up>|<up>|<up>|<up>|<delete>|<deleted>|/delete", "a b c x"},
		"deletion behind a reply and text": {inSlowMode, inHall,
			"x|<up>|/reply secret|/delete #4|secret|/delete #3|<deleted>|/delete|/delete", "b c x"},
		"notes on messages": {fastLink, inHall,
			"<unplug>|/edit x|<confirm>|/delete #3|<see c (changing to: x)>|<see old (deleting…)>|<repair>", "a b x"},
		"leaving offline":            {fastLink, inHall, "<unplug>|<see cannot reach>|x|/leave|<repair>", "old a b c x"},
		"leaving a rejected message": {longLink, inHall, "<mute>|secret|/leave|<see a message to #hall was not sent>", "old a b c"},
		"an edit after a rejection": {longLink, inHall, "<mute>|secret|<see 1 failed>|<unmute>|<see 1 failed>|x|<see ada x>|/edit y",
			"old a b c y"},
		"a poll with a waiting vote": {fastLink, inHall,
			"<unplug>|<see cannot reach>|/poll secret | a | b|/vote 1|/delete|<confirm>|<see not sent to #hall: /vote 1>|<repair>", "old a b c"},
		"a second client leaves the outbox alone": {inSlowMode, inHall, "secret|<second>|/delete|<quit>", "old a b c"},
		"a retry begins with the ban": {fastLink, inBoard,
			"<unplug>|/ban eve|secret|<quit>|<start>|/retry|<see ▸ /ban @eve>", "old a b c"},
		"a saved edit stays behind a ban": {longLink, inBoard,
			"x|<unplug>|/ban eve|/edit secret|<quit>|<start>|<see not sent to #board: /edit secret>", "old a b c x"},
		"a saved command keeps its room": {fastLink, inBoard,
			"<unplug>|/ban eve|secret|<quit>|<start>|/join hall|/retry|<see that command is for #board>", "old a b c"},
	} {
		t.Run(name, func(t *testing.T) {
			inClientBubble(t, func(t *testing.T) {
				d := newActionDesk(t, c.pace)
				d.goTo(c.where)
				for step := range strings.SplitSeq(strings.ReplaceAll(c.steps, " | ", "¦"), "|") { // A poll has spaced bars.
					d.perform(strings.ReplaceAll(step, "¦", " | "))
				}
				d.expectTexts(c.where, c.want)
			})
		})
	}
}

// SSH sessions save their outbox in the cluster, where the next one finds it.
func TestPendingActionsOverSSH(t *testing.T) {
	for name, steps := range map[string]string{
		"one session takes a saved message back": "secret|<wait>|/delete|<see discarded>",
		"a later session finds no copy":          "secret|<wait>|/delete|<login>",
		"a second session has a copy":            "x|<second>|<wait>|/delete|<see x (deleting…)>",
		"a second session has just begun":        "x|<second>|/delete|<see others may see the>",
	} {
		t.Run(name, func(t *testing.T) {
			inClientBubble(t, func(t *testing.T) {
				d := onGateway.newActionDesk(t, fastLink)
				d.startSlowMode(2 * slowModePause)
				d.goTo(inHall)
				for step := range strings.SplitSeq(steps, "|") {
					d.perform(step)
				}
				d.expectTexts(inHall, "old a b c")
			})
		})
	}
}

func TestScheduleWithAnUnknownOutcomeRunsOnce(t *testing.T) {
	inClientBubble(t, func(t *testing.T) {
		d := newActionDesk(t, fastLink)
		d.goTo(inHall)
		d.perform("/schedule 2h: x") // It creates the user's notes.
		time.Sleep(time.Second)
		d.link.setDelay(time.Second)
		d.perform("/schedule 2h: y")
		for deadline, stored := time.Now().Add(time.Minute), 0; stored < 2 && time.Now().Before(deadline); {
			time.Sleep(100 * time.Millisecond)
			personal, err := chat.LoadPersonal(t.Context(), d.sessions[randomUserName])
			d.must(err)
			stored = len(personal.Scheduled())
		}
		d.link.unplug() // The response is still on its way.
		time.Sleep(30 * time.Second)
		d.perform("<see /schedule 2h: y · waits for the connection>")
		if strings.Contains(d.text(), "not sent") {
			t.Errorf("the command is called not sent:\n%s", d.text())
		}
		d.link.repair()
		time.Sleep(20 * time.Second)
		personal, err := chat.LoadPersonal(t.Context(), d.sessions[randomUserName])
		d.must(err)
		if got := personal.Scheduled(); len(got) != 2 || strings.Contains(d.text(), "/schedule 2h: y") {
			t.Errorf("got the scheduled messages %+v, want two, with the screen:\n%s", got, d.text())
		}
	})
}

func (d *actionDesk) perform(step string) {
	switch name, argument, _ := strings.Cut(strings.TrimSuffix(step, ">"), " "); name {
	case "<quit":
		d.inject(tcell.KeyCtrlQ, 0, tcell.ModNone)
		<-d.ended
	case "<clear":
		d.inject(tcell.KeyCtrlU, 0, tcell.ModNone)
	case "<confirm":
		if !d.confirm() {
			d.t.Errorf("the screen has no question:\n%s", d.text())
		}
	case "<start":
		d.start()
	case "<up":
		d.inject(tcell.KeyUp, 0, tcell.ModShift)
	case "<delete":
		d.inject(tcell.KeyDelete, 0, tcell.ModNone)
		d.inject(tcell.KeyEnter, 0, tcell.ModNone)
	case "<unplug":
		d.link.unplug()
	case "<repair":
		d.link.repair()
	case "<slow":
		d.set(inHall, comms.FactSlow, "")
	case "<mute":
		d.set(inHall, comms.FactRole+randomUserName, comms.RoleMuted)
	case "<unmute":
		d.set(inHall, comms.FactRole+randomUserName, "")
	case "<second":
		time.Sleep(untilSaved)
		d.startSecond()
	case "<wait":
		time.Sleep(untilSaved)
	case "<login":
		time.Sleep(100 * time.Millisecond)
		d.startSecond()
	case "<deleted":
		d.expectDeletion()
	case "<see":
		time.Sleep(time.Second + 3*d.delay)
		if !strings.Contains(d.text(), argument) {
			d.t.Errorf("the screen lacks %q:\n%s", argument, d.text())
		}
	default:
		d.write(step)
		d.inject(tcell.KeyEnter, 0, tcell.ModNone)
	}
}

// expectDeletion checks that "old" disappears from #hall within a simulated second.
func (w *watchedRooms) expectDeletion() {
	time.Sleep(time.Second)
	if w.appliedAt(pendingAction{verb: verbDeleteOld, where: inHall, target: "old"}).IsZero() {
		w.t.Error("the deletion still waits")
	}
}

// expectTexts checks the user's messages after the first, once the simulated clock has let all of them pass.
func (w *watchedRooms) expectTexts(where place, want string) {
	time.Sleep(4 * slowModePause)
	if got := strings.Join(w.current(where).order[1:], " "); got != want {
		w.t.Errorf("%s has %q, want %q", where, got, want)
	}
	if w.hasRead("bob", pendingAction{where: where, text: "secret"}) {
		w.t.Error("bob has received the secret")
	}
}

func TestPendingActionsInLineMode(t *testing.T) {
	inClientBubble(t, func(t *testing.T) {
		d := newActionDesk(t, inSlowMode)
		term := d.startLineMode("hall")
		for _, line := range []string{"secret", "/edit x", "secret", "/delete", "y", fmt.Sprint("/delete #", d.first[inHall]+1)} {
			term.entered <- line
		}
		d.expectDeletion()
		d.link.unplug()
		time.Sleep(100 * time.Millisecond)
		term.entered <- "/leave"
		time.Sleep(2 * chat.FinishTimeout)
		d.link.repair()
		time.Sleep(slowModePause)
		output := term.interrupt()
		d.expectTexts(inHall, "a b c x y")
		if !strings.Contains(output, "waits, because slow mode") {
			t.Errorf("the output does not name slow mode:\n%s", output)
		}
	})
}
