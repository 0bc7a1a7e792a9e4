package resources

import (
	"bytes"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"positivity-exchange/resources/textfile"
)

//go:embed rooms.json
var embedded []byte

// maxFileSize is the size limit of a rooms file in bytes, enough for thousands of rooms.
const maxFileSize = 1 << 20

// Room is one entry of a rooms file.
type Room struct {
	Name        string `json:"name"`        // required and unique
	Description string `json:"description"` // optional
}

// Rooms returns the embedded rooms.
func Rooms() ([]Room, error) { return parseRooms(embedded) }

// LoadRooms reads a rooms file.
func LoadRooms(path string) ([]Room, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("cannot open the rooms file: %w", err)
	}
	defer f.Close()
	b, err := io.ReadAll(io.LimitReader(textfile.NewReader(f), maxFileSize+1))
	if err != nil {
		return nil, fmt.Errorf("cannot load the rooms file %s: %w", path, err)
	}
	rooms, err := parseRooms(b)
	if err != nil {
		return nil, fmt.Errorf("cannot load the rooms file %s: %w", path, err)
	}
	return rooms, nil
}

// parseRooms parses a JSON array of {"name", "description"} objects, and strips a leading '#' from names. It rejects
// duplicate names, unknown keys and an empty list. Errors identify the line or entry.
func parseRooms(b []byte) ([]Room, error) {
	if len(b) > maxFileSize {
		return nil, fmt.Errorf("the file is larger than %d bytes", maxFileSize)
	}
	d := json.NewDecoder(bytes.NewReader(b))
	d.DisallowUnknownFields()
	var rooms []Room
	if err := d.Decode(&rooms); err != nil {
		return nil, fmt.Errorf("line %d: not a JSON array of objects with the keys \"name\" and \"description\": %w", errorLine(b, d, err), err)
	}
	if d.More() {
		return nil, errors.New("the file has unexpected data after the array of rooms")
	}
	if len(rooms) == 0 {
		return nil, errors.New("the file lists no rooms; add at least one")
	}
	seen := map[string]bool{}
	for i, r := range rooms {
		r.Name = strings.TrimPrefix(r.Name, "#")
		if r.Name == "" {
			return nil, fmt.Errorf("entry %d: the room has no name", i+1)
		}
		if seen[r.Name] {
			return nil, fmt.Errorf("entry %d: room %q is listed twice", i+1, r.Name)
		}
		seen[r.Name] = true
		rooms[i] = r
	}
	return rooms, nil
}

// errorLine returns the line of b on which decoding failed.
func errorLine(b []byte, d *json.Decoder, err error) int {
	at := d.InputOffset()
	var syntax *json.SyntaxError
	var kind *json.UnmarshalTypeError
	switch {
	case errors.As(err, &syntax):
		at = syntax.Offset
	case errors.As(err, &kind):
		at = kind.Offset
	}
	return 1 + bytes.Count(b[:min(int(at), len(b))], []byte("\n"))
}
