package comms

import (
	"cmp"
	"strings"
	"unicode"
	"unicode/utf8"
)

func isValidName[T string | []byte](s T, limit int) bool {
	if len(s) == 0 || len(s) > limit {
		return false
	}
	for i := range len(s) {
		if c := s[i]; (c < 'a' || c > 'z') && (c < '0' || c > '9') && c != '-' {
			return false
		}
	}
	return true
}

// isValidRoomName reports whether s is a valid name for a public or private room.
func isValidRoomName[T string | []byte](s T) bool {
	return isValidName(s, MaxRoomName) || isValidPrivateRoomName(string(s))
}

// CheckRoomName validates the name of a public or private room. It returns nil or a *Error with CodeBadRoom.
func CheckRoomName(s string) error {
	if !isValidRoomName(s) {
		return errorf(CodeBadRoom, "%q is not a valid room name; use 1 to %d characters: a-z, 0-9 and '-'", truncateForError(s), MaxRoomName)
	}
	return nil
}

// CheckUserName validates a username. It returns nil or a *Error with CodeBadUser.
func CheckUserName(s string) error {
	if !isValidName(s, MaxUserName) {
		return errorf(CodeBadUser, "%q is not a valid username; use 1 to %d characters: a-z, 0-9 and '-'", truncateForError(s), MaxUserName)
	}
	return nil
}

// accountsUser cannot be registered, because its PersonalRoom stores all accounts. See package accounts.
const accountsUser = "people"

// NoticeUser is the author of the system notices that shards post to rooms. See CheckNotReserved.
const NoticeUser = "px"

// OperatorUser is the author shown for actions taken with the cluster secret. No user can log in under this name; see
// accounts.CheckNotReserved.
const OperatorUser = "operator"

// CheckNotReserved returns a *Error with CodeBadUser for NoticeUser and its lookalikes, which neither guests nor
// accounts may use.
func CheckNotReserved(s string) error {
	if strings.ReplaceAll(s, "-", "") == NoticeUser {
		return errorf(CodeBadUser, "the name px is reserved for system messages; choose a name other than %s", s)
	}
	return nil
}

// CheckOwnName validates an account name: a username that is not reserved and has at most MaxOwnName bytes.
func CheckOwnName(s string) error {
	if err := CheckNotReserved(s); err != nil {
		return err
	}
	if s == accountsUser {
		return errorf(CodeBadUser, "the name %s cannot be registered; choose another", s)
	}
	if len(s) > MaxOwnName {
		return errorf(CodeBadUser, "an account name can have at most %d characters; choose a shorter one", MaxOwnName)
	}
	return CheckUserName(s)
}

// CheckID validates a message ID, client ID or tag. It returns nil or a *Error with CodeBadID.
func CheckID(s string) error {
	if !isValidID(s) {
		return errorf(CodeBadID, "%q is not a valid ID; use 1 to %d characters: A-Z, a-z, 0-9, '-', '_' and '.'", truncateForError(s), MaxClientID)
	}
	return nil
}

func isValidID[T string | []byte](s T) bool {
	ok := len(s) > 0 && len(s) <= MaxClientID
	for i := 0; ok && i < len(s); i++ {
		c := s[i]
		ok = c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9' || c == '-' || c == '_' || c == '.'
	}
	return ok
}

// CheckContent validates message content, which must be 1 byte to 16 KiB of UTF-8 without control characters (C0,
// DEL, C1) other than newline and tab. It returns nil or a *Error with CodeBadContent, CodeTooLong or CodeNotUTF8.
// Blank content is allowed, because scripts forward the output of other programs and would exit if a line were
// rejected.
func CheckContent(s string) error {
	if s == "" {
		return errorf(CodeBadContent, "a message cannot be empty")
	}
	if len(s) > MaxContent {
		return errorf(CodeTooLong, "the message has %d bytes; %d are allowed, so split it into several messages", len(s), MaxContent)
	}
	return checkText(s, "\n\t")
}

// invisible lists the characters, other than white space, that have no glyph of their own.
var invisible = []*unicode.RangeTable{
	unicode.Cf, unicode.Other_Default_Ignorable_Code_Point, unicode.Variation_Selector,
	{R16: []unicode.Range16{{Lo: 0x2800, Hi: 0x2800, Stride: 1}}}, // the Braille pattern without dots
}

// IsBlank reports whether s has no visible characters.
func IsBlank[T string | []byte](s T) bool {
	for i := 0; i < len(s); {
		if c := s[i]; c > ' ' && c < 0x7f {
			return false
		}
		r, size := utf8.DecodeRuneInString(string(s[i:min(i+utf8.UTFMax, len(s))]))
		if !unicode.IsSpace(r) && !unicode.In(r, invisible...) {
			return false
		}
		i += size
	}
	return true
}

