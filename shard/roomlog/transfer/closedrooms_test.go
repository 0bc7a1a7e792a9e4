package transfer

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/memlog"
)

// The export omits the text even if the log has not erased it yet.
func TestClosedRoomsAreExportedWithoutText(t *testing.T) {
	from := newLiveLog(t)
	from.topicsLeft = 1
	from.setTopic()
	export := func() (string, Summary) {
		t.Helper()
		var file bytes.Buffer
		out, err := Export(t.Context(), from, &file, options)
		if err != nil {
			t.Fatal(err)
		}
		return file.String(), out
	}
	hasText := func(file string) bool {
		return strings.Contains(file, `"hi"`) || strings.Contains(file, "topic 3") || strings.Contains(file, "gophers")
	}
	if file, _ := export(); !hasText(file) {
		t.Fatalf("an open room has no text:\n%s", file)
	}
	from.seq++
	closed := comms.Fact{Key: comms.FactClosed, Value: "yes"}
	from.append(roomlog.Record{Room: "go", Seq: from.seq, Kind: roomlog.KindSet, User: "ada", ID: "c", Content: roomlog.SetContent("closed the room", closed)})
	file, out := export()
	if hasText(file) {
		t.Errorf("the export has text:\n%s", file)
	}
	to := memlog.NewStore().Open()
	in, err := Import(t.Context(), to, strings.NewReader(file), options)
	if err != nil || in != out {
		t.Errorf("imported %s of %s: %v", in, out, err)
	}
	if _, info, err := to.Head(t.Context(), from.partition, "go"); err != nil || !info.IsClosed() {
		t.Errorf("the imported room is %+v, %v", info, err)
	}
	if err := from.Erase(t.Context(), from.partition, from.epoch); err != nil {
		t.Fatal(err)
	}
	if again, _ := export(); again != file {
		t.Errorf("after Erase, the export is\n%s\nwant\n%s", again, file)
	}
}

// Older exports contain the text of closed rooms. They can be imported, and the text is then due to be erased.
func TestImportMarksClosedRoomTextForErasure(t *testing.T) {
	from := newLiveLog(t)
	closed := comms.Fact{Key: comms.FactClosed, Value: "yes"}
	var file bytes.Buffer
	e := newExporter(from, &file, options)
	e.opts.applyDefaults()
	from.append(roomlog.Record{Room: "go", Seq: 2, Kind: roomlog.KindSet, User: "ada", ID: "c", Content: roomlog.SetContent("closed the room", closed)})
	if err := e.writeHeader(t.Context()); err != nil {
		t.Fatal(err)
	}
	s := newPartitionSum()
	all, err := consistentReadersOf(t.Context(), from, from.partition)
	if err == nil {
		err = walkInExportOrder(t.Context(), from, from.partition, all,
			func(r roomLine) error { s.addRoom(r); return e.json.Encode(r) },
			func(r *roomlog.Record) error {
				s.addRecord(r)
				return e.json.Encode(recordLine{r.Seq, r.Room, r.Epoch, r.Kind, r.Own, r.User, r.ID, r.Time, r.Content})
			})
	}
	end := s.endLine(from.partition)
	e.total.add(end)
	if err := errors.Join(err, e.json.Encode(end), e.json.Encode(e.total.line()), e.w.Flush()); err != nil {
		t.Fatal(err)
	}
	to := memlog.NewStore().Open()
	if in, err := Import(t.Context(), to, &file, options); err != nil || in != e.total.Summary {
		t.Errorf("imported %s of %s: %v", in, e.total.Summary, err)
	}
	if has, err := to.HasUnerased(t.Context(), from.partition); err != nil || !has {
		t.Errorf("nothing is left to erase: %v", err)
	}
}

// TestDeletedUsersSettingsAreNotExported covers a trimmed personal room, whose settings are in the room's line.
func TestDeletedUsersSettingsAreNotExported(t *testing.T) {
	facts := map[string]string{comms.FactClosed: "yes", comms.FactVisit: "a draft"}
	room := &roomReader{info: roomlog.RoomInfo{Name: "@ada", First: 300, Facts: facts}}
	hideClosedRoomText([]*roomReader{room})
	if got := room.line(0).Facts; len(got) != 1 || got[comms.FactClosed] == "" {
		t.Errorf("got %v, want only that the room is closed", got)
	}
}
