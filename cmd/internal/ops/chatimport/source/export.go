// Package source reads the exports of Slack, Discord and Mattermost, and converts them to one neutral form. It applies
// none of px's rules except its markup. Start with Read in export.go.
//
// archive.go opens a zip file, a directory or a single file, and json_stream.go reads JSON within limits. Messages go to
// a Sink one at a time, in any order, so memory use depends only on the number of users, channels and files.
package source

import (
	"context"
	"fmt"
	"time"
)

// Formats of exports.
const (
	Slack      = "slack"
	Discord    = "discord"
	Mattermost = "mattermost"
)

// Formats lists the supported formats.
func Formats() []string { return []string{Slack, Discord, Mattermost} }

// User is a user or bot of the exported chat.
type User struct {
	ID       string
	Name     string // the username in the exported chat
	RealName string
	Job      string // the job title
	Email    string
	Inactive string // why the user should not be able to log in, such as "bot"; "" for an ordinary user
	IsGuest  bool   // the user could read only the channels to which the user was added
}

// Values of User.Inactive.
const (
	inactiveBot         = "bot"
	inactiveDeactivated = "deactivated"
	inactiveUnlisted    = "not in the export's list of users"
)

// IsDeactivated reports whether the exported chat has disabled the user's account.
func (u *User) IsDeactivated() bool { return u.Inactive == inactiveDeactivated }

// IsUnlisted reports whether the export mentions the user only in messages and channels.
func (u *User) IsUnlisted() bool { return u.Inactive == inactiveUnlisted }

// Access tells who could read a channel.
type Access int

// Values of Access.
const (
	Public  Access = iota
	Private        // its members
	Direct         // its members, who could not add others
	Unknown        // the export does not show permissions; the members are the authors
)

// Channel is a channel or a direct conversation.
type Channel struct {
	ID       string
	Name     string
	Title    string // empty unless the source has one besides Name
	Topic    string
	Access   Access
	Archived bool
	Admins   []string // user IDs; for Slack, the creator
	Members  []string // user IDs
	Created  time.Time
}

// Message is a message whose text is in px's markup, except for its mentions: see ReplaceMentions.
type Message struct {
	Channel string
	ID      string // the same in every export, and unique within the format
	Parent  string // ID of the message that this one replies to, or ""
	Author  string // user ID
	Time    time.Time
	Text    string
	Details
}

// Details are the parts of a Message that most messages lack.
type Details struct {
	Edited    bool       `json:",omitempty"`
	Pinned    bool       `json:",omitempty"`
	Title     string     `json:",omitempty"` // title of the thread, for the first reply if Parent does not exist
	Reactions []Reaction `json:",omitempty"`
	Files     []File     `json:",omitempty"`
	Previews  int        `json:",omitempty"` // number of link previews, which are omitted
	Unknown   int        `json:",omitempty"` // number of parts that the reader does not understand, which are omitted
	InThread  bool       `json:",omitempty"` // the reply was displayed only in its thread, and not in the channel
	Deleted   bool       `json:",omitempty"` // the message was deleted, and remains only as the root of its thread
}

// Reaction lists the users who reacted to a message with one emoji.
type Reaction struct {
	Emoji string   // the emoji itself, or the name of a custom emoji
	Users []string // user IDs
	Count int      // may exceed len(Users), because exports name only the first users
}

// File is a file that is attached to a message.
type File struct {
	ID   string // identifies the file in the download cache
	Name string
	Size int64  // the size that the export declares; 0 if unknown
	Path string // the name in the Archive; "" if the file is not included
	URL  string // where Slack serves the file; contains a token, so never print or store it
}

// Sink receives the messages of an export.
type Sink interface {
	Add(m *Message) error
	// Occurrence returns how often it has been called with this key, including this call.
	Occurrence(key string) (int, error)
}