// CheckDescription validates a topic or other one-line text, which must be 0 to 512 bytes of UTF-8 without control
// characters. It returns nil or a *Error with CodeBadContent, CodeTooLong or CodeNotUTF8.
func CheckDescription(s string) error {
	if len(s) > MaxDescription {
		return errorf(CodeTooLong, "the topic has %d bytes; %d are allowed", len(s), MaxDescription)
	}
	if i := strings.IndexByte(s, '\n'); i >= 0 {
		return errorf(CodeBadContent, "a topic must be one line: remove the line break at byte %d", i)
	}
	return checkText(s, "")
}

// CheckSearchText validates a search query, which must be 1 to 512 bytes of non-blank message content. It returns nil
// or a *Error with CodeBadContent, CodeTooLong or CodeNotUTF8.
func CheckSearchText(s string) error {
	if len(s) > MaxSearchText {
		return errorf(CodeTooLong, "the search text has %d bytes; %d are allowed", len(s), MaxSearchText)
	}
	if IsBlank(s) {
		return errorf(CodeBadContent, "the search text has no visible characters")
	}
	return checkText(s, "\n\t")
}

func checkText(s, allowed string) error {
	for i, r := range s {
		switch {
		case r == utf8.RuneError:
			if _, n := utf8.DecodeRuneInString(s[i:]); n == 1 {
				return errorf(CodeNotUTF8, "the text is not valid UTF-8 at byte %d", i)
			}
		case r < 0x20 || r >= 0x7f && r < 0xa0:
			if r != '\n' && r != '\t' || allowed == "" {
				return errorf(CodeBadContent, "the text has the control character U+%04X at byte %d; remove it", r, i)
			}
		}
	}
	return nil
}

