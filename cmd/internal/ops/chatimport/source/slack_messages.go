package source

import (
	"cmp"
	"encoding/json"
	"path"
	"regexp"
	"strings"

	"positivity-exchange/router/payload"
)

type slackMessage struct {
	Subtype     string
	TS          scalar
	ThreadTS    scalar `json:"thread_ts"`
	User        string
	BotID       string `json:"bot_id"`
	Username    string
	BotProfile  struct{ Name string } `json:"bot_profile"`
	UserProfile struct {
		Name     string
		RealName string `json:"real_name"`
	} `json:"user_profile"`
	Comment     struct{ User string }
	Text        string
	Edited      *struct{}
	PinnedTo    []string `json:"pinned_to"`
	Blocks      []json.RawMessage
	Attachments []json.RawMessage
	File        *slackFile // older exports have one file per message
	Files       []slackFile
	Reactions   []struct {
		Name  string
		Users []string
		Count int
	}
}

type slackFile struct {
	ID, Name, Title string
	Mode            string
	Size            int64
	IsExternal      bool   `json:"is_external"`
	URL             string `json:"url_private"`
	ExternalURL     string `json:"external_url"`
	DownloadURL     string `json:"url_private_download"`
}

// slackSkipReason returns why entries of a subtype are not imported, or "". Unknown subtypes count as messages.
func slackSkipReason(subtype string) string {
	switch subtype {
	case "message_changed", "message_deleted", "message_replied":
		return skipEditLog
	case "bot_add", "bot_remove", "bot_enable", "bot_disable", "pinned_item", "unpinned_item", "reminder_add",
		"joiner_notification", "app_conversation_join", "app_conversation_leave", "tabbed_canvas_updated":
		return skipNotice
	}
	if strings.HasPrefix(subtype, "channel_") || strings.HasPrefix(subtype, "group_") {
		return skipNotice
	}
	return ""
}

// addedIntegration matches the only place in which older exports name a bot.
var addedIntegration = regexp.MustCompile(`/services/(B\w+)\|([^>]+)>`)

func (r *slackReader) addMessage(at position, channel *Channel, entry *slackMessage) error {
	if entry.Subtype == "bot_add" {
		if m := addedIntegration.FindStringSubmatch(entry.Text); m != nil {
			r.botNames[m[1]] = m[2]
		}
	}
	if reason := slackSkipReason(entry.Subtype); reason != "" {
		return r.skip(reason)
	}
	m := &Message{Channel: channel.ID, ID: slackID(channel, entry.TS), Time: slackTime(entry.TS)}
	if entry.ThreadTS != "" && slackID(channel, entry.ThreadTS) != m.ID {
		m.Parent = slackID(channel, entry.ThreadTS)
		m.InThread = entry.Subtype != "thread_broadcast" && entry.Subtype != "reply_broadcast"
	}
	m.Edited, m.Pinned = entry.Edited != nil, r.pinned[m.ID]
	for _, id := range entry.PinnedTo {
		m.Pinned = m.Pinned || id == channel.ID
	}
	if entry.Subtype == "tombstone" {
		m.Author = r.slackUser(cmp.Or(entry.User, slackbotID)).ID
		m.Details = Details{Deleted: true}
		return r.add(at, m)
	}
	if entry.File != nil && entry.Subtype == "file_share" && len(entry.Files) == 0 { // Comments and mentions repeat the file.
		entry.Files = []slackFile{*entry.File}
	}
	if err := entry.convertText(m); err != nil {
		return r.malformed(at, err.Error())
	}
	r.setAuthor(m, entry)
	for _, reaction := range entry.Reactions {
		m.Reactions = append(m.Reactions, Reaction{Emoji: emojiNamed(reaction.Name), Users: reaction.Users, Count: reaction.Count})
	}
	for _, f := range entry.Files {
		if link := cmp.Or(f.ExternalURL, f.URL); f.IsExternal && link != "" {
			line := strings.TrimSpace(cmp.Or(f.Title, f.Name) + " " + link)
			m.Text = joinLines(m.Text, withoutFileTokens(normalizer.Replace(line)))
			continue
		}
		m.Files = append(m.Files, r.file(path.Dir(at.file), f))
	}
	return r.add(at, m)
}

// slackID returns the ID of the message with a ts, which is unique only within its channel. It restores the zeros
// that a program drops if it treats ts as a number.
func slackID(channel *Channel, ts scalar) string {
	whole, fraction, _ := strings.Cut(string(ts), ".")
	return channel.ID + "." + whole + "." + fraction + "000000"[min(len(fraction), 6):]
}

// setAuthor finds the author, and adds it to the users if necessary.
func (r *slackReader) setAuthor(m *Message, entry *slackMessage) {
	if m.Author = cmp.Or(entry.User, entry.Comment.User); m.Author != "" {
		user := r.slackUser(m.Author)
		user.Name = cmp.Or(user.Name, entry.UserProfile.Name, entry.BotProfile.Name, entry.Username)
		user.RealName = cmp.Or(user.RealName, entry.UserProfile.RealName)
		return
	}
	if m.Author = cmp.Or(entry.BotID, entry.Username); m.Author == "" {
		return
	}
	bot := r.user(m.Author, inactiveBot)
	bot.Name = cmp.Or(bot.Name, entry.BotProfile.Name, r.botNames[m.Author], entry.Username)
	if entry.Username != "" && !strings.EqualFold(entry.Username, bot.Name) { // A bridge posts for many users.
		m.Text = joinLines(payload.Bold(entry.Username), m.Text)
	}
}

