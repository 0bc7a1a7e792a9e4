// Package plan reads and writes the plan of an import: a table with the operator's choices for each user and channel.
// Operators edit it in text editors and spreadsheets, so it is read in any encoding, with any common separator, and with
// its rows and columns in any order. The package does no I/O.
package plan

import (
	"bytes"
	"cmp"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"positivity-exchange/resources/textfile"
)

// Kinds of line. The kind is the prefix of the line's ID, which also stops spreadsheets from rounding numeric IDs.
const (
	Server  = "server"
	User    = "user"
	Channel = "channel"

	// A later import adds these lines for the users who have lost access in the exported chat.
	Deactivated = "deactivated" // followed by a user's ID
	Member      = "member"      // followed by a channel's ID, a slash and a px name
)

// Words of an action.
const (
	Undecided = "?"
	Import    = "import"
	Block     = "block"
	Merge     = "merge"
	Skip      = "skip"
	Redate    = "redate"
	Public    = "public"
	Private   = "private" // for a channel, followed by ":" and the owner
	Keep      = "keep"
	Remove    = "remove"
)

// verbsByKind returns the kinds of line, each with its actions.
func verbsByKind() map[string][]string {
	return map[string][]string{
		Server: {Private, Keep}, User: {Import, Block, Merge}, Channel: {Import, Skip, Public},
		Deactivated: {Block, Keep}, Member: {Remove, Keep},
	}
}

// Line is one row of the plan.
type Line struct {
	Kind, ID          string
	SourceName, Email string // for the operator's information only
	Name              string // the name in px
	Action            Action
	Note              string   // px's explanation of the action
	extra             []string // cells in columns that the operator has added
}

// Action is the operator's choice for a line.
type Action struct {
	Verb      string // one of the words except Undecided and Redate; "" if there is none
	Owner     string // for a private channel
	Redate    bool
	Undecided bool
}

func (a Action) String() string {
	words := strings.TrimSuffix(a.Verb+":"+a.Owner, ":")
	if a.Verb == Import && (a.Redate || a.Undecided) {
		words = ""
	}
	if a.Redate {
		words += " " + Redate
	}
	if a.Undecided {
		words += " " + Undecided
	}
	return strings.TrimSpace(words)
}

// parseAction parses the action of a line of the given kind. An empty action is undecided.
func parseAction(kind, text string) (a Action, err error) {
	verbs := verbsByKind()[kind]
	text = ownerSeparator.ReplaceAllString(strings.ToLower(text), ":")
	for word := range strings.FieldsSeq(strings.ReplaceAll(text, ",", " ")) {
		owner, isPrivate := strings.CutPrefix(word, Private+":")
		switch {
		case word == Undecided:
			a.Undecided = true
		case word == Redate && kind == Channel:
			a.Redate = true
		case a.Verb == "" && isPrivate && owner != "" && kind == Channel:
			a.Verb, a.Owner = Private, owner
		case a.Verb == "" && slices.Contains(verbs, word):
			a.Verb = word
		default:
			if kind == Channel {
				verbs = append(verbs, Private+":OWNER", Redate)
			}
			return a, fmt.Errorf("%q is not an action for a %s line: use one of %s", text, kind, strings.Join(verbs, ", "))
		}
	}
	a.Undecided = a.Undecided || a.Verb == "" && !a.Redate
	return a, nil
}

var ownerSeparator = regexp.MustCompile(`\s*:\s*@?`)

// Plan is a list of lines.
type Plan struct {
	Lines []*Line
	byID  map[string]*Line
	extra []string // headings of the columns that the operator has added
	comma rune     // the separator with which the file was saved; 0 for a new plan
}

func key(kind, id string) string { return strings.ToLower(kind + ":" + id) }

// Find returns the line for a user or channel, or nil.
func (p *Plan) Find(kind, id string) *Line { return p.byID[key(kind, escapeID(id))] }

// Add appends a line, and returns it.
func (p *Plan) Add(kind, id string) *Line {
	l := &Line{Kind: kind, ID: escapeID(id)}
	p.add(l)
	return l
}

