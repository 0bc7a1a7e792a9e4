package chatimport

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"positivity-exchange/client/parts"
	"positivity-exchange/cmd/internal/ops/chatimport/source"
	"positivity-exchange/comms"
	"positivity-exchange/comms/group"
	"positivity-exchange/comms/linktext"
	"positivity-exchange/comms/textformat"
	"positivity-exchange/resources/textfile"
	"positivity-exchange/shard/roomlog"
)

// maxReactions keeps a message and the records of its reactions within one append.
const maxReactions = 900

// missingFilePrefix begins the message that stands for a file that was not imported.
const missingFilePrefix = "[file not imported] "

// piece is one of the px messages that a source message becomes.
type piece struct {
	id     string
	text   string
	fields comms.Fields
}

// convertMessage adds the records of a message, unless it must be skipped.
func (c *converter) convertMessage(ctx context.Context, m *source.Message) error {
	counts, s := &c.room.counts, &c.room.stored
	id, author := recordID(c.prefix, m.ID), c.choices.users[m.Author]
	present, found, err := c.sorter.findStored(renameProofID(id, author.name))
	if err != nil {
		return err
	}
	if found {
		counts.Present++
		return c.rememberMessage(m, id, present)
	}
	text := cleanText(c.choices.withNames(m.Text))
	reason := ""
	switch {
	case author.deleted:
		reason = skipDeletedAuthor
	case s.closed:
		reason = skipClosed
	case m.Time.UnixMilli() <= s.expiredUntil:
		reason = skipExpired
	case m.Deleted && m.Time.UnixMilli() < s.newestMessage: // It has nothing to redate, and its replies may be stored.
		reason = skipDeleted
	case m.Text == source.HuddleText && m.Time.UnixMilli() < s.newestMessage:
		reason = skipEmpty
	case m.Deleted:
	case text == "" && len(m.Files) == 0 && m.Unknown > 0:
		reason = skipUnknown
	case text == "" && len(m.Files) == 0:
		reason = skipEmpty
	case len(text)+len(m.Title) > parts.MaxText-100: // The rest is for the original date.
		reason = skipTooLong
	}
	if reason != "" {
		counts.skip(reason, 1)
		return nil
	}
	seq, err := c.addMessage(ctx, m, id, text)
	if err != nil {
		return err
	}
	return c.rememberMessage(m, id, storedMessage{author: author.name, seq: seq})
}

// rememberMessage lets replies find a message. It also makes the message the root of its titled thread, unless the
// thread has one.
func (c *converter) rememberMessage(m *source.Message, id string, stored storedMessage) error {
	if err := c.sorter.rememberStored(id, stored); err != nil || m.Title == "" {
		return err
	}
	return c.sorter.rememberStored(recordID(c.prefix, m.Parent), stored)
}

// findParent returns the message that m replies to. The result is zero if the room does not have it.
func (c *converter) findParent(m *source.Message) (comms.Answer, error) {
	if m.Parent == "" {
		return comms.Answer{}, nil
	}
	parent, _, err := c.sorter.findStored(recordID(c.prefix, m.Parent))
	switch {
	case parent.seq != 0:
		c.room.counts.Replies++
		return comms.Answer{User: parent.author, Seq: parent.seq}, err
	case m.Title == "":
		c.room.counts.omit(omitThreadLinks, 1)
	}
	return comms.Answer{}, err
}

