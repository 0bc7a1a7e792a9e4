package comms

import "strings"

// RecordObject is the JSON form of a record for scripts, as output by px tail --json and the router's HTTP API. The
// help for px tail documents the keys.
type RecordObject struct {
	Kind  string `json:"kind"`
	Room  string `json:"room"`
	Seq   uint64 `json:"seq"`
	Epoch uint64 `json:"epoch"`
	Pos   string `json:"pos"` // position to resume from; see ParsePosition
	User  string `json:"user"`
	ID    string `json:"id"`
	// The new keys stand between two unpredictable values, where they break no script that matches the line as text.
	Bot     bool     `json:"bot,omitempty"`     // the author is a bot
	Text    string   `json:"text,omitempty"`    // for a message or an edit: the text without the prefix of a reply
	Files   []uint64 `json:"files,omitempty"`   // see Fields.Files
	Literal bool     `json:"literal,omitempty"` // see Fields.Literal
	Time    int64    `json:"time"`              // Unix milliseconds
	Content string   `json:"content"`
	Own     bool     `json:"own,omitempty"`
	Taken   bool     `json:"taken,omitempty"`
	Answers uint64   `json:"answers,omitempty"` // sequence number of the message replied to
	Changed string   `json:"changed,omitempty"` // "edited" or "deleted" if the message was changed
	Key     string   `json:"key,omitempty"`     // key of the room setting that the record changes
	Value   string   `json:"val,omitempty"`

	InThread bool `json:"in_thread,omitempty"` // the reply is displayed only in its thread

	Reactions map[string][]string `json:"reactions,omitempty"` // usernames by emoji
	File      File                `json:"file,omitzero"`       // the attached file

	Part  int `json:"part,omitempty"` // for a long message sent in parts: this part's number, starting at 1
	Parts int `json:"parts,omitempty"`
}

// Object converts a record of the given room to its form for scripts.
func (r Record) Object(room string) RecordObject {
	to, text, _ := r.Answer()
	fact, _ := r.Fields.Fact()
	part, _ := FindPart(r.ID)
	o := RecordObject{
		Kind: r.Kind, Room: room, Seq: r.Seq, Epoch: r.Epoch, Pos: Position{Seq: r.Seq, Epoch: r.Epoch}.String(),
		User: r.User, ID: r.ID, Time: r.Time, Content: r.Content, Own: r.Own, Taken: r.Taken,
		Answers: to.Seq, Changed: r.Fields.Change(), Key: fact.Key, Value: fact.Value, Part: part.Number, Parts: part.Count,
	}
	o.InThread, o.Bot, o.Literal = r.Fields.InThread(), r.Fields.Bot(), r.Fields.Literal()
	if r.Kind == KindMessage && o.Key == "" && o.Changed != ChangeDeleted {
		o.Text, o.Files = text, r.Fields.Files()
	}
	if _, isEdit := fact.Messages(); isEdit {
		o.Text = strings.TrimPrefix(fact.Value, r.Fields.Text(fieldReplyPrefix))
	}
	o.File, _ = r.Fields.File()
	for _, one := range r.Fields.Reactions() {
		if o.Reactions == nil {
			o.Reactions = map[string][]string{}
		}
		o.Reactions[one.Emoji] = one.Users
	}
	return o
}
