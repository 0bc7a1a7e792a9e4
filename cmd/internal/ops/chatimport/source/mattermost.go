package source

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"positivity-exchange/router/payload"
)

// mattermostFilesFolder is the folder beside the JSONL file that holds the attachments.
const mattermostFilesFolder = "data"

// mattermostReader reads Mattermost's bulk export, which has one JSON object per line. The export has no IDs, so users
// are identified by name, channels by team and name, and direct conversations by their members.
type mattermostReader struct {
	*reader
	memberships []mattermostMembership
}

type mattermostMembership struct {
	channel, user string
	isAdmin       bool
}

type mattermostLine struct {
	Type    string
	Version int
	User    *mattermostUser
	Bot     *mattermostUser
	Channel *struct {
		Team, Name, Type, Header, Purpose string
		DisplayName                       string `json:"display_name"`
		DeletedAt                         int64  `json:"deleted_at"`
	}
	Post       *mattermostPost
	DirectPost *mattermostPost `json:"direct_post"`
}

type mattermostUser struct {
	Username, Email, Roles, Nickname string
	FirstName                        string `json:"first_name"`
	LastName                         string `json:"last_name"`
	DisplayName                      string `json:"display_name"`
	DeleteAt                         int64  `json:"delete_at"`
	Teams                            []struct {
		Name     string
		Channels []struct{ Name, Roles string }
	}
}

type mattermostPost struct {
	Team, Channel, User, Type, Message string
	ChannelMembers                     []string `json:"channel_members"`
	CreateAt                           int64    `json:"create_at"`
	EditAt                             int64    `json:"edit_at"`
	IsPinned                           bool     `json:"is_pinned"`
	Attachments                        []struct{ Path string }
	Replies                            []mattermostPost
	Reactions                          []struct {
		User      string
		EmojiName string `json:"emoji_name"`
	}
	Props struct {
		Attachments json.RawMessage
		Sender      scalar `json:"override_username"`
	}
}

func readMattermost(base *reader) error {
	r := &mattermostReader{reader: base}
	var names []string
	documents := r.archive.documents()
	slices.SortStableFunc(documents, func(a, b string) int { return strings.Count(a, "/") - strings.Count(b, "/") })
	for _, name := range documents {
		isAttachment := len(names) > 0 && strings.HasPrefix(name, path.Join(path.Dir(names[0]), mattermostFilesFolder)+"/")
		if !isAttachment && (path.Ext(name) == ".jsonl" || r.archive.single != "" || r.archive.firstKey(name) == "type") {
			names = append(names, name)
		}
	}
	switch {
	case len(names) == 0:
		return r.wrongFormat("JSONL file")
	case len(names) > 1:
		return fmt.Errorf("there are several Mattermost exports, %q and %q: import one file at a time", names[0], names[1])
	}
	if err := r.archive.readDocument(names[0], r.readLines); err != nil {
		return err
	}
	r.addTeamsToSharedNames()
	for _, m := range r.memberships {
		if c := r.Channels[m.channel]; c != nil {
			c.Members = append(c.Members, m.user)
			if m.isAdmin && r.Users[m.user].Inactive == "" && !r.Users[m.user].IsGuest {
				c.Admins = append(c.Admins, m.user)
			}
		}
	}
	return nil
}

// addTeamsToSharedNames puts the team before the name of each channel that shares its name with another.
func (r *mattermostReader) addTeamsToSharedNames() {
	uses := map[string]int{}
	for _, c := range r.Channels {
		uses[c.Name]++
	}
	for _, c := range r.Channels {
		if team, _, _ := strings.Cut(c.ID, "/"); c.Access != Direct && uses[c.Name] > 1 {
			c.Name = team + "/" + c.Name
		}
	}
}

