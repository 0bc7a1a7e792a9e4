package comms

import (
	"reflect"
	"strconv"
	"strings"
)

// AppendCommand appends c as one line with CR LF.
func AppendCommand(dst []byte, c Command) []byte {
	if m, ok := c.(SendMessage); ok && m.ID == "" {
		// A message without an ID uses the encoding of the original protocol.
		dst = append(dst, `{"_ct":"send_message","r":`...)
		dst = appendString(dst, m.Room)
		dst = append(dst, `,"c":`...)
		dst = appendString(dst, m.Content)
		return append(dst, "}\r\n"...)
	}
	return appendLine(dst, "_ct", c.CommandType(), reflect.ValueOf(c))
}

// AppendEvent appends e as one line with CR LF. For a UserMessage see AppendMessage.
func AppendEvent(dst []byte, e Event) []byte {
	switch e := e.(type) {
	case UserMessage:
		return AppendMessage(dst, &e)
	case UserJoinedRoom:
		if e.Epoch == 0 {
			// An event without an epoch uses the encoding of the original protocol.
			dst = append(dst, `{"_et":"user_joined_room","r":`...)
			dst = appendString(dst, e.Room)
			dst = append(dst, `,"us":`...)
			dst = appendValue(dst, reflect.ValueOf(e.Users))
			return append(dst, "}\r\n"...)
		}
	}
	return appendLine(dst, "_et", e.EventType(), reflect.ValueOf(e))
}

// AppendAnswer is like AppendEvent, but adds the tag of the command that e responds to, unless tag is "". The event
// must not have a tag of its own.
func AppendAnswer(dst []byte, e Event, tag string) []byte {
	dst = AppendEvent(dst, e)
	if tag == "" {
		return dst
	}
	dst = append(dst[:len(dst)-len("}\r\n")], `,"tag":`...)
	return append(appendString(dst, tag), "}\r\n"...)
}

// AppendMessage appends m as one line with CR LF, in the legacy encoding if Seq is 0. It is the hot path of fan-out,
// and allocates only to grow dst.
func AppendMessage(dst []byte, m *UserMessage) []byte {
	dst = append(dst, `{"_et":"user_message","r":`...)
	dst = appendString(dst, m.Room)
	dst = append(dst, `,"u":`...)
	dst = appendString(dst, m.User)
	dst = append(dst, `,"c":`...)
	dst = appendString(dst, m.Content)
	if m.Seq != 0 {
		dst = append(dst, `,"id":`...)
		dst = appendString(dst, m.ID)
		dst = append(dst, `,"seq":`...)
		dst = strconv.AppendUint(dst, m.Seq, 10)
		dst = append(dst, `,"epoch":`...)
		dst = strconv.AppendUint(dst, m.Epoch, 10)
		dst = append(dst, `,"t":`...)
		dst = strconv.AppendInt(dst, m.Time, 10)
	}
	if m.Own {
		dst = append(dst, `,"own":true`...)
	}
	if m.Taken {
		dst = append(dst, `,"taken":true`...)
	}
	if m.Fields != "" {
		dst = append(dst, ',')
		dst = append(dst, m.Fields...)
	}
	return append(dst, "}\r\n"...)
}

func appendLine(dst []byte, tag, name string, v reflect.Value) []byte {
	dst = append(dst, `{"`...)
	dst = append(dst, tag...)
	dst = append(dst, `":"`...)
	dst = append(dst, name...)
	dst = append(dst, '"')
	dst = appendFields(dst, v, true)
	return append(dst, "}\r\n"...)
}

// appendFields appends a struct's fields in declaration order. If comma is true, a comma precedes the first field.
func appendFields(dst []byte, v reflect.Value, comma bool) []byte {
	t := v.Type()
	for i := range t.NumField() {
		name, options, _ := strings.Cut(t.Field(i).Tag.Get("json"), ",")
		field := v.Field(i)
		if field.Type() == fieldsType {
			if field.Len() > 0 {
				dst = append(append(dst, ','), field.String()...)
			}
			continue
		}
		if options != "" && (field.IsZero() || field.Kind() == reflect.Slice && field.Len() == 0) {
			continue
		}
		if comma {
			dst = append(dst, ',')
		}
		comma = true
		dst = append(dst, '"')
		dst = append(dst, name...)
		dst = append(dst, `":`...)
		dst = appendValue(dst, field)
	}
	return dst
}

func appendValue(dst []byte, v reflect.Value) []byte {
	switch v.Kind() {
	case reflect.String:
		return appendString(dst, v.String())
	case reflect.Int, reflect.Int64:
		return strconv.AppendInt(dst, v.Int(), 10)
	case reflect.Uint64:
		return strconv.AppendUint(dst, v.Uint(), 10)
	case reflect.Bool:
		return strconv.AppendBool(dst, v.Bool())
	case reflect.Pointer:
		return appendValue(dst, v.Elem())
	case reflect.Slice, reflect.Array:
		dst = append(dst, '[')
		for i := range v.Len() {
			if i > 0 {
				dst = append(dst, ',')
			}
			dst = appendValue(dst, v.Index(i))
		}
		return append(dst, ']')
	case reflect.Struct:
		dst = append(dst, '{')
		dst = appendFields(dst, v, false)
		return append(dst, '}')
	}
	panic("comms: no wire form for " + v.Kind().String()) // A wire type has a field of an unsupported kind; the golden test catches this.
}

const hexDigits = "0123456789abcdef"

// appendString quotes s exactly as the legacy server does: it escapes only quotes, backslashes and control characters
// below 0x20.
func appendString(dst []byte, s string) []byte {
	dst = append(dst, '"')
	start := 0
	for i := 0; i < len(s); i++ {
		c := s[i]
		if c >= 0x20 && c != '"' && c != '\\' {
			continue
		}
		dst = append(dst, s[start:i]...)
		start = i + 1
		switch c {
		case '"', '\\':
			dst = append(dst, '\\', c)
		case '\b':
			dst = append(dst, `\b`...)
		case '\f':
			dst = append(dst, `\f`...)
		case '\n':
			dst = append(dst, `\n`...)
		case '\r':
			dst = append(dst, `\r`...)
		case '\t':
			dst = append(dst, `\t`...)
		default:
			dst = append(dst, `\u00`...)
			dst = append(dst, hexDigits[c>>4], hexDigits[c&15])
		}
	}
	dst = append(dst, s[start:]...)
	return append(dst, '"')
}
