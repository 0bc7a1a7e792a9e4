package source

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"positivity-exchange/router/payload"
)

// discordFilesSuffix follows the name of a channel's file in the name of the folder with its attachments.
const discordFilesSuffix = "_Files"

// discordReader reads the JSON files of DiscordChatExporter. Each has a channel, a thread, or a part of either.
type discordReader struct {
	*reader
	titles  map[string]string  // of public threads, by ID; a thread has the ID of the message that started it
	authors map[[2]string]bool // channel and user IDs
}

type discordChannel struct {
	ID, Type    scalar
	Name, Topic string
	Parent      scalar `json:"categoryId"` // for a thread, its channel
	ParentName  string `json:"category"`
}

func (c *discordChannel) isPublicThread() bool {
	return slices.Contains([]scalar{"GuildPublicThread", "GuildNewsThread", "10", "11"}, c.Type) && c.Parent != ""
}

func (c *discordChannel) isDirect() bool {
	return strings.HasPrefix(string(c.Type), "Direct") || c.Type == "1" || c.Type == "3"
}

type discordUser struct {
	ID             scalar
	Name, Nickname string
	IsBot          bool
}

// discordContent is what a message and a forwarded message have in common.
type discordContent struct {
	Content     string
	Embeds      []json.RawMessage
	Components  []json.RawMessage
	Poll        *json.RawMessage
	Stickers    []struct{ Name string }
	Attachments []struct {
		URL, FileName string
		FileSizeBytes int64
	}
}

type discordMessage struct {
	discordContent
	ID, Type                   scalar
	Timestamp, TimestampEdited string
	IsPinned                   bool
	Author                     discordUser
	Mentions                   []discordUser
	Reference                  struct{ MessageID scalar }
	ForwardedMessage           *discordContent
	Reactions                  []struct {
		Emoji struct {
			ID   scalar
			Name string
		}
		Count int
		Users []discordUser
	}
}

func readDiscord(base *reader) error {
	r := &discordReader{reader: base, titles: map[string]string{}, authors: map[[2]string]bool{}}
	var names []string
	channels := map[string]*discordChannel{}
	for _, name := range r.archive.documents() {
		if strings.HasSuffix(path.Dir(name), discordFilesSuffix) || discordAsset.MatchString(name) {
			continue
		}
		c, err := r.readHeader(name)
		if err != nil {
			return err
		}
		if c == nil {
			r.report(fmt.Sprintf("%q is not a channel, and was ignored", name))
			continue
		}
		names, channels[name] = append(names, name), c
		r.addChannel(c)
	}
	if len(names) == 0 {
		return r.wrongFormat("JSON file written by DiscordChatExporter")
	}
	for _, name := range names {
		if err := r.readMessages(name, channels[name]); err != nil {
			return err
		}
	}
	return nil
}

// discordAsset matches the names that DiscordChatExporter gives to attached JSON files.
var discordAsset = regexp.MustCompile(`-(?:[0-9A-F]{5}|[0-9a-f]{16})\.jsonl?$`)

// readHeader returns the channel of a file, or nil if the file is other JSON.
func (r *discordReader) readHeader(name string) (channel *discordChannel, err error) {
	err = r.archive.readDocument(name, func(s *stream) error {
		if err := s.expect('{'); err != nil {
			return err
		}
		for s.More() {
			key, err := s.key()
			switch {
			case err != nil:
				return err
			case key == "channel":
				return s.Decode(&channel)
			case key == "messages":
				err = eachElement(r.reader, s, func(*struct{}, string) error { return nil })
			default:
				err = s.Decode(&json.RawMessage{})
			}
			if err != nil {
				return err
			}
		}
		return s.expect('}')
	})
	if errors.Is(err, errWrongShape) {
		return nil, nil
	}
	if err == nil && channel != nil && channel.ID == "" {
		err = fmt.Errorf("%q: the channel has no ID", name)
	}
	return channel, err
}

// addChannel adds a channel, or the parent of a public thread. A forum has no file of its own.
func (r *discordReader) addChannel(c *discordChannel) {
	switch {
	case c.isDirect():
	case !c.isPublicThread():
		r.Channels[string(c.ID)] = &Channel{ID: string(c.ID), Name: c.Name, Topic: c.Topic, Access: Unknown}
	default:
		r.titles[string(c.ID)] = payload.Bold(c.Name)
		if parent := string(c.Parent); r.Channels[parent] == nil {
			r.Channels[parent] = &Channel{ID: parent, Name: c.ParentName, Access: Unknown}
		}
	}
}