func (r *mattermostReader) readLines(s *stream) error {
	versioned := false
	err := eachEntry(r.reader, s, func(line *mattermostLine, flaw string) error {
		versioned = versioned || line.Type == "version"
		switch post := cmp.Or(line.Post, line.DirectPost); {
		case !versioned:
			return r.wrongFormat(`first line with the type "version"`)
		case line.Type == "version" && line.Version != 1 && flaw == "":
			return fmt.Errorf("the export has version %d, but px supports only version 1", line.Version)
		case line.Type == "post" || line.Type == "direct_post":
			if flaw != "" || post == nil {
				return r.malformed(s.at, cmp.Or(flaw, "the line has no message"))
			}
			return r.addThread(s.at, post)
		case flaw != "" || line.Type == "":
			return errors.New(cmp.Or(flaw, "the line has no type"))
		case line.Channel != nil:
			c := line.Channel
			channel := &Channel{ID: c.Team + "/" + c.Name, Name: c.Name, Access: Private, Archived: c.DeletedAt != 0}
			channel.Title, channel.Topic = c.DisplayName, convertMattermost(cmp.Or(c.Header, c.Purpose))
			if c.Type == "O" {
				channel.Access = Public
			}
			if generatedName.MatchString(c.Name) {
				channel.Name = cmp.Or(c.DisplayName, c.Name)
			}
			r.Channels[channel.ID] = channel
		case line.User != nil || line.Bot != nil:
			r.addUser(cmp.Or(line.User, line.Bot), line.Bot != nil)
		}
		return nil
	})
	if err == nil && !versioned {
		err = errors.New("the file is empty")
	}
	if err != nil {
		return err
	}
	return s.end()
}

// generatedName matches the names that Mattermost generates for channels whose display name has no Latin letters.
var generatedName = regexp.MustCompile(`^(?:[a-z0-9]{26}|[a-f0-9]{32})$`)

func (r *mattermostReader) addUser(u *mattermostUser, isBot bool) {
	user := r.user(strings.ToLower(u.Username), "")
	user.Name, user.Email = u.Username, u.Email
	user.IsGuest = strings.Contains(u.Roles, "system_guest")
	user.RealName = cmp.Or(strings.TrimSpace(u.FirstName+" "+u.LastName), u.Nickname, u.DisplayName)
	switch {
	case isBot || user.Inactive == inactiveBot || strings.HasSuffix(u.Email, "@localhost"):
		user.Inactive = inactiveBot
	case u.DeleteAt != 0:
		user.Inactive = inactiveDeactivated
	default:
		user.Inactive = ""
	}
	for _, team := range u.Teams {
		for _, c := range team.Channels {
			membership := mattermostMembership{team.Name + "/" + c.Name, user.ID, strings.Contains(c.Roles, "channel_admin")}
			r.memberships = append(r.memberships, membership)
		}
	}
}

// userNamed returns the ID of a user, and adds the user if the export does not list it.
func (r *mattermostReader) userNamed(name string) string {
	if name == "" {
		return ""
	}
	user := r.user(strings.ToLower(name), inactiveUnlisted)
	user.Name = cmp.Or(user.Name, name)
	return user.ID
}

// channelOf returns the channel of a post, or nil if the export does not list it.
func (r *mattermostReader) channelOf(post *mattermostPost) *Channel {
	if len(post.ChannelMembers) == 0 {
		return r.Channels[post.Team+"/"+post.Channel]
	}
	var members []string
	for _, name := range post.ChannelMembers {
		members = append(members, r.userNamed(name))
	}
	slices.Sort(members)
	members = slices.Compact(members)
	id := MattermostConversationID(members)
	if r.Channels[id] == nil {
		r.Channels[id] = &Channel{ID: id, Access: Direct, Members: members}
	}
	return r.Channels[id]
}

// MattermostConversationID returns the ID of the direct conversation of the users with the given IDs.
func MattermostConversationID(members []string) string {
	return "+" + strings.Join(slices.Sorted(slices.Values(members)), "+")
}

// addThread adds a post and the replies that are nested in it.
func (r *mattermostReader) addThread(at position, root *mattermostPost) error {
	channel, parent := r.channelOf(root), ""
	for i, post := range append([]mattermostPost{*root}, root.Replies...) {
		var id string
		var err error
		switch {
		case channel == nil && root.Channel == "":
			err = r.malformed(at, "the message has neither a channel nor the members of a direct conversation")
		case channel == nil:
			err = r.malformed(at, fmt.Sprintf("the export does not list the channel %q before its messages", root.Channel))
		case strings.HasPrefix(post.Type, "system_"):
			err = r.skip(skipNotice)
		default:
			id, err = r.addPost(at, channel, parent, &post)
		}
		if err != nil {
			return err
		}
		if i == 0 {
			parent = id
		}
	}
	return nil
}