func (r *slackReader) slackUser(id string) *User {
	if r.Users[id] == nil && id == slackbotID {
		r.user(id, inactiveBot).Name = "slackbot"
	}
	return r.user(id, inactiveUnlisted)
}

// slackNamelessFiles describes, by mode, the files of which an export has only the ID.
var slackNamelessFiles = map[string]string{"hidden_by_limit": "(hidden by Slack's plan limit)", "tombstone": "(deleted in Slack)"}

// file finds a file where the programs that add files to a Slack export put it.
func (r *slackReader) file(folder string, f slackFile) File {
	file := File{ID: f.ID, Name: cmp.Or(f.Name, f.Title, slackNamelessFiles[f.Mode], f.ID), Size: f.Size}
	if f.IsExternal || f.ID == "" {
		return file
	}
	file.URL = cmp.Or(f.DownloadURL, f.URL)
	file.Path = cmp.Or(
		r.archive.firstWithPrefix(path.Join(r.top, "__uploads", f.ID)+"/"),
		r.archive.firstWithPrefix(path.Join(folder, "attachments", f.ID+"-")),
		r.archive.firstWithPrefix(path.Join(r.top, "attachments", f.ID+"-")),
	)
	return file
}

// HuddleText is the text of the first message of a huddle, which has none in the export.
const HuddleText = "A huddle started."

// slackAttachment has the fields that identify a forwarded message or a link preview.
type slackAttachment struct {
	IsShare     bool   `json:"is_share"`
	IsAppUnfurl bool   `json:"is_app_unfurl"`
	FromURL     string `json:"from_url"`
	OriginalURL string `json:"original_url"`
	AuthorName  string `json:"author_name"`
	Text        string
	Files       []slackFile
	Blocks      []json.RawMessage
	Attachments []json.RawMessage
	Originals   []struct {
		Message struct{ Blocks []json.RawMessage }
	} `json:"message_blocks"`
}

// convertText sets the text of m, including blocks and attachments, and counts what it omits. It adds the files of
// forwarded messages to those of the entry.
func (entry *slackMessage) convertText(m *Message) (err error) {
	m.Text = convertSlack(entry.Text)
	objects := blocksBesides(m.Text, entry.Blocks, m)
	shared := ""
	for _, raw := range entry.Attachments {
		var a slackAttachment
		err := json.Unmarshal(raw, &a)
		isPreview := a.FromURL != "" || a.OriginalURL != "" || a.IsAppUnfurl
		switch {
		case err == nil && a.IsShare:
			text, err := a.forwardedText(m)
			if err != nil {
				return err
			}
			shared = joinLines(shared, payload.Quote(joinLines(payload.Bold(a.AuthorName), text)))
			entry.Files = append(entry.Files, a.Files...)
		case m.Text != "" && isPreview:
			m.Previews++
		default:
			objects = append(objects, raw)
		}
	}
	if entry.Subtype == "me_message" && m.Text != "" && !strings.ContainsAny(m.Text, "_\n") {
		m.Text = "_" + m.Text + "_"
	}
	m.Text, err = withFlattened(m.Text, objects, convertSlack)
	m.Text = withoutFileTokens(joinLines(m.Text, shared))
	if entry.Subtype == "huddle_thread" && m.Text == "" {
		m.Text, m.Edited = HuddleText, false
	}
	return err
}

// forwardedText returns the text of a message that m forwards.
func (a *slackAttachment) forwardedText(m *Message) (string, error) {
	text := convertSlack(a.Text)
	for _, original := range a.Originals {
		a.Blocks = append(a.Blocks, original.Message.Blocks...)
	}
	return withFlattened(text, blocksBesides(text, append(a.Blocks, a.Attachments...), m), convertSlack)
}

// blocksBesides returns the blocks that do not repeat the text, and counts in m those that have no readable text.
func blocksBesides(text string, blocks []json.RawMessage, m *Message) (objects [][]byte) {
	for _, raw := range blocks {
		var block struct{ Type string }
		err := json.Unmarshal(raw, &block)
		repeatsText := block.Type == "rich_text" && text != ""
		if err == nil && (repeatsText || block.Type == "divider") {
			continue
		}
		if flat, err := withFlattened("", [][]byte{raw}, convertSlack); err != nil || flat == "" {
			m.Unknown++
			continue
		}
		objects = append(objects, raw)
	}
	return objects
}

var fileToken = regexp.MustCompile(`[?&](?:t|token)=xox[a-z][\w.%-]+`)

// withoutFileTokens removes the token that an export adds to the URLs of files, and that gives access to all of them.
func withoutFileTokens(text string) string {
	if !strings.Contains(text, "=xox") {
		return text
	}
	return fileToken.ReplaceAllString(text, "")
}

// convertSlack converts Slack's markup.
func convertSlack(text string) string {
	return withoutFileTokens(payload.Slack(normalizer.Replace(text), slackMention))
}

func slackMention(sign, id, label string) string {
	switch {
	case sign == "@":
		return mention(sign, id, cmp.Or(strings.TrimPrefix(label, sign), id))
	case sign == "#":
		return mention(sign, id, cmp.Or(label, "private-channel"))
	case strings.Contains(id, "^"): // a user group or a date
		return cmp.Or(label, "@"+id)
	}
	return "@" + id
}
