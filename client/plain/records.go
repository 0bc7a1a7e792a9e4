package plain

import (
	"cmp"
	"fmt"
	"strings"

	"positivity-exchange/client"
	"positivity-exchange/client/state"
	"positivity-exchange/client/textio"
	"positivity-exchange/comms"
	"positivity-exchange/comms/roles"
)

// printRecord prints a message, or a description of any other record.
func (p *lineClient) printRecord(m client.Message) {
	line := state.Line{Record: m.Record}
	switch {
	case p.st.Personal.Silences(m.Record), p.st.IsInitialSetting(m.Room, line):
		return
	case m.Kind != comms.KindMessage:
		p.say("%s: %s", p.st.Label(m.Room), p.st.Describe(line))
		return
	}
	followed := p.follow(m.Room)
	followed.firstPrinted = min(cmp.Or(followed.firstPrinted, m.Seq), m.Seq)
	if !p.holdEdit(m) {
		p.printMessage(m)
	}
}

// author returns the name under which a record is printed.
func (p *lineClient) author(rec comms.Record) string {
	p.loadNames(rec.User)
	return p.st.MarkedAuthor(state.Line{Record: rec})
}

func (p *lineClient) printMessage(m client.Message) {
	text := m.Content
	if fact, _ := m.Fields.Fact(); roles.IsKey(fact.Key) || strings.HasPrefix(fact.Key, comms.FactUntil) {
		text = p.st.DescribeChange(state.Line{Record: m.Record})
	}
	if fact, _ := m.Fields.Fact(); m.Fields.ChangesMessages() && fact.Value != "" {
		text += ": " + fact.Value
	}
	if _, hasFile := m.Fields.File(); hasFile {
		text += fmt.Sprintf(" /save %d", m.Seq)
	}
	if _, isPoll := (state.Line{Record: m.Record}).Poll(); isPoll && !p.Script {
		text += fmt.Sprintf("\nvote or withdraw: /vote #%d NUMBER", m.Seq)
	}
	p.st = p.st.Printed(m.Room, m.Record)
	defer p.notePrinted(m.Room, m.Seq)
	printed := comms.Record{Content: text, Fields: m.Fields}
	for _, row := range strings.Split(textio.FormatRecord(p.prefix(m.Room)+" ", p.author(m.Record), printed), "\n") {
		p.print("%s", row)
	}
}

// printFetched prints the messages among fetched records, except those of ignored users.
func (p *lineClient) printFetched(room string, records []comms.Record) {
	for _, rec := range records {
		if rec.Kind == comms.KindMessage && !p.st.Personal.Hides(state.Line{Record: rec}) {
			p.printNumbered("", room, rec)
		}
	}
}

// printNumbered prints a fetched message on one line, with its room and number.
func (p *lineClient) printNumbered(before, room string, rec comms.Record) {
	before += fmt.Sprintf("%s %d ", p.prefix(room), rec.Seq)
	author := p.author(rec)
	p.st = p.st.Printed(room, rec)
	defer p.notePrinted(room, rec.Seq)
	rec.Content = strings.ReplaceAll(rec.Content, "\n", " / ")
	p.print("%s", textio.FormatRecord(before, author, rec))
}