// addMessage adds the files of a message, then its text, reactions and pin. All get the same time. It returns the number of
// the record that stands for the message: its text, or else its last file.
func (c *converter) addMessage(ctx context.Context, m *source.Message, id, text string) (seq uint64, err error) {
	counts, author := &c.room.counts, c.choices.users[m.Author].name
	answer, err := c.findParent(m)
	if err != nil {
		return 0, err
	}
	if answer.Seq == 0 && m.Title != "" {
		text = strings.TrimSpace(cleanText(m.Title) + "\n" + text)
	}
	at := max(m.Time.UnixMilli(), c.room.stored.newestMessage) // Searches and retention rely on the order of times.
	if at != m.Time.UnixMilli() {
		counts.Redated++
		text = withDate(text, m.Time)
	}
	pieces := textPieces(id, text, answer)
	if m.Deleted {
		pieces = []piece{{id: id, text: comms.DeletedWords, fields: comms.Fields("").WithChange(comms.ChangeDeleted)}}
	}
	if err := c.convertLinks(pieces); err != nil {
		return 0, err
	}
	if m.Edited && text != "" {
		pieces[0].fields = pieces[0].fields.WithChange(comms.ChangeEdited)
	}
	lead := len(m.Files)
	if len(pieces) == 0 {
		lead--
	}
	for n, f := range m.Files {
		fileID := id
		if n != lead {
			fileID += ".f" + strconv.Itoa(n+1)
		}
		p, err := c.filePiece(ctx, f, author, fileID)
		if err != nil {
			return 0, err
		}
		pieces = slices.Insert(pieces, n, p.replyingTo(answer))
	}
	first := c.batch.head + 1
	seq = first + uint64(lead)
	if !m.Deleted {
		listFiles(pieces[:lead+1], first)
	}
	reactions := c.reactionsOf(m, seq)
	isDirect := comms.RoomPeople(c.room.name) != nil || group.HasName(c.room.name) // An import gives no channel that name.
	for n, p := range pieces {
		if m.InThread && answer.Seq != 0 && !isDirect {
			p.fields = p.fields.WithInThread()
		}
		r := p.record(author, at)
		if n == lead && c.batch.out != nil { // A dry run needs only the counts.
			for k, given := range reactions {
				r, _ = r.WithReaction(given.Reaction, given.user, true, first+uint64(len(pieces)+k))
			}
		}
		c.add(r)
	}
	for n, given := range reactions { // px user delete finds a user's reactions by these records.
		content := roomlog.SetContent("reacted "+given.Emoji+" to "+author+"'s message", given.Fact())
		c.add(roomlog.Record{Kind: roomlog.KindSet, Own: true, User: given.user, ID: id + ".r" + strconv.Itoa(n+1), Time: at, Content: content})
	}
	if m.Pinned {
		c.pin(seq, at)
	}
	counts.Imported++
	counts.Reactions += len(reactions)
	counts.omit(omitPreviews, m.Previews)
	counts.omit(omitUnknown, m.Unknown)
	counts.includeTime(at)
	c.room.stored.active = at
	return seq, nil
}

// listFiles makes each file, and the last piece, list the files before it, as a shard does. first is the first piece's number.
func listFiles(pieces []piece, first uint64) {
	var files []uint64
	for n, p := range pieces {
		_, isFile := p.fields.File()
		if isFile && len(files) == comms.MaxFiles {
			files = nil
		}
		if isFile || n == len(pieces)-1 {
			pieces[n].fields = p.fields.WithFiles(files)
			files = append(files, first+uint64(n))
		}
	}
}

// slackLink matches the link to a Slack message. Its groups are the channel's ID and the two parts of the message's ts.
var slackLink = regexp.MustCompile(`https://(?:[\w-]+\.)*slack\.com/archives/(\w+)/p(\d+)(\d{6})(?:\?[\w=&.%-]*\w)?`)

// convertLinks replaces links to Slack messages with permalinks. It runs after the text is split, so that the numbers
// of messages do not depend on it. Before Check has numbered all rooms, it changes nothing.
func (c *converter) convertLinks(pieces []piece) (err error) {
	if !c.isNumbered {
		c.hasLinks = c.hasLinks || slices.ContainsFunc(pieces, func(p piece) bool { return slackLink.MatchString(p.text) })
		return nil
	}
	for n, p := range pieces {
		pieces[n].text = slackLink.ReplaceAllStringFunc(p.text, func(link string) string {
			room, seq, findErr := c.sorter.findLinkTarget(recordID(c.prefix, strings.Join(slackLink.FindStringSubmatch(link)[1:], ".")))
			err = cmp.Or(err, findErr)
			permalink := linktext.Permalink("", room, seq)
			revealsName := comms.IsPrivate(room) && room != c.room.name // The names of private rooms are secret.
			if seq == 0 || revealsName || len(permalink) > len(link) {
				c.room.counts.omit(omitSlackLinks, 1)
				return link
			}
			return permalink
		})
	}
	return err
}

func (c *converter) pin(seq uint64, at int64) {
	c.room.stored.newPins++
	if c.pinsToOmit > 0 && c.batch.out != nil {
		c.pinsToOmit--
		c.room.counts.omit(omitPins, 1)
		return
	}
	c.room.counts.Pins++
	c.set(comms.NoticeUser, at, fmt.Sprint("pinned #", seq), comms.Fact{Key: fmt.Sprint(comms.FactPinnedMessage, seq), Value: "yes"})
}

