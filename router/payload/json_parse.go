package payload

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"positivity-exchange/client/textio"
)

// Limits on the structure of a body. A small value costs far more memory than its bytes, so the size limit is not enough.
const (
	maxDepth  = 32      // levels of nested objects and arrays
	maxItems  = 5000    // values in one object or array, such as alerts
	maxValues = 100_000 // values in a body; 1 MiB of real alerts has about 60,000
)

// kind is the type of a JSON value.
type kind byte

const (
	kindNull kind = iota
	kindString
	kindNumber
	kindBool
	kindObject
	kindArray
)

// value is a JSON value that keeps the order of its members. The code for each payload format consumes the members that
// it understands (see take). The remaining members are displayed generically, so that an unknown field is never lost.
// All methods accept a nil value.
type value struct {
	key   string // the name of this value in its object
	text  string // the value as text, if it is a string, number or boolean
	items []*value
	kind  kind
	taken bool
}

// repairJSON returns text as valid JSON, or nil if it is not a JSON object or array. Shell scripts put raw newlines
// and tabs into strings and Slack accepts that, so these are escaped.
func repairJSON(text string) []byte {
	text = strings.TrimSpace(text)
	if !strings.HasPrefix(text, "{") && !strings.HasPrefix(text, "[") {
		return nil
	}
	if raw := []byte(text); json.Valid(raw) {
		return raw
	}
	var raw []byte
	inString, escaped := false, false
	for _, c := range []byte(text) {
		if inString && c < ' ' {
			raw = fmt.Appendf(raw, `\u%04x`, c)
		} else {
			raw = append(raw, c)
		}
		inString, escaped = inString != (c == '"' && !escaped), c == '\\' && !escaped
	}
	if !json.Valid(raw) {
		return nil
	}
	return raw
}

// parseJSON parses valid JSON. It stops at the first value that exceeds a limit.
func parseJSON(raw []byte) (*value, error) {
	p := parser{Decoder: json.NewDecoder(bytes.NewReader(raw))}
	p.UseNumber()
	return p.parse(0)
}

type parser struct {
	*json.Decoder
	values int
}

func (p *parser) parse(depth int) (*value, error) {
	if p.values++; p.values > maxValues {
		return nil, fmt.Errorf("%w: the JSON has more than %d values; send it in several requests", ErrTooLarge, maxValues)
	}
	token, err := p.Token()
	switch token := token.(type) {
	case string:
		// Each value is filtered separately, because a carriage return must not erase the label in front of it.
		return &value{kind: kindString, text: textio.Displayed(token)}, nil
	case json.Number:
		return &value{kind: kindNumber, text: token.String()}, nil
	case bool:
		return &value{kind: kindBool, text: fmt.Sprint(token)}, nil
	case json.Delim:
		if token == '{' {
			return p.parseItems(&value{kind: kindObject}, depth+1)
		}
		return p.parseItems(&value{kind: kindArray}, depth+1)
	}
	return &value{}, err
}

func (p *parser) parseItems(v *value, depth int) (*value, error) {
	if depth > maxDepth {
		return nil, fmt.Errorf("%w: the JSON is nested more than %d levels deep; flatten it", ErrTooLarge, maxDepth)
	}
	for p.More() {
		if len(v.items) == maxItems {
			return nil, fmt.Errorf("%w: a JSON array or object has more than %d items; send them in several requests", ErrTooLarge, maxItems)
		}
		key := ""
		if v.kind == kindObject {
			token, err := p.Token()
			if err != nil {
				return nil, err
			}
			key, _ = token.(string)
		}
		item, err := p.parse(depth)
		if err != nil {
			return nil, err
		}
		item.key = textio.Displayed(key)
		v.items = append(v.items, item)
	}
	_, err := p.Token() // the closing bracket
	return v, err
}

func (v *value) is(k kind) bool { return v != nil && v.kind == k }

// str returns the text of a string, number or boolean, and "" for other values.
func (v *value) str() string {
	if v == nil {
		return ""
	}
	return v.text
}

// unconsumed returns the object members or array elements that take has not consumed.
func (v *value) unconsumed() []*value {
	if v == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(v.items), func(item *value) bool { return item.taken })
}

// get returns the object member with the given key, or nil if it is missing or take has consumed it. Like
// encoding/json, it ignores case.
func (v *value) get(key string) *value {
	if v.is(kindObject) {
		for _, item := range v.items {
			if !item.taken && strings.EqualFold(item.key, key) {
				return item
			}
		}
	}
	return nil
}

// take returns an object member and marks it as consumed, so that get and unconsumed skip it.
func (v *value) take(key string) *value {
	item := v.get(key)
	if item != nil {
		item.taken = true
	}
	return item
}

// takeText consumes the first of the named members that is a non-empty scalar, and returns its text. Objects and
// arrays are not consumed.
func (v *value) takeText(keys ...string) string {
	for _, key := range keys {
		if v.get(key).str() != "" {
			return v.take(key).text
		}
	}
	return ""
}

// discard marks the members named in a space-separated list as consumed, so that they are not displayed.
func (v *value) discard(keys string) {
	for key := range strings.FieldsSeq(keys) {
		v.take(key)
	}
}
