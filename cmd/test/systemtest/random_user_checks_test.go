package systemtest

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// userMessage is a message of the random user, as it was meant or as it is stored.
type userMessage struct {
	text, file string // one of them is empty
	replyTo    uint64
	inThread   bool   // the room does not display it
	uploads    bool   // it is a file or a caption, so later messages may overtake it
	attached   int    // number of earlier files that belong to it
	seq        uint64 // 0 until the message has been found in storage
}

func (m *userMessage) String() string {
	description := fmt.Sprintf("%q", m.text)
	if m.file != "" {
		description = fmt.Sprintf("the file %q", m.file)
	}
	if m.replyTo != 0 {
		description += fmt.Sprint(" as a reply to ", m.replyTo)
	}
	if m.attached > 0 {
		description += fmt.Sprint(" with ", m.attached, " files")
	}
	if m.inThread {
		description += " in its thread"
	}
	return description
}

// composerView is what the screen shows about the message that the user is writing.
type composerView struct {
	Header, Placeholder, Input, Context, Files, Readers string
}

const composerViewScript = `({
	header: $('#header h1 span:not(.avatar)').textContent.replace(/ external$/, ''),
	readers: $('#readers').textContent,
	placeholder: $('#input').placeholder.replace(/^Message #?/, ''),
	input: $('#input').value,
	context: $('#context').checkVisibility() ? $('#context').textContent.trim().split(' ')[0] : '',
	files: $$('#attachments input').filter(e => e.checkVisibility() && !e.disabled).map(e => e.value).join(),
})`

// checkScreen waits until the page shows the room that the user chose, with the unfinished work of that room.
func (u *randomUser) checkScreen() {
	u.t.Helper()
	if u.needsServer {
		u.link.switchTo(u.gateway)
		u.needsServer = false
	}
	r := u.room
	want := composerView{Header: r.shown(), Placeholder: r.shown(), Input: *r.input(), Files: strings.Join(r.files, ",")}
	if r.editing != nil {
		want.Context = "Editing"
	} else if r.replyTo != 0 {
		want.Context = "Replying"
	}
	if r.title == outsidersRoom {
		want.Readers = "External users read this room: " + outsiderName
	}
	var got composerView
	shown := u.waitFor(func() bool {
		value, err := u.page.tryEval(composerViewScript)
		return err == nil && json.Unmarshal([]byte(value), &got) == nil && got == want
	})
	if !shown {
		u.t.Fatalf("wrong screen:\n got %+q\nwant %+q", got, want)
	}
}

// records returns the history of a room, which is empty if the room does not exist.
func (u *randomUser) records(r *userRoom) (all []comms.Record) {
	reader := u.colleagues[r.colleague]
	if reader == nil {
		reader = u.connectOfflineColleague()
		defer reader.Close()
	}
	for from := uint64(1); ; from = all[len(all)-1].Seq + 1 {
		page, err := reader.History(testContext(u.t), comms.History{Room: r.name, From: from, Limit: comms.MaxPage})
		if errors.Is(err, client.ErrNoRoom) {
			return nil
		}
		u.must(err)
		all = append(all, page.Records...)
		if !page.More {
			return all
		}
	}
}

// compareRoom compares the stored messages of a room with those that the user sent to it.
func (u *randomUser) compareRoom(r *userRoom) (differences []string) {
	differ := func(format string, args ...any) {
		differences = append(differences, r.name+": "+fmt.Sprintf(format, args...))
	}
	missing := slices.Clone(r.sent)
	for _, record := range u.records(r) {
		for _, reaction := range record.Fields.Reactions() {
			if slices.Contains(reaction.Users, randomUserName) && !slices.Contains(r.reactedTo, record.Seq) {
				differ("message %d has the reaction %s, which the user did not choose", record.Seq, reaction.Emoji)
			}
		}
		if _, isFact := record.Fields.Fact(); isFact || record.User != randomUserName || record.Kind != comms.KindMessage {
			continue
		}
		to, text, _ := record.Answer()
		got := &userMessage{text: text, replyTo: to.Seq, inThread: record.Fields.InThread(), attached: len(record.Fields.Files())}
		if file, ok := record.Fields.File(); ok {
			got.text, got.file = "", file.Name
			if file.SHA256 != fmt.Sprintf("%x", sha256.Sum256(fileContent(file.Name))) {
				differ("%v has the wrong content", got)
			}
		}
		i := slices.IndexFunc(missing, func(m *userMessage) bool { return m.String() == got.String() })
		if i < 0 {
			differ("stored, but not sent here or sent only once: %v", got)
			continue
		}
		missing[i].seq = record.Seq
		missing = slices.Delete(missing, i, i+1)
	}
	for _, m := range missing {
		differ("sent, but not stored here: %v", m)
	}
	return differences
}

// awaitStored waits until storage has exactly what the user sent.
func (u *randomUser) awaitStored() {
	u.t.Helper()
	for _, r := range u.rooms {
		if len(r.sent) > 0 {
			u.until("the right messages in "+r.name, func() bool { return u.compareRoom(r) == nil })
		}
	}
}

// awaitUploads waits until the files that the user has sent are stored.
func (u *randomUser) awaitUploads() {
	for _, r := range u.rooms {
		if slices.ContainsFunc(r.sent, func(m *userMessage) bool { return m.uploads && m.seq == 0 }) {
			u.awaitConnection()
			u.awaitStored()
		}
	}
}

func (u *randomUser) publicRooms() (names []string) {
	list, err := u.colleagues["bob"].Rooms(testContext(u.t), comms.ListRooms{})
	u.must(err)
	for _, room := range list.Rooms {
		names = append(names, room.Name)
	}
	return names
}

// checkStorage gives the verdict on messages, rooms and the console. After a failure it prints the user's last actions.
func (u *randomUser) checkStorage() {
	sent := 0
	for _, r := range u.rooms {
		for _, difference := range u.compareRoom(r) {
			u.t.Error(difference)
		}
		texts := slices.DeleteFunc(slices.Clone(r.sent), func(m *userMessage) bool { return m.uploads || m.seq == 0 })
		if !slices.IsSortedFunc(texts, func(a, b *userMessage) int { return int(a.seq) - int(b.seq) }) {
			u.t.Errorf("%s: the messages are not stored in the order %v", r.name, texts)
		}
		sent += len(r.sent)
	}
	for _, name := range u.publicRooms() {
		if !slices.Contains(u.public, name) {
			u.t.Errorf("the public room %s was created unasked", name)
		}
	}
	for _, entry := range u.page.consoleEntries() {
		// The browser itself reports the connections that the link has cut.
		if !strings.Contains(entry, "net::ERR_") && !strings.Contains(entry, "WebSocket connection to") {
			u.t.Errorf("in the console: %s", entry)
		}
	}
	u.t.Logf("%d messages sent", sent)
	if u.t.Failed() {
		u.t.Logf("last actions:\n%s", strings.Join(u.history[max(0, len(u.history)-40):], "\n"))
		u.t.Logf("the page shows:\n%s", u.page.eval("document.body.innerText"))
	}
	for _, link := range strings.Fields(u.page.eval("$$('#rooms a').map(a => a.href).join(' ')")) {
		u.roomAt(link)
	}
}
