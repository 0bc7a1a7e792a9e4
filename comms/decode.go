package comms

import (
	"bytes"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"
	"unicode/utf8"

	"positivity-exchange/resources/contain"
)

// DecodeCommand decodes and validates one line, with or without its line ending. It ignores unknown fields. The error
// is a *Error that is ready to send, with the command's room and ID if they could be read.
func DecodeCommand(line []byte) (Command, error) {
	c, _, err := DecodeRequest(line)
	return c, err
}

// DecodeRequest is like DecodeCommand, but also returns the command's tag, which the response must echo; see
// AppendAnswer. A tag that fails CheckID is ignored.
func DecodeRequest(line []byte) (c Command, tag string, err error) {
	var scratch [16]jsonMember // large enough for any command, to avoid an allocation
	members, err := parseLineMembers(line, scratch[:0])
	if err != nil {
		return nil, "", err
	}
	if c, err = decodeCommand(members); err != nil {
		return nil, "", err
	}
	return c, validStringMember(members, "tag", CheckID), nil
}

// decodeCommand builds and validates a command from the members of a JSON object.
func decodeCommand(members []jsonMember) (_ Command, err error) {
	// Clients do not retry after CodeBadField.
	defer contain.Recover(func() { err = withRequestInfo(errorf(CodeBadField, "%v", contain.ErrPanic), members) })
	name, err := typeName(members, "_ct")
	if err != nil {
		return nil, err
	}
	kind, known := commandTypes[name]
	if !known {
		return nil, errorf(CodeUnknownType, "unknown command %q; see PROTOCOL.md for the list", truncateForError(name))
	}
	v := reflect.New(kind).Elem()
	if err := decodeStruct(v, members); err != nil {
		return nil, withRequestInfo(err, members)
	}
	c := v.Interface().(Command)
	if m, isMessage := c.(SendMessage); isMessage {
		contain.Inject("command", m.Content)
	}
	if err := CheckCommand(c); err != nil {
		return nil, withRequestInfo(err, members)
	}
	return c, nil
}

// DecodeEvent decodes one line. For an event of an unknown type it returns (nil, nil), and the caller should skip it.
// Errors are as for DecodeCommand, but limits are not checked.
func DecodeEvent(line []byte) (Event, error) {
	e, err := DecodeAnyEvent(line)
	if _, unknown := e.(UnknownEvent); unknown {
		return nil, nil
	}
	return e, err
}

// DecodeAnyEvent is like DecodeEvent, but returns an UnknownEvent for an unknown type.
func DecodeAnyEvent(line []byte) (_ Event, err error) {
	defer contain.Recover(func() { err = errorf(CodeInternal, "%v", contain.ErrPanic) })
	var scratch [16]jsonMember
	members, err := parseLineMembers(line, scratch[:0])
	if err != nil {
		return nil, err
	}
	name, err := typeName(members, "_et")
	if err != nil {
		return nil, err
	}
	kind, known := eventTypes[name]
	if !known {
		unknown := UnknownEvent{Name: name}
		if decodeStruct(reflect.ValueOf(&unknown).Elem(), members) != nil {
			return UnknownEvent{Name: name}, nil // The unknown event uses these field names with other JSON types, so keep only its name.
		}
		return unknown, nil
	}
	v := reflect.New(kind).Elem()
	if err := decodeStruct(v, members); err != nil {
		return nil, withRequestInfo(err, members)
	}
	return v.Interface().(Event), nil
}

func parseLineMembers(line []byte, scratch []jsonMember) ([]jsonMember, error) {
	if !utf8.Valid(line) {
		return nil, errorf(CodeNotUTF8, "the line is not valid UTF-8; send UTF-8 only")
	}
	members, err := scanObject(line, scratch)
	switch {
	case err == errDepth:
		return nil, errorf(CodeNotJSON, "the line has arrays and objects more than %d levels deep; reduce the nesting", maxDepth)
	case err != nil && bytes.HasPrefix(line, []byte("\xef\xbb\xbf")):
		return nil, errorf(CodeNotJSON, "the line begins with a byte-order mark; remove it")
	case err != nil:
		return nil, errorf(CodeNotJSON, "the line is not one JSON object; send one object per line")
	}
	return members, nil
}

// typeName returns the object's type name, which is stored under the key tag.
func typeName(members []jsonMember, tag string) (string, error) {
	raw, err := findMember(members, tag)
	if err != nil {
		return "", err
	}
	if len(raw) < 2 || raw[0] != '"' {
		return "", errorf(CodeUnknownType, "the JSON object lacks the string field %q, which specifies the type of command or event", tag)
	}
	name, err := unquote(raw[1 : len(raw)-1])
	if err != nil {
		return "", errorf(CodeNotUTF8, "field %q holds a lone surrogate (half of a UTF-16 pair); send whole characters", tag)
	}
	return name, nil
}