// Export describes an export, except for its messages.
type Export struct {
	Format   string
	Users    map[string]*User    // by ID
	Channels map[string]*Channel // by ID
	Entries  int                 // number of entries in the channels' histories, including skipped ones
	Skipped  map[string]int      // entries that did not reach the Sink, by reason
	Problems []string            // locations of the first malformed entries and unlisted folders
}

// Reasons in Export.Skipped.
const (
	skipNotice    = "join, leave, rename or other notice"
	skipEditLog   = "edit or deletion log"
	skipMalformed = "malformed"
	skipUnlisted  = "in a folder that the export does not list, which may be private"
	skipDirect    = "Discord direct message"
)

// maxProblems limits Export.Problems.
const maxProblems = 20

// reader is the state that the readers of all formats share.
type reader struct {
	*Export
	ctx     context.Context
	archive *Archive
	sink    Sink
}

// Read reads a whole export. It returns an error if any file of the export is unreadable or exceeds a limit. Malformed
// messages are only counted.
func Read(ctx context.Context, format string, archive *Archive, sink Sink) (*Export, error) {
	export := &Export{Format: format, Users: map[string]*User{}, Channels: map[string]*Channel{}, Skipped: map[string]int{}}
	r := &reader{Export: export, ctx: ctx, archive: archive, sink: sink}
	switch format {
	case Slack:
		return export, readSlack(r)
	case Discord:
		return export, readDiscord(r)
	case Mattermost:
		return export, readMattermost(r)
	}
	return nil, fmt.Errorf("unknown export format %q", format)
}

// wrongFormat returns the error for an archive that lacks what an export in the requested format must have.
func (r *reader) wrongFormat(missing string) error {
	advice := ""
	if other := Detect(r.archive); other != "" && other != r.Format {
		advice = "; it looks like an export for --from " + other
	} else if inner := r.archive.withSuffix(".zip"); len(inner) > 0 {
		advice = fmt.Sprintf("; it contains another archive, so unpack it and import %q", inner[0])
	}
	return fmt.Errorf("this is not an export for --from %s, because it has no %s%s", r.Format, missing, advice)
}

// Detect returns the format of an archive, or "" if it is unknown.
func Detect(a *Archive) string {
	if len(slackFolders(a)) > 0 {
		return Slack
	}
	for _, name := range a.documents() {
		switch a.firstKey(name) {
		case "guild":
			return Discord
		case "type":
			return Mattermost
		}
	}
	return ""
}

// skip counts an entry that is not a message.
func (r *reader) skip(reason string) error {
	r.Entries++
	r.Skipped[reason]++
	return nil
}

// malformed counts and locates an entry that cannot be converted.
func (r *reader) malformed(at position, why string) error {
	r.report(fmt.Sprintf("%s: %s", at, why))
	return r.skip(skipMalformed)
}

func (r *reader) report(problem string) {
	if len(r.Problems) < maxProblems {
		r.Problems = append(r.Problems, problem)
	}
}

// maxFiles limits the files of one message, which are stored in a single append. The chats allow 10.
const maxFiles = 50

// add checks a message and passes it to the Sink.
func (r *reader) add(at position, m *Message) error {
	switch {
	case m.Author == "":
		return r.malformed(at, "the message has no author")
	case m.Time.Year() < 2001 || m.Time.After(time.Now().Add(time.Hour)):
		return r.malformed(at, "the message's time is missing, invalid or in the future")
	case len(m.Files) > maxFiles:
		return r.malformed(at, fmt.Sprintf("the message has more than %d files", maxFiles))
	}
	r.Entries++
	return r.sink.Add(m)
}

// user returns the user with an ID, and adds one if the export does not list it. Such a person may belong to another
// organization, as in a shared channel, and so counts as a guest.
func (r *reader) user(id, inactive string) *User {
	if r.Users[id] == nil {
		r.Users[id] = &User{ID: id, Inactive: inactive, IsGuest: inactive == inactiveUnlisted}
	}
	return r.Users[id]
}
