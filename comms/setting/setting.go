// Package setting has the table of the settings that apply to a whole room: their values, and the texts that describe
// them. Validation, records, the audit log and px room derive from it. Package comms documents each key.
//
// To add a room setting:
//  1. Add one row to the table. Name the key in comms/room_settings.go and comms/PROTOCOL.md.
//  2. Enforce it in shard/room/permissions.go, or in its feature's code.
//  3. Add its control: an action in client/command/moderation.go, which a slash command and a subcommand in
//     cmd/px/room_commands.go then use.
//  4. For the browser, add a control to client/web/templates/settings.html whose data-run names that slash command.
//     Pass it the current value in client/web/settings.go.
//
// An account setting, which the user's personal room stores, needs a row in comms/fact_validation.go instead.
package setting

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Setting describes one key.
type Setting struct {
	Key      string
	Choices  []Choice // the fixed values; without "", the setting cannot be removed
	Format   Format   // which other values are valid
	Max      uint64   // the largest Number or Duration
	Other    Choice   // the texts for those other values, in which {} stands for the value
	Audit    string   // the audit log's text, unless the Choice has its own
	Label    string   // the name under which px room lists the setting
	IsListed bool     // room lists show the setting
}

// Choice is a value and its texts. Record and Audit are stored, so they must not change.
type Choice struct {
	Value  string
	Record string // follows the user's name in the room
	Audit  string
	Shown  string // follows the Label in px room, which omits the setting if this is empty
}

const placeholder = "{}"

// Format is a kind of value that is not a Choice.
type Format int

// The formats.
const (
	None       Format = iota
	Number            // from 1 to Max
	Duration          // a Number of milliseconds, which texts give in words
	AccountAge        // see comms.SpeaksFrom
	Title             // see comms.FactTitle
)

// All returns the settings, in the order of px room. The caller must not modify them.
func All() []Setting { return table }

var table = []Setting{
	{
		Key: "guests", Audit: "let no new names speak", Format: AccountAge,
		Choices: []Choice{
			{Record: "allowed everyone to post", Audit: "let everybody speak"},
			{Value: "no", Record: "restricted posting to registered users", Audit: "let no guests speak"},
			{Value: "known", Record: "restricted posting to established accounts"},
			{Value: "members", Record: "restricted posting to owners and exempt users", Audit: "let members alone speak"},
		},
		Other: Choice{Record: "restricted posting to established accounts"},
	},
	{
		Key: "title", Label: "title", Audit: "changed the title", Format: Title, IsListed: true,
		Choices: []Choice{{Record: "removed the title"}},
		Other:   Choice{Record: "changed the title to {}", Shown: "{}"},
	},
	{
		Key: "archived", Label: "archived", Audit: "archived the room", IsListed: true,
		Choices: []Choice{
			{Record: "unarchived the room", Audit: "unarchived the room"},
			{Value: "yes", Record: "archived the room", Shown: "yes"},
		},
	},
	{
		Key: "reactions", Label: "reactions", Audit: "changed who can react",
		Choices: []Choice{
			{Record: "restricted reactions to users who can post"},
			{Value: "yes", Record: "allowed everyone to react", Shown: "yes"},
		},
	},
	{
		Key: "pinners", Label: "pinning", Audit: "changed who can pin messages",
		Choices: []Choice{
			{Record: "restricted pinning messages to owners"},
			{Value: "posters", Record: "allowed everyone who can post to pin messages", Shown: "everyone who can post"},
		},
	},
	{
		Key: "team", Label: "team", Audit: "made the room a team", IsListed: true,
		Choices: []Choice{
			{Record: "turned off mentions of the room as a team", Audit: "ended the room's team"},
			{Value: "yes", Record: "made the room a team, whose members can be mentioned together", Shown: "yes"},
		},
	},
	{
		Key: "slow", Label: "slow mode", Audit: "changed the pause between messages", Format: Number, Max: 3600,
		Choices: []Choice{{Record: "turned slow mode off"}},
		Other:   Choice{Record: "set slow mode to one message every {} s", Shown: "one message every {} s"},
	},
	{
		Key: "keeps", Label: "retention", Audit: "changed for how long the room keeps what is said",
		Format: Duration, Max: 100 * 365 * 24 * 60 * 60 * 1000,
		Choices: []Choice{
			{Record: "reset retention to the default"},
			{Value: "0", Record: "set retention to keep all messages"},
		},
		Other: Choice{Record: "set retention to {}", Shown: "{}"},
	},
	{
		Key: "topics", Label: "topic", Audit: "changed who describes the room",
		Choices: []Choice{
			{Record: "allowed everyone to change the topic"},
			{Value: "owners", Record: "restricted topic changes to owners", Shown: "only owners can change it"},
		},
	},
	{
		Key: "page", Label: "on the web", Audit: "changed whether the web has the room",
		Choices: []Choice{
			{Record: "unpublished the room"},
			{Value: "yes", Record: "published the room on the web", Shown: "yes; search engines leave it out"},
			{Value: "search", Record: "published the room on the web, with search engine indexing", Shown: "yes; search engines find it"},
		},
	},
	{
		Key: "closed", Audit: "closed the room for ever", IsListed: true,
		Choices: []Choice{{Value: "yes", Record: "closed the room permanently"}},
	},
}

// Find returns the setting with a key.
func Find(key string) (s Setting, ok bool) {
	i := slices.IndexFunc(table, func(s Setting) bool { return s.Key == key })
	if i < 0 {
		return s, false
	}
	return table[i], true
}

// Values returns the values of the Choices.
func (s Setting) Values() (values []string) {
	for _, c := range s.Choices {
		values = append(values, c.Value)
	}
	return values
}

// Describe returns the texts for a valid value. inWords is comms.InWords, which this package cannot import.
func (s Setting) Describe(value string, inWords func(time.Duration) string) Choice {
	texts := s.Other
	if i := slices.Index(s.Values(), value); i >= 0 {
		texts = s.Choices[i]
	} else if millis, _ := strconv.ParseInt(value, 10, 64); s.Format == Duration {
		value = inWords(time.Duration(millis) * time.Millisecond)
	}
	texts.Record = strings.Replace(texts.Record, placeholder, value, 1)
	texts.Shown = strings.Replace(texts.Shown, placeholder, value, 1)
	texts.Audit = cmp.Or(texts.Audit, s.Audit)
	return texts
}
