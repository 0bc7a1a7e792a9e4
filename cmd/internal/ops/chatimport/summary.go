package chatimport

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode"

	"positivity-exchange/cmd/internal/ops/chatimport/source"
	"positivity-exchange/comms"
	"positivity-exchange/comms/displayname"
	"positivity-exchange/comms/server/accounts"
)

// Reasons in Counts.Skipped, besides those of package source.
const (
	skipByPlan        = "in a channel that the plan skips"
	skipRepeated      = "repeated in the export"
	skipDeletedAuthor = "by a user whose px account was deleted"
	skipClosed        = "in a closed room"
	skipExpired       = "older than the room's retention"
	skipDeleted       = "deleted before the export"
	skipUnknown       = "with only content that px does not understand"
	skipEmpty         = "without text or files"
	skipTooLong       = "longer than 256 KB"
)

// Keys of Counts.Omitted, besides the values of missingFile.
const (
	omitCustomEmoji = "reactions with custom emoji"
	omitUnnamed     = "reactions by users that the export does not name, or that were deleted"
	omitSurplus     = "reactions that are repeated, or exceed a message's limit"
	omitPins        = "pins beyond a room's newest 50"
	omitPreviews    = "link previews"
	omitUnknown     = "content that px does not understand, such as polls and embedded media"
	omitSlackLinks  = "links to Slack messages that could not be converted; they still lead to Slack"
	omitThreadLinks = "links from replies to missing messages; the replies become plain messages"
)

// Counts describe what happens to the entries of an export. The fields after Skipped refer to the imported messages.
type Counts struct {
	Imported     int            `json:"imported"`
	Present      int            `json:"present"`
	Skipped      map[string]int `json:"skipped,omitempty"` // by reason
	Replies      int            `json:"replies"`
	Reactions    int            `json:"reactions"`
	Pins         int            `json:"pins"`
	Redated      int            `json:"redated"`
	Files        int            `json:"files"`
	FileBytes    int64          `json:"file_bytes"`
	MissingFiles int            `json:"missing_files"`
	Omitted      map[string]int `json:"omitted,omitempty"` // parts of messages, by description
	Oldest       int64          `json:"oldest,omitempty"`  // Unix milliseconds
}

func increase(counts *map[string]int, key string, n int) {
	if n <= 0 {
		return
	}
	if *counts == nil {
		*counts = map[string]int{}
	}
	(*counts)[key] += n
}

func (c *Counts) skip(reason string, n int) { increase(&c.Skipped, reason, n) }
func (c *Counts) omit(what string, n int)   { increase(&c.Omitted, what, n) }

func (c *Counts) includeTime(at int64) {
	if at != 0 {
		c.Oldest = min(cmp.Or(c.Oldest, at), at)
	}
}

func (c *Counts) add(other Counts) {
	c.Imported += other.Imported
	c.Present += other.Present
	c.Replies += other.Replies
	c.Reactions += other.Reactions
	c.Pins += other.Pins
	c.Redated += other.Redated
	c.Files += other.Files
	c.FileBytes += other.FileBytes
	c.MissingFiles += other.MissingFiles
	c.includeTime(other.Oldest)
	for reason, n := range other.Skipped {
		c.skip(reason, n)
	}
	for what, n := range other.Omitted {
		c.omit(what, n)
	}
}

// Summary describes an import. Entries equals the sum of Imported, Present and all of Skipped.
type Summary struct {
	Entries int `json:"entries"`
	Counts
	Accounts        int      `json:"new_accounts"`
	BlockedAccounts int      `json:"blocked_accounts"`            // among the new ones
	External        []string `json:"external_accounts,omitempty"` // among the new ones
	Merged          []string `json:"merged_accounts,omitempty"`
	Blocks          []string `json:"blocked_existing_accounts,omitempty"`
	Removals        []string `json:"removed_members,omitempty"` // each as "USER from ROOM"
	NewOwners       []string `json:"new_owners,omitempty"`      // each as "USER of ROOM", whose owners are all removed
	PublicRooms     int      `json:"new_public_rooms"`
	PrivateRooms    int      `json:"new_private_rooms"`         // including direct conversations
	UsedRooms       []string `json:"existing_rooms,omitempty"`  // public rooms that get their first imported messages
	UndecidedRooms  int      `json:"undecided_rooms,omitempty"` // new rooms that the plan has yet to make public or private
	Renamed         []string `json:"renamed,omitempty"`         // new accounts and rooms whose names differ from the export's
	MakesPrivate    bool     `json:"makes_server_private"`
	NewLines        int      `json:"new_plan_lines"`
	Problems        []string `json:"problems,omitempty"`
	Questions       []string `json:"questions,omitempty"` // the undecided lines of the plan
}