func (p *Plan) add(l *Line) {
	if p.byID == nil {
		p.byID = map[string]*Line{}
	}
	p.Lines, p.byID[key(l.Kind, l.ID)] = append(p.Lines, l), l
}

var (
	unsafeInID = regexp.MustCompile(`[^\w./+-]+`)
	validID    = regexp.MustCompile(`^[\w./+%-]*$`)
)

// escapeID encodes the characters that might not survive a spreadsheet.
func escapeID(id string) string {
	return unsafeInID.ReplaceAllStringFunc(id, func(text string) string { return fmt.Sprintf("%%%x", text) })
}

// columns are the headings of the plan.
var columns = []string{"source ID", "source name", "email", "px name", "action", "note"}

// Indexes in columns.
const (
	columnID = iota
	columnSourceName
	columnEmail
	columnName
	columnAction
	columnNote
)

// namePrefix protects a name that a spreadsheet would convert to a number, date or truth value, such as 007 or dec-1.
const namePrefix = "name:"

var convertible = regexp.MustCompile(`^(?:[0-9-]|(?:true|false|wahr|falsch|vrai|faux)$|` +
	`(?:jan|ene|gen|fe[bv]|mar|mrz|a[pvb]r|ma[giy]|mei|ju[iln]|giu|lug|a[ou][gu]|ago|se[pt]|o[cktu]t|nov|de[cz]|dic)[a-z]*-?[0-9][0-9-]*$)`)

// Bytes returns the plan as UTF-8. A new plan is tab-separated.
func (p *Plan) Bytes() []byte {
	rows := [][]string{slices.Concat(columns, p.extra)}
	for _, l := range p.Lines {
		name := l.Name
		if convertible.MatchString(name) {
			name = namePrefix + name
		}
		cells := []string{l.Kind + ":" + l.ID, asText(l.SourceName), asText(l.Email), name, l.Action.String(), asText(l.Note)}
		rows = append(rows, append(cells, l.extra...))
	}
	var b bytes.Buffer
	w := csv.NewWriter(&b)
	w.Comma = cmp.Or(p.comma, '\t')
	w.WriteAll(rows) //nolint:errcheck // a bytes.Buffer never fails
	return b.Bytes()
}

// asText returns a user's text as one printable line that a spreadsheet does not run as a formula.
func asText(text string) string {
	text = strings.Map(func(r rune) rune {
		if r < ' ' || r >= 0x7f && r < 0xa0 || r == '"' {
			return ' '
		}
		return r
	}, text)
	text = strings.Join(strings.Fields(text), " ")
	if text != "" && strings.ContainsRune("=+-@", rune(text[0])) {
		return "'" + text
	}
	return text
}

// Parse reads a plan. An empty file is an empty plan.
func Parse(file []byte) (*Plan, error) {
	if bytes.HasPrefix(file, []byte("PK\x03")) || bytes.HasPrefix(file, []byte("\xd0\xcf\x11\xe0")) {
		return nil, errors.New("the file is a workbook: save it as tab-separated text or as CSV")
	}
	// Spreadsheets save in legacy encodings. All choices are ASCII, and px fills in the other columns again.
	decoded, _ := textfile.Decode(file, "")
	decoded = bytes.ToValidUTF8(decoded, []byte("\uFFFD"))
	if err := textfile.Check(decoded, 1); err != nil {
		return nil, err
	}
	text := strings.NewReplacer("\r\n", "\n", "\r", "\n", "\x1a", "").Replace(string(decoded))
	if strings.TrimSpace(text) == "" {
		return &Plan{}, nil
	}
	for _, separator := range "\t,;|" {
		if p, err := parseTable(text, separator); p != nil || err != nil {
			return p, err
		}
	}
	return nil, fmt.Errorf("no line has the headings %q, %q and %q, separated by tabs, commas or semicolons",
		columns[columnID], columns[columnName], columns[columnAction])
}

