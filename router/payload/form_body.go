package payload

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"mime"
	"mime/multipart"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"positivity-exchange/client/textio"
	"positivity-exchange/resources/textfile"
)

// maxFields is how many fields and files a form may have.
const maxFields = 200

var (
	errManyFields = fmt.Errorf("%w: the form has more than %d fields; send them in several requests", ErrTooLarge, maxFields)
	errBinary     = errors.New("the content is not UTF-8 text, and px does not store files; send text or a link")

	payloadFields = []string{"payload", "payload_json", "data"} // form fields that contain the whole message, usually as JSON

	fieldName = regexp.MustCompile(`^[A-Za-z_][\w.%\[\]-]{0,63}=`)
	logfmt    = regexp.MustCompile(`\s\w+=`)

	formText  = regexp.MustCompile(`^[^\s=&:/{"]+(=[^&\n]*)?&\S`) // begins with a field, and has another
	fieldWord = regexp.MustCompile(`(?:^|&)[^\s=&]+=[^\s&]+`)     // a field's name, and the first word of its value
)

// content is what a request body contains once any form encoding (URL-encoded or multipart) is removed.
type content struct {
	text   string   // plain text or JSON
	fields []*value // form fields other than the one that supplied text
	files  []string // the files of a multipart form, ready for display

	hasUnfencedFile bool // a file contains a code fence, so no code block can hold it
}

// unwrapForm removes the form from a body. Content types are unreliable: curl declares any text as a form, and other
// senders declare plain text as JSON. So a body is a URL-encoded form only if it has that shape and a known field.
func unwrapForm(req *http.Request, body []byte) (c content, err error) {
	mediaType, params := contentType(req.Header.Get("Content-Type"))
	if strings.HasPrefix(mediaType, "multipart/") {
		c, err = readMultipart(body, params["boundary"], params["charset"])
	} else {
		c.text = strings.TrimRight(string(body), " \t\r\n")
		if mediaType == "application/x-www-form-urlencoded" || strings.HasPrefix(c.text, "payload={") || strings.HasPrefix(c.text, "payload=%7B") {
			if c.fields = splitForm(c.text, params["charset"]); c.fields != nil {
				c.text = ""
			} else {
				c.text = maskFormText(c.text)
			}
		}
	}
	if len(c.fields) > maxFields {
		return c, errManyFields
	}
	if i := slices.IndexFunc(c.fields, isPayload); i >= 0 {
		c.text = c.fields[i].text
		c.fields = slices.Delete(c.fields, i, i+1)
	}
	for _, field := range c.fields {
		field.text = textio.Displayed(field.text)
	}
	return c, err
}

// contentType parses a Content-Type header. A malformed one counts as missing.
func contentType(header string) (mediaType string, params map[string]string) {
	mediaType, params, _ = mime.ParseMediaType(header) // a malformed header counts as missing
	return mediaType, params
}

func isPayload(field *value) bool { return slices.Contains(payloadFields, field.key) }

// splitForm returns the fields of a URL-encoded form, or nil if text is not one. Scripts often leave values unencoded, so
// "&" ends a value only if a field name follows and it is outside JSON and URLs. It stops after maxFields+1 fields.
func splitForm(text, charset string) (fields []*value) {
	known := false
	for rest := text; rest != "" && len(fields) <= maxFields; {
		name := fieldName.FindString(rest)
		if name == "" {
			return nil
		}
		field := &value{kind: kindString, key: unescape(strings.TrimSuffix(name, "="), charset)}
		rest = rest[len(name):]
		end := 0
		if isPayload(field) && !known {
			end = jsonEnd(rest)
		}
		if end > 0 {
			field.text, known = rest[:end], true
		} else {
			end = valueEnd(rest)
			raw := rest[:end]
			if len(fields) == 0 && end == len(rest) && logfmt.MatchString(raw) {
				return nil // a log line such as "msg=done level=info"
			}
			field.text = unescape(raw, charset)
			known = known || field.key == "title" || slices.Contains(textFields, field.key) || isPayload(field) && !strings.ContainsAny(raw, " \n")
		}
		fields, rest = append(fields, field), strings.TrimPrefix(rest[end:], "&")
	}
	if !known {
		return nil
	}
	return fields
}