// CheckCommand performs the validation that needs no server state. It returns nil or the *Error that a server would
// send: an error of one of the other Check functions, or one with CodeBadRange or CodeBadField.
func CheckCommand(c Command) error {
	switch c := c.(type) {
	case Hello:
		if c.User != "" {
			if err := CheckUserName(c.User); err != nil {
				return err
			}
		}
		switch c.As {
		case "", AsClient, AsMember, AsOperator, AsRouter:
		default:
			return errorf(CodeBadField, "field \"as\" must be %q, %q, %q or %q", AsClient, AsMember, AsOperator, AsRouter)
		}
		return cmp.Or(checkOptionalID(c.Client), checkOptionalDeviceName(c.Device))
	case JoinRoom:
		return CheckRoomName(c.Room)
	case LeaveRoom:
		return CheckRoomName(c.Room)
	case SendMessage:
		return cmp.Or(CheckRoomName(c.Room), checkOptionalID(c.ID), checkOptionalID(c.AfterFile),
			CheckContent(c.Content), checkReply(c), checkFileMessage(c), checkHere(c))
	case Whois:
		return checkWhois(c)
	case PutFile:
		return cmp.Or(CheckRoomName(c.Room), CheckID(c.ID), checkFileBytes(c.Size, c.SHA256))
	case GetFile:
		if c.Offset < 0 || c.Length < 0 {
			return errorf(CodeBadField, "fields \"offset\" and \"length\" must not be negative")
		}
		return CheckRoomName(c.Room)
	case SetTopic:
		return cmp.Or(CheckRoomName(c.Room), checkOptionalID(c.ID), CheckDescription(c.Topic))
	case History:
		if err := cmp.Or(CheckRoomName(c.Room), checkOptionalID(c.Tag)); err != nil {
			return err
		}
		if c.Limit < 1 || c.Limit > MaxPage {
			return errorf(CodeBadRange, "a history page must have 1 to %d records, not %d", MaxPage, c.Limit)
		}
		if c.Before != 0 && c.From != 0 {
			return errorf(CodeBadRange, "a request cannot have both \"before\" and \"from\"; omit one of these fields")
		}
	case SearchRoom:
		if c.Limit < 1 || c.Limit > MaxPage {
			return errorf(CodeBadRange, "a page of search results must have 1 to %d records, not %d", MaxPage, c.Limit)
		}
		if c.Thread != 0 && c.Also != "" {
			return errorf(CodeBadField, `a request cannot have both "thread" and "also"; omit one of these fields`)
		}
		_, err := c.Also.Split()
		return cmp.Or(CheckRoomName(c.Room), checkOptionalID(c.Tag), CheckSearchText(c.Text), c.Words.check(), err)
	case ListThreads:
		return c.check()
	case ListUnread:
		return c.check()
	case CreateRoom:
		if RoomPeople(c.Room) != nil {
			return errorf(CodeBadRoom, "%q is a direct conversation or a personal room, which cannot be created explicitly; join the room, and it is created automatically", truncateForError(c.Room))
		}
		return cmp.Or(CheckRoomName(c.Room), CheckDescription(c.Description))
	case ListRooms:
		if c.Limit < 0 || c.Limit > MaxPage {
			return errorf(CodeBadRange, "a page of the room list must have 1 to %d rooms, not %d", MaxPage, c.Limit)
		}
		for _, name := range [...]string{c.Prefix, c.After} {
			if name != "" {
				if err := CheckRoomName(name); err != nil {
					return err
				}
			}
		}
		return checkOptionalID(c.Tag)
	case SetFact:
		if isRoomSignal(c.Key) {
			return cmp.Or(CheckRoomName(c.Room), checkRoomSignal(c), checkOptionalID(c.Tag))
		}
		if !c.Live && c.Key == FactAway {
			return errorf(CodeBadField, `%q cannot be stored; set "live" to true to send it as an ephemeral event`, c.Key)
		}
		if c.Live && c.Key != FactRead && c.Key != FactAway {
			return errorf(CodeBadField, "%q cannot be sent as an ephemeral event; omit \"live\" to store it", truncateForError(c.Key))
		}
		return cmp.Or(CheckRoomName(c.Room), checkFactInRoom(c.Room, Fact{c.Key, c.Value}), CheckDescription(c.Why), checkOptionalID(c.Tag))
	case ChangeName:
		return checkChangeName(c)
	case Status:
		return c.Focus.validate()
	case MeasureSpace:
		return checkOptionalID(c.Tag)
	case ListActs:
		if c.Limit < 1 || c.Limit > MaxPage {
			return errorf(CodeBadRange, "the limit must be 1 to %d audit entries, not %d", MaxPage, c.Limit)
		}
		return checkOptionalID(c.Tag)
	case ListArrivals:
		if c.Limit < 1 || c.Limit > MaxPage {
			return errorf(CodeBadRange, "the limit must be 1 to %d accounts, not %d", MaxPage, c.Limit)
		}
		return checkOptionalID(c.Tag)
	case RoomsChanged:
		return c.check()
	case FindUnread:
		return c.check()
	case Call:
		if c.Room == "" {
			return cmp.Or(CheckOwnName(c.User), CheckDescription(c.Failure), checkOptionalID(c.Tag))
		}
		return cmp.Or(CheckOwnName(c.User), CheckUserName(c.By), CheckRoomName(c.Room), CheckDescription(c.Text), checkOptionalID(c.Tag))
	case GetPicture:
		return cmp.Or(CheckOwnName(c.User), checkOptionalID(c.Tag))
	case ListPeople:
		return checkListPeople(c)
	case ListInvitations:
		return checkOptionalID(c.Tag)
	case ListDevices:
		return cmp.Or(CheckOwnName(c.User), checkOptionalID(c.Tag))
	case ListSaid:
		if c.From.Partition < 0 || len(c.From.Room) > MaxContent || c.From.Seq > MaxSeq {
			return errorf(CodeBadRange, "\"from\" is not a valid cursor: pass the value of \"next\" from the previous page")
		}
		return cmp.Or(CheckOwnName(c.User), checkOptionalID(c.Tag))
	case ListKeys:
		if c.Identity != "" {
			return nil
		}
		if c.Key != "" {
			_, err := decodeKey(c.Key)
			return err
		}
		return CheckUserName(c.User)
	case ListFacts:
		return cmp.Or(CheckRoomName(c.Room), checkOptionalID(c.Tag))
	case Locate:
		if len(c.At) > MaxAddr && !strings.Contains(c.At, "://") { // A gateway's URL may be longer.
			return errorf(CodeBadField, "the address in \"at\" has %d bytes; %d are allowed", len(c.At), MaxAddr)
		}
		return CheckRoomName(c.Room)
	}
	return nil
}

func checkOptionalDeviceName(name string) error {
	if name == "" || isValidName(name, MaxDeviceName) {
		return nil
	}
	return errorf(CodeBadField, "%q is not a valid device name; use 1 to %d characters: a-z, 0-9 and '-'", truncateForError(name), MaxDeviceName)
}

func checkOptionalID(id string) error {
	if id == "" {
		return nil
	}
	return CheckID(id)
}

// check validates the texts of a word search.
func (q WordQuery) check() error {
	for _, text := range []string{q.Terms, q.Literal, q.Authors} {
		if err := CheckSearchText(text); text != "" && err != nil {
			return err
		}
	}
	if q.Author != "" {
		return CheckUserName(q.Author)
	}
	return nil
}