var startsLine = regexp.MustCompile(`(?im)^\W*(?:` + strings.Join([]string{Server, User, Channel, Deactivated, Member}, "|") + `):`)

// parseTable returns nil without an error if the headings do not use the separator.
func parseTable(text string, separator rune) (*Plan, error) {
	r := csv.NewReader(strings.NewReader(text))
	r.Comma, r.FieldsPerRecord, r.LazyQuotes = separator, -1, true
	var rows [][]string
	var numbers []int
	for {
		row, err := r.Read()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return nil, err
		}
		for i, cell := range row {
			row[i] = strings.Trim(cell, " \t\u00a0\u200b\ufeff")
		}
		number, _ := r.FieldPos(0)
		rows, numbers = append(rows, row), append(numbers, number)
	}
	first := slices.IndexFunc(rows, isHeader)
	if first < 0 {
		return nil, nil
	}
	p, header := &Plan{comma: separator}, rows[first]
	for i, heading := range header {
		if columnOf(heading) < 0 {
			p.extra = append(p.extra, heading)
		} else if slices.IndexFunc(header, func(other string) bool { return columnOf(other) == columnOf(heading) }) < i {
			return nil, fmt.Errorf("line %d: two columns have the heading %q", numbers[first], heading)
		}
	}
	for i, row := range rows {
		// Sorting may have moved lines above the headings. Other text there is a title.
		if isHeader(row) || i < first && !slices.ContainsFunc(row, startsLine.MatchString) {
			continue
		}
		if err := p.addRow(header, row); err != nil {
			return nil, fmt.Errorf("line %d: %w", numbers[i], err)
		}
	}
	return p, nil
}

// columnOf returns the index of a heading in columns, or -1.
func columnOf(heading string) int {
	heading = strings.Join(strings.Fields(strings.NewReplacer("_", " ", "-", " ").Replace(heading)), " ")
	return slices.IndexFunc(columns, func(column string) bool { return strings.EqualFold(column, heading) })
}

func isHeader(row []string) bool {
	has := func(column int) bool {
		return slices.ContainsFunc(row, func(heading string) bool { return columnOf(heading) == column })
	}
	return has(columnID) && has(columnName) && has(columnAction)
}

func (p *Plan) addRow(header, row []string) (err error) {
	cells := make([]string, len(columns))
	l := &Line{}
	for i, cell := range row {
		if _, rest, _ := strings.Cut(cell, "\n"); startsLine.MatchString(rest) {
			return errors.New("a quotation mark is not closed")
		}
		if i < len(header) && columnOf(header[i]) >= 0 {
			cells[columnOf(header[i])] = cell
		} else {
			l.extra = append(l.extra, cell)
		}
	}
	id := cells[columnID]
	if strings.HasPrefix(id, "#") || id+cells[columnName]+cells[columnAction] == "" {
		return nil
	}
	kind, id, found := strings.Cut(id, ":")
	l.Kind, l.ID = strings.ToLower(kind), id
	if !found || verbsByKind()[l.Kind] == nil || !validID.MatchString(id) {
		return fmt.Errorf("%q is not a source ID such as user:U123; check that the line has the same separators as the headings", cells[columnID])
	}
	l.SourceName, l.Email, l.Note = cells[columnSourceName], cells[columnEmail], cells[columnNote]
	name, protected := strings.CutPrefix(strings.ToLower(cells[columnName]), namePrefix)
	l.Name = strings.TrimLeft(name, "@#")
	if !protected && convertible.MatchString(name) {
		return fmt.Errorf("a spreadsheet may have changed the name %q; if it is correct, write %s%s", name, namePrefix, name)
	}
	if l.Action, err = parseAction(l.Kind, cells[columnAction]); err != nil {
		return err
	}
	earlier := cmp.Or(p.byID[key(l.Kind, l.ID)], l)
	if earlier.Name != l.Name || earlier.Action != l.Action {
		return fmt.Errorf("%s has two lines with different choices: remove one", cells[columnID])
	}
	if earlier == l {
		p.add(l)
	}
	return nil
}
