package pending

// A line can depend on something that the client does not have yet. This file names those things.

// LookupKind is the kind of thing that a line lacks.
type LookupKind int

// The kinds of lookups. command.LookUp fetches those of the first group. The others arrive by themselves.
const (
	NoLookup      LookupKind = iota
	LookUpUsers              // the users who match Name
	LookUpMention            // like LookUpUsers, and the team with that name; a failure finds nothing
	LookUpMessage            // the message whose permalink is Name
	LookUpRoom               // whether a public room has Name
	LookUpTitle              // the public rooms that Name may mean
	LookUpRooms              // the list of public rooms
	LookUpWeb                // State.Web

	AwaitOwnRooms   // the user's rooms and their titles, after a login or an outage
	AwaitHistory    // the newest messages of the line's room or thread
	AwaitStored     // the sequence number of the user's message whose ID is Name
	AwaitChangeable // the same, or the certainty that the message can be taken back
)

// Lookup is what a line lacks.
type Lookup struct {
	Kind LookupKind
	Name string
}

// IsNeeded reports whether the line lacks anything.
func (l Lookup) IsNeeded() bool { return l.Kind != NoLookup }

// IsWait reports whether the result arrives without a request.
func (l Lookup) IsWait() bool { return l.Kind >= AwaitOwnRooms }

// IsForMessage reports whether the line waits for one of the user's messages.
func (l Lookup) IsForMessage() bool { return l.Kind >= AwaitStored }

// Of returns the lookup of this kind for a name.
func (k LookupKind) Of(name string) Lookup { return Lookup{k, name} }