func (r *discordReader) readMessages(name string, c *discordChannel) error {
	return r.archive.readDocument(name, func(s *stream) error {
		visit := func(m *discordMessage, flaw string) error {
			switch {
			case c.isDirect():
				return r.skip(skipDirect)
			case flaw != "" || m.ID == "":
				return r.malformed(s.at, cmp.Or(flaw, "the message has no ID"))
			}
			return r.addMessage(s.at, c, m)
		}
		err, found := s.expect('{'), false
		for err == nil && s.More() {
			var key string
			if key, err = s.key(); key == "messages" {
				err, found = eachElement(r.reader, s, visit), true
			} else if err == nil {
				err = s.Decode(&json.RawMessage{})
			}
		}
		if err == nil {
			err = s.expect('}')
		}
		if err == nil && !found {
			err = errors.New("the channel has no list of messages")
		}
		return cmp.Or(err, s.end())
	})
}

// discordNotices are the types of message that Discord generates. Types without a name in DiscordChatExporter appear as
// numbers, and may be real messages, such as the responses of bots to commands.
var discordNotices = []scalar{
	"RecipientAdd", "RecipientRemove", "Call", "ChannelNameChange", "ChannelIconChange", "ChannelPinnedMessage",
	"GuildMemberJoin", "ThreadCreated", "ThreadStarterMessage", "PollResult",
	"1", "2", "3", "4", "5", "6", "7", "8", "9", "10", "11", "12", "14", "15", "16", "17", "18", "21", "22", "46",
}

func (r *discordReader) addMessage(at position, c *discordChannel, entry *discordMessage) error {
	title, startsThread := r.titles[string(entry.ID)]
	// A thread's starter is normally an empty reference to a message in the channel.
	isFullStarter := (entry.Type == "ThreadStarterMessage" || entry.Type == "21") && (entry.Content != "" || len(entry.Attachments) > 0)
	if slices.Contains(discordNotices, entry.Type) && !isFullStarter {
		if !startsThread || c.isPublicThread() {
			return r.skip(skipNotice)
		}
		entry.discordContent = discordContent{} // The notice of a new thread becomes its root.
	}
	m := &Message{Channel: string(c.ID), ID: string(entry.ID), Author: r.addUser(entry.Author)}
	m.Time, _ = time.Parse(time.RFC3339, entry.Timestamp) // add rejects the zero time
	m.Edited, m.Pinned = entry.TimestampEdited != "", entry.IsPinned
	if entry.Type == "Reply" || entry.Type == "19" {
		m.Parent = string(entry.Reference.MessageID)
	}
	if c.isPublicThread() {
		m.Channel = string(c.Parent)
		if entry.ID != c.ID {
			m.Parent, m.Title = string(c.ID), r.titles[string(c.ID)]
			m.InThread = true
		}
	}
	convert := func(text string) string { return convertMarkdown(text, entry.markMentions) }
	text, err := r.convertContent(at.file, &entry.discordContent, m, convert)
	if err == nil && entry.ForwardedMessage != nil {
		var forwarded string
		forwarded, err = r.convertContent(at.file, entry.ForwardedMessage, m, convert)
		text = joinLines(text, payload.Quote(forwarded))
	}
	if err != nil {
		return r.malformed(at, err.Error())
	}
	m.Text = joinLines(title, text)
	if user := r.Users[m.Author]; entry.Author.IsBot && user != nil && user.Name != entry.Author.Name { // A bridge posts for many users.
		m.Text = joinLines(payload.Bold(entry.Author.Name), m.Text)
	}
	for _, given := range entry.Reactions {
		reaction := Reaction{Emoji: given.Emoji.Name, Count: given.Count}
		for _, user := range given.Users {
			reaction.Users = append(reaction.Users, r.addUser(user))
		}
		m.Reactions = append(m.Reactions, reaction)
	}
	if key := [2]string{m.Channel, m.Author}; !r.authors[key] {
		r.authors[key] = true
		r.Channels[m.Channel].Members = append(r.Channels[m.Channel].Members, m.Author)
	}
	return r.add(at, m)
}

// addUser adds a user if it is new, and returns its ID. The export has no list of users.
func (r *discordReader) addUser(u discordUser) string {
	id := string(u.ID)
	if id == "" || r.Users[id] != nil {
		return id
	}
	r.Users[id] = &User{ID: id, Name: u.Name, RealName: u.Nickname}
	if u.IsBot {
		r.Users[id].Inactive = inactiveBot
	} else if u.Name == "Deleted User" || strings.HasPrefix(u.Name, "deleted_user_") {
		r.Users[id].Inactive = inactiveDeactivated
	}
	return id
}