// findMember returns the raw value of a key, or nil if it is absent. It rejects duplicate keys, because parsers
// disagree on which one wins.
func findMember(members []jsonMember, key string) ([]byte, error) {
	var value []byte
	for _, m := range members {
		if string(m.key) != key {
			continue
		}
		if value != nil {
			return nil, errorf(CodeBadField, "field %q appears twice", key)
		}
		value = m.value
	}
	return value, nil
}

// withRequestInfo adds the room, ID and tag of a rejected line to err.
func withRequestInfo(err error, members []jsonMember) error {
	e := AsError(err)
	e.Room, e.ID, e.Tag = validStringMember(members, "r", CheckRoomName), validStringMember(members, "id", CheckID), validStringMember(members, "tag", CheckID)
	return e
}

// validStringMember returns the named string member if it passes check, and "" otherwise.
func validStringMember(members []jsonMember, name string, check func(string) error) string {
	s := stringMember(members, name)
	if check(s) != nil {
		return ""
	}
	return s
}

// decodeStruct sets the fields of a struct from the members with matching JSON names. A field of type Fields, which
// must come last, receives the remaining members.
func decodeStruct(v reflect.Value, members []jsonMember) error {
	layout, found := layoutOf(v.Type()), 0
	if len(members) > 0 && string(members[0].key) == "_et" {
		found++ // The type name is not a struct field.
	}
	for i, name := range layout.names {
		raw, err := findMember(members, name)
		if err != nil {
			return err
		}
		if raw != nil {
			found++
		}
		if raw == nil || string(raw) == "null" {
			continue
		}
		if err := decodeValue(v.Field(i), raw, name); err != nil {
			return err
		}
	}
	if layout.hasFields && found < len(members) {
		isKnown := func(name string) bool { return name == "_et" || slices.Contains(layout.names, name) }
		v.Field(len(layout.names)).SetString(string(fieldsWithout(members, isKnown)))
	}
	return nil
}

// structLayout describes a struct on the wire.
type structLayout struct {
	names     []string // the JSON name of each field
	hasFields bool     // the struct ends with a further field of type Fields
}

// layouts holds a *structLayout for each reflect.Type, because reading a struct's tags takes longer than decoding it.
var layouts sync.Map

func layoutOf(t reflect.Type) *structLayout {
	if layout, known := layouts.Load(t); known {
		return layout.(*structLayout)
	}
	layout := &structLayout{}
	for i := range t.NumField() {
		if t.Field(i).Type == fieldsType {
			layout.hasFields = true
			break
		}
		name, _, _ := strings.Cut(t.Field(i).Tag.Get("json"), ",")
		layout.names = append(layout.names, name)
	}
	layouts.Store(t, layout)
	return layout
}

func decodeValue(v reflect.Value, raw []byte, name string) error {
	wrong := func(want string) error {
		return errorf(CodeBadField, "field %q must be %s", name, want)
	}
	switch v.Kind() {
	case reflect.String:
		if raw[0] != '"' {
			return wrong("a string")
		}
		s, err := unquote(raw[1 : len(raw)-1])
		if err != nil {
			return errorf(CodeNotUTF8, "field %q holds a lone surrogate (half of a UTF-16 pair); send whole characters", name)
		}
		v.SetString(s)
	case reflect.Int, reflect.Int64, reflect.Uint64:
		// Accept plain integers only: parsers disagree on whether 1e3 and 1.0 are integers.
		n, err := strconv.ParseUint(string(raw), 10, 64)
		if err != nil || n > MaxSeq {
			return wrong("a whole number from 0 to " + strconv.FormatInt(MaxSeq, 10))
		}
		switch {
		case v.Kind() == reflect.Uint64:
			v.SetUint(n)
		case v.OverflowInt(int64(n)):
			v.SetInt(math.MaxInt) // Clamp counts on platforms with a 32-bit int.
		default:
			v.SetInt(int64(n))
		}
	case reflect.Bool:
		if raw[0] != 't' && raw[0] != 'f' {
			return wrong("true or false")
		}
		v.SetBool(raw[0] == 't')
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		return decodeValue(v.Elem(), raw, name)
	case reflect.Struct:
		if raw[0] != '{' {
			return wrong("an object")
		}
		var scratch [12]jsonMember
		members, err := scanObject(raw, scratch[:0])
		if err != nil {
			return wrong("an object")
		}
		return decodeStruct(v, members)
	case reflect.Slice, reflect.Array:
		if raw[0] != '[' {
			return wrong("an array")
		}
		elements, err := scanElements(raw)
		if err != nil {
			return wrong("an array")
		}
		if v.Kind() == reflect.Slice {
			v.Set(reflect.MakeSlice(v.Type(), len(elements), len(elements)))
		} else if len(elements) != v.Len() {
			return wrong("an array of " + strconv.Itoa(v.Len()))
		}
		for i, e := range elements {
			if err := decodeValue(v.Index(i), e.in(raw), name); err != nil {
				return err
			}
		}
	}
	return nil
}
