package web

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"
)

// TestCachedRowsMatchRenderedRows renders variants of one message, as the pages of different users would.
func TestCachedRowsMatchRenderedRows(t *testing.T) {
	templates, err := parseTemplates()
	if err != nil {
		t.Fatal(err)
	}
	s := &session{handler: &Handler{templates: templates}}
	for range 2 {
		for name, change := range map[string]func(*row){
			"plain":            func(*row) {},
			"own":              func(r *row) { r.SentAs, r.Editable, r.Stored = "id", true, true },
			"mention":          func(r *row) { r.Mention = true },
			"other room":       func(r *row) { r.Text = "private" },
			"other time zone":  func(r *row) { r.Time = "18:00" },
			"reply":            func(r *row) { r.Quote = quote{Seq: 1, Author: "bob", Text: "question"} },
			"reaction":         func(r *row) { r.Reactions = []reaction{{Mine: true}} },
			"other's reaction": func(r *row) { r.Reactions = []reaction{{}} },
			"other reactor":    func(r *row) { r.Reactions = []reaction{{Names: "bob"}} },
		} {
			r := row{plainRow: plainRow{ID: "m2-0", Seq: 2, Kind: "message", User: "ada", Author: "ada", Text: "hello", Time: "12:00"}}
			change(&r)
			if got, want := s.rowHTML(r).html, s.html("row", r); got != want {
				t.Errorf("%s: got %s, want %s", name, got, want)
			}
		}
	}
	if n := len(s.handler.rows.values); n != 9 {
		t.Errorf("%d rows are cached, want 9", n)
	}
}

func TestCachedRoomListMatchesRenderedList(t *testing.T) {
	templates, err := parseTemplates()
	if err != nil {
		t.Fatal(err)
	}
	s := &session{handler: &Handler{templates: templates}}
	direct := roomItem{Name: "dm", Title: "bob", Face: face{User: "bob", Name: "<b>Bob</b>"}}
	for _, badge := range []string{"", "1", "2", ""} {
		room := roomItem{Name: "go", Title: "go", Icon: "hash", Badge: badge}
		for _, item := range []roomItem{room, direct} {
			if got, want := s.roomHTML("room", item), s.html("room", item); got != want {
				t.Errorf("badge %q: got %s, want %s", badge, got, want)
			}
		}
		if got, want := s.roomHTML("header", room), s.html("header", room); got != want {
			t.Errorf("header: got %s, want %s", got, want)
		}
	}
}

func TestRowCacheIsLimitedInSizeAndAge(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c rowCache[plainRow, renderedRow]
		var r plainRow
		for i := range 10 {
			r.ID = fmt.Sprint(i)
			if c.put(r, renderedRow{}, rowCacheBytes/4); len(c.values) > 4 {
				t.Fatalf("the cache holds %d rows, want at most 4", len(c.values))
			}
		}
		if _, cached := c.get(r); !cached {
			t.Error("the newest row is not cached")
		}
		time.Sleep(rowCacheLifetime + time.Second)
		if _, cached := c.get(r); cached {
			t.Error("a row is still cached after its lifetime")
		}
	})
}