// maskFormText masks the credentials in a form that is posted as plain text. The rest stays as it was sent.
func maskFormText(text string) string {
	if !formText.MatchString(text) {
		return text
	}
	return fieldWord.ReplaceAllStringFunc(text, func(field string) string {
		if name, _, _ := strings.Cut(field, "="); credentialKey.MatchString(unescape(name, "")) {
			return name + "=…"
		}
		return field
	})
}

// jsonEnd returns the length of the JSON object at the start of rest, or 0 if there is none. rest is the unparsed
// remainder of a form whose sender may not have URL-encoded its values.
func jsonEnd(rest string) int {
	if !strings.HasPrefix(strings.TrimSpace(rest), "{") {
		return 0
	}
	if repairJSON(rest) != nil {
		return len(rest)
	}
	decoder := json.NewDecoder(strings.NewReader(rest))
	if decoder.Decode(new(json.RawMessage)) != nil || !strings.HasPrefix(rest[decoder.InputOffset():], "&") {
		return 0
	}
	return int(decoder.InputOffset())
}

// valueEnd returns the length of the value at the start of rest, which is the unparsed remainder of a URL-encoded form.
func valueEnd(rest string) int {
	inURL, inQuery := false, false
	for i := range len(rest) {
		switch rest[i] {
		case ' ', '\t', '\n':
			inURL, inQuery = false, false
		case ':':
			inURL = inURL || strings.HasPrefix(rest[i:], "://")
		case '?':
			inQuery = inURL
		case '&':
			if !inQuery && (i == len(rest)-1 || fieldName.MatchString(rest[i+1:min(len(rest), i+66)])) {
				return i
			}
		}
	}
	return len(rest)
}

// unescape decodes a form value, unless the sender has evidently not encoded it.
func unescape(raw, charset string) string {
	if strings.ContainsAny(raw, " \t\n") || strings.HasPrefix(raw, "http://") || strings.HasPrefix(raw, "https://") {
		return raw
	}
	if text, err := url.QueryUnescape(raw); err == nil {
		if text, err := textfile.Decode([]byte(text), charset); err == nil {
			return string(text)
		}
	}
	return raw
}

// readMultipart reads a multipart form. Text files are displayed. Other files are listed as not stored, so that an
// attached screenshot does not get its alert rejected.
func readMultipart(body []byte, boundary, charset string) (c content, err error) {
	reader := multipart.NewReader(bytes.NewReader(body), boundary)
	hasText := false
	for len(c.fields)+len(c.files) <= maxFields {
		part, err := reader.NextPart()
		if err == io.EOF { // a truncated form gives a wrapped EOF
			if !hasText && len(c.files) > 0 {
				return c, errBinary
			}
			return c, nil
		}
		var data []byte
		if err == nil {
			data, err = io.ReadAll(part)
		}
		if err != nil {
			return c, fmt.Errorf("cannot read the multipart form: %w", err)
		}
		_, params := contentType(part.Header.Get("Content-Type"))
		data, err = textfile.Decode(data, cmp.Or(params["charset"], charset))
		text, isText := strings.TrimRight(string(data), "\r\n"), err == nil
		field := &value{kind: kindString, key: part.FormName(), text: text}
		switch name := oneLine(part.FileName()); {
		case !isText && name == "":
			return c, errBinary
		case !isText:
			c.files = append(c.files, name+" (not stored: px accepts only text)")
		case name == "" || isPayload(field) && repairJSON(text) != nil:
			c.fields = append(c.fields, field)
		case strings.Contains(text, fence):
			c.files, c.hasUnfencedFile = append(c.files, name+":\n"+textio.Displayed(text)), true
		default:
			c.files = append(c.files, name+":\n"+fenced(cmp.Or(textio.Displayed(text), "(empty)")))
		}
		hasText = hasText || isText
	}
	return c, errManyFields
}