// textPieces splits a text into as many messages as it needs.
func textPieces(id, text string, answer comms.Answer) (pieces []piece) {
	if text == "" {
		return nil
	}
	first := piece{}.replyingTo(answer)
	texts := parts.CutAfter(first.text, text)
	for n, text := range texts {
		p := piece{id: id, text: text}
		if len(texts) > 1 {
			p.id = comms.Part{Of: id, Number: n + 1, Count: len(texts)}.ID()
		}
		pieces = append(pieces, p)
	}
	pieces[0].fields = first.fields
	return pieces
}

// replyingTo returns the piece as a reply, unless answer is zero.
func (p piece) replyingTo(answer comms.Answer) piece {
	if answer.Seq != 0 {
		p.text = answer.Content(p.text)
		p.fields = comms.Fields(strings.TrimSuffix(string(answer.Fields()+","+p.fields), ","))
	}
	return p
}

func (p piece) record(author string, at int64) roomlog.Record {
	r := roomlog.Record{Kind: roomlog.KindMessage, Own: true, User: author, ID: p.id, Time: at, Content: p.text}
	if p.fields != "" {
		r.Kind, r.Content = roomlog.KindAnswer, comms.JoinContent(p.text, p.fields)
	}
	if p.fields.Change() != "" {
		r.Kind = roomlog.KindChanged
	}
	return r
}

// reaction is one user's reaction with one emoji.
type reaction struct {
	comms.Reaction
	user string
}

// reactionsOf returns the reactions that px can store for the message with the number seq, and counts the others.
func (c *converter) reactionsOf(m *source.Message, seq uint64) (all []reaction) {
	counts := &c.room.counts
	var emojis []string
	for _, given := range m.Reactions {
		emoji := c.parseEmoji(given.Emoji)
		if emoji == "" {
			counts.omit(omitCustomEmoji, max(given.Count, len(given.Users)))
			continue
		}
		counts.omit(omitUnnamed, given.Count-len(given.Users))
		for _, id := range given.Users {
			u, isKnown := c.choices.users[id], slices.Contains(emojis, emoji)
			if u == nil || u.deleted {
				counts.omit(omitUnnamed, 1)
				continue
			}
			one := reaction{comms.Reaction{Seq: seq, Emoji: emoji}, u.name}
			if len(all) == maxReactions || !isKnown && len(emojis) == comms.MaxEmoji || slices.Contains(all, one) {
				counts.omit(omitSurplus, 1)
				continue
			}
			all = append(all, one)
			if !isKnown {
				emojis = append(emojis, emoji)
			}
		}
	}
	return all
}

// parseEmoji returns an emoji as px stores it, or "" for a custom one.
func (c *converter) parseEmoji(text string) string {
	if _, known := c.emoji[text]; !known {
		emoji, ok := comms.ParseEmoji(text)
		if !ok {
			emoji = ""
		}
		c.emoji[text] = emoji
	}
	return c.emoji[text]
}

// withDate puts a message's original time before its text. Blocks of code and quotations must begin a line.
func withDate(text string, at time.Time) string {
	separator := " "
	if strings.HasPrefix(text, "```") || strings.HasPrefix(text, ">") {
		separator = "\n"
	}
	return strings.TrimSpace(at.UTC().Format("[2006-01-02 15:04 UTC]") + separator + text)
}

// colourCode matches the escape sequences in a program's output that a user has pasted.
var colourCode = regexp.MustCompile("\x1b\\[[0-9;]*[A-Za-z]")

// cleanText removes the characters that comms.CheckContent rejects. It returns "" if nothing visible is left.
func cleanText(text string) string {
	if strings.Contains(text, "\x1b") {
		text = colourCode.ReplaceAllString(text, "")
	}
	text = strings.Map(func(r rune) rune {
		if unicode.IsControl(r) && r != '\n' && r != '\t' {
			return -1
		}
		return r
	}, textformat.NormalizeBreaks(text))
	if comms.IsBlank(text) {
		return ""
	}
	return strings.Trim(text, "\n")
}

// cleanTopic returns text as one line that fits a topic.
func cleanTopic(text string) string {
	return textfile.Shorten(strings.Join(strings.Fields(cleanText(text)), " "), comms.MaxDescription, "…")
}