// addPost adds one message, and returns its ID. The ID does not depend on the text, which may be edited between two
// exports.
func (r *mattermostReader) addPost(at position, channel *Channel, parent string, post *mattermostPost) (string, error) {
	m := &Message{Channel: channel.ID, Parent: parent, Author: r.userNamed(post.User), Time: time.UnixMilli(post.CreateAt)}
	m.InThread = parent != ""
	sum := sha256.Sum256([]byte(channel.ID + "\n" + m.Author))
	key := fmt.Sprintf("%d.%s", post.CreateAt, hex.EncodeToString(sum[:8]))
	tie, err := r.sink.Occurrence(key)
	if err != nil {
		return "", err
	}
	m.ID = fmt.Sprintf("%s.%d", key, tie)
	m.Edited, m.Pinned = post.EditAt != 0, post.IsPinned
	var attachments []json.RawMessage
	var objects [][]byte
	if json.Unmarshal(post.Props.Attachments, &attachments) == nil { // Integrations may put anything in props.
		for _, raw := range attachments {
			objects = append(objects, raw)
		}
	} else if len(post.Props.Attachments) > 0 {
		m.Unknown++
	}
	if strings.HasPrefix(post.Type, "custom_") && len(objects) == 0 { // A plugin draws the post from its own props.
		m.Unknown++
	}
	convert := func(text string) string {
		return convertMarkdown(text, func(prose string) string { return r.markChannelLinks(channel, markMattermostUsers(prose)) })
	}
	if m.Text, err = withFlattened(convert(post.Message), objects, convert); err != nil {
		return "", r.malformed(at, err.Error())
	}
	if post.Props.Sender != "" { // A webhook posts under the account that created it.
		m.Text = joinLines(payload.Bold(string(post.Props.Sender)), m.Text)
	}
	for _, given := range post.Reactions {
		m.Reactions = append(m.Reactions, Reaction{Emoji: emojiNamed(given.EmojiName), Users: []string{strings.ToLower(given.User)}})
	}
	dir := path.Dir(at.file)
	for _, a := range post.Attachments {
		found := r.archive.find(path.Join(dir, mattermostFilesFolder, a.Path), path.Join(dir, a.Path))
		if found == at.file { // A message must not attach the export itself.
			found = ""
		}
		m.Files = append(m.Files, File{Name: path.Base(cleanName(a.Path)), Path: found})
	}
	return m.ID, r.add(at, m)
}

// mattermostMention also matches the preceding character, to exclude URLs and email addresses.
var mattermostMention = regexp.MustCompile(`(?:^|[^\w/=])@[\w.-]*\w`)

func convertMattermost(text string) string { return convertMarkdown(text, markMattermostUsers) }

func markMattermostUsers(prose string) string {
	if !strings.Contains(prose, "@") {
		return prose
	}
	return mattermostMention.ReplaceAllStringFunc(prose, func(match string) string {
		at := strings.LastIndexByte(match, '@')
		return match[:at] + mention("@", strings.ToLower(match[at+1:]), match[at+1:])
	})
}

var mattermostChannelLink = regexp.MustCompile(`(?:^|[\s(])~[\w-]+`)

// markChannelLinks marks the links, such as ~town-square, to channels of the team that a message was posted in.
func (r *mattermostReader) markChannelLinks(postedIn *Channel, prose string) string {
	if !strings.Contains(prose, "~") {
		return prose
	}
	team, _, _ := strings.Cut(postedIn.ID, "/")
	return mattermostChannelLink.ReplaceAllStringFunc(prose, func(match string) string {
		before, name, _ := strings.Cut(match, "~")
		if linked := r.Channels[team+"/"+name]; linked != nil {
			return before + mention("#", linked.ID, name)
		}
		return match
	})
}