func (i *Import) summary() *Summary {
	s := &Summary{Entries: i.export.Entries, MakesPrivate: i.makesPrivate, NewLines: i.choices.added, Blocks: i.choices.blocks}
	s.Problems = slices.Concat(i.export.Problems, i.accessWarnings())
	s.add(Counts{Skipped: i.export.Skipped})
	for _, u := range i.choices.newUsers {
		if u.merged {
			s.Merged = append(s.Merged, u.name)
			continue
		}
		s.Accounts++
		s.noteRename("user", u.from.Name, u.name)
		if accounts.RequiresVersion7(u.entry) {
			s.External = append(s.External, u.name)
		}
		if u.blocked {
			s.BlockedAccounts++
		}
	}
	for _, r := range i.rooms {
		s.add(r.counts)
		for _, name := range r.removed {
			s.Removals = append(s.Removals, name+" from "+r.name)
		}
		for _, name := range r.promoted {
			s.NewOwners = append(s.NewOwners, name+" of "+r.name)
		}
		if !r.skipped && !r.isRecorded && r.channel.Access != source.Direct {
			s.noteRename("channel", r.channel.Name, r.line.Name)
		}
		switch isPrivate := comms.IsPrivate(r.name); {
		case r.skipped:
		case r.undecided:
			s.UndecidedRooms++
		case !r.stored.exists && isPrivate:
			s.PrivateRooms++
		case !r.stored.exists:
			s.PublicRooms++
		case !r.isRecorded && !isPrivate:
			s.UsedRooms = append(s.UsedRooms, r.name)
		}
	}
	for _, l := range i.choices.lines {
		if l.Action.Undecided {
			s.Questions = append(s.Questions, fmt.Sprintf("%s: %s", strings.TrimSpace(l.Kind+":"+l.ID+" "+l.Name), cmp.Or(l.Note, "remove the ?")))
		}
	}
	return s
}

// maxRenamedLines is how many of Summary.Renamed are printed.
const maxRenamedLines = 20

// noteRename lists a px name that differs from the source's.
func (s *Summary) noteRename(kind, sourceName, name string) {
	if isRenamed(sourceName, name) {
		s.Renamed = append(s.Renamed, fmt.Sprintf("%s %q to %s", kind, sourceName, name))
	}
}

// isRenamed reports whether two names differ in more than case, accents and punctuation.
func isRenamed(sourceName, name string) bool {
	letters := func(text string) string {
		isOther := func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsNumber(r) }
		return strings.Join(strings.FieldsFunc(displayname.Fold(text), isOther), "")
	}
	return sourceName != "" && letters(sourceName) != letters(name)
}

// Lines returns the summary for a terminal, except for the questions. The lines may quote names from the export.
func (s *Summary) Lines() (lines []string) {
	add := func(format string, args ...any) { lines = append(lines, fmt.Sprintf(format, args...)) }
	addEach := func(format string, counts map[string]int) {
		for _, key := range slices.Sorted(maps.Keys(counts)) {
			add(format, counts[key], key)
		}
	}
	entries := "entries"
	if s.Entries == 1 {
		entries = "entry"
	}
	add("%9d %s in the export", s.Entries, entries)
	add("%9d imported (replies: %d, reactions: %d, pins: %d, files: %d)", s.Imported, s.Replies, s.Reactions, s.Pins, s.Files)
	add("%9d already present", s.Present)
	addEach("%9d skipped: %s", s.Skipped)
	if len(s.Omitted) > 0 {
		add("omitted from the imported messages:")
		addEach("  %[2]s: %[1]d", s.Omitted)
	}
	add("new accounts: %d, of which %d are blocked", s.Accounts, s.BlockedAccounts)
	if len(s.External) > 0 {
		add("guests who get external accounts, without access to public rooms: %s", strings.Join(s.External, ", "))
	}
	if len(s.Merged) > 0 {
		add("merged into the accounts: %s", strings.Join(s.Merged, ", "))
	}
	if len(s.Blocks) > 0 {
		add("existing accounts that are blocked: %s", strings.Join(s.Blocks, ", "))
	}
	for _, removal := range s.Removals {
		add("removed: %s", removal)
	}
	for _, owner := range s.NewOwners {
		add("new owner: %s", owner)
	}
	add("new rooms: %d public, %d private or direct", s.PublicRooms, s.PrivateRooms)
	if s.UndecidedRooms > 0 {
		add("rooms that the plan must make public or private: %d", s.UndecidedRooms)
	}
	for _, renamed := range s.Renamed[:min(len(s.Renamed), maxRenamedLines)] {
		add("renamed: %s", renamed)
	}
	if more := len(s.Renamed) - maxRenamedLines; more > 0 {
		add("renamed: %d more; see the plan", more)
	}
	if len(s.UsedRooms) > 0 {
		add("added to the existing rooms: #%s", strings.Join(s.UsedRooms, ", #"))
	}
	if s.Redated > 0 {
		add("messages that are older than their room's newest message: %d", s.Redated)
	}
	if s.MakesPrivate {
		add("the server becomes private")
	}
	if s.Files > 0 {
		add("the files require %s of --file-space, in addition to the files already uploaded", comms.FormatSize(s.FileBytes))
	}
	if s.Oldest != 0 {
		add("the oldest message is dated %s; if you use --retention, px removes messages that are older than that period",
			time.UnixMilli(s.Oldest).UTC().Format(time.DateOnly))
	}
	for _, problem := range s.Problems {
		add("warning: %s", problem)
	}
	return lines
}