// convertContent returns the text of a message, and adds its files and link previews to m.
func (r *discordReader) convertContent(document string, c *discordContent, m *Message, convert func(string) string) (string, error) {
	for _, a := range c.Attachments {
		m.Files = append(m.Files, File{Name: a.FileName, Size: a.FileSizeBytes, Path: r.findAttachment(document, a.URL)})
	}
	m.Unknown += len(c.Components)
	if c.Poll != nil {
		m.Unknown++
	}
	text := convert(c.Content)
	for _, sticker := range c.Stickers {
		text = joinLines(text, "[sticker] "+sticker.Name)
	}
	var embeds [][]byte
	for _, raw := range c.Embeds {
		var embed discordEmbed
		if err := json.Unmarshal(raw, &embed); err != nil {
			return "", errors.New("the message has a malformed embed")
		}
		if embed.URL != "" && strings.Contains(c.Content, strings.TrimSuffix(embed.URL, "/")) {
			m.Previews++
			continue
		}
		m.Unknown += embed.countMedia()
		visible, err := json.Marshal(embed.discordEmbedText)
		if err != nil {
			return "", err
		}
		embeds = append(embeds, visible)
	}
	return withFlattened(text, embeds, convert)
}

type discordEmbed struct {
	discordEmbedText
	Image, Video *json.RawMessage
	Images       []json.RawMessage // includes Image
}

func (e *discordEmbed) countMedia() int {
	n := len(e.Images)
	if n == 0 && e.Image != nil {
		n++
	}
	if e.Video != nil {
		n++
	}
	return n
}

// discordEmbedText has the fields of an embed that are imported.
type discordEmbedText struct {
	Title, URL, Description string
	Author                  struct{ Name, URL string }
	Fields                  []struct{ Name, Value string }
	Footer                  struct{ Text string }
}

// findAttachment returns the file that a link in a document refers to, or "". The link is a relative path, or the
// absolute path on the computer that made the export. Some versions escape it like a URL.
func (r *discordReader) findAttachment(document, link string) string {
	if strings.HasPrefix(link, "https://") {
		return ""
	}
	unescaped, _ := url.PathUnescape(link) // "" if the link is not escaped
	var candidates []string
	for _, name := range []string{cleanName(link), cleanName(unescaped)} {
		dir := path.Dir(document)
		candidates = append(candidates,
			path.Join(dir, name),
			path.Join(dir, path.Base(path.Dir(name)), path.Base(name)),
			path.Join(document+discordFilesSuffix, path.Base(name)), // The folder's name was changed along with the document's.
		)
		candidates = append(candidates, inMediaFolders(dir, name)...)
	}
	return r.archive.find(candidates...)
}

// inMediaFolders returns the possible names of a linked file if all channels share one folder of attachments
// (--media-dir). That folder may be in dir or in any folder above it, and may have subfolders.
func inMediaFolders(dir, link string) (names []string) {
	const maxParts = 3 // the folder, a subfolder and the file
	parts := strings.Split(link, "/")
	for {
		for n := min(maxParts, len(parts)); n >= 2; n-- {
			names = append(names, path.Join(dir, path.Join(parts[len(parts)-n:]...)))
		}
		if dir == path.Dir(dir) {
			return names
		}
		dir = path.Dir(dir)
	}
}

var (
	discordTag     = regexp.MustCompile(`<(@!?|#)(\d+)>`)
	discordEmoji   = regexp.MustCompile(`<a?(:\w+:)\d+>`)
	continuesAName = regexp.MustCompile(`^[\p{Latin}\pN_]`)
)

// markMentions marks the mentions in a text. The export has them as nicknames, or as IDs with --markdown false.
func (entry *discordMessage) markMentions(text string) string {
	var b strings.Builder
	for len(entry.Mentions) > 0 {
		before, after, found := strings.Cut(text, "@")
		if !found {
			break
		}
		var id, longest string
		for _, user := range entry.Mentions {
			name := cmp.Or(user.Nickname, user.Name)
			if rest, ok := strings.CutPrefix(after, name); ok && len(name) > len(longest) && !continuesAName.MatchString(rest) {
				id, longest = string(user.ID), name
			}
		}
		b.WriteString(before)
		if text = after[len(longest):]; longest == "" {
			b.WriteString("@")
		} else {
			b.WriteString(mention("@", id, longest))
		}
	}
	text = b.String() + text
	if !strings.Contains(text, "<") {
		return text
	}
	return discordTag.ReplaceAllStringFunc(discordEmoji.ReplaceAllString(text, "$1"), func(tag string) string {
		id := strings.Trim(tag, "<@!#>")
		return mention(tag[1:2], id, id)
	})
}
