package sqlitelog

import (
	"database/sql"
	"testing"

	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/roomlogtest"
)

// TestErasedTextIsInNoFile scans the files while the log is still open.
func TestErasedTextIsInNoFile(t *testing.T) {
	dir := t.TempDir()
	l := open(t, dir)
	stays, goes := roomlogtest.WriteAndDelete(t, l, 7)
	roomlogtest.Erase(t, l, 7, 1)
	if n, example := roomlogtest.FindInFiles(t, goes, dir); n > 0 {
		t.Errorf("%d of %d deleted texts are still there: %s", n, len(goes), example)
	}
	if n, _ := roomlogtest.FindInFiles(t, stays, dir); n != len(stays) {
		t.Errorf("only %d of %d undeleted texts remain", n, len(stays))
	}
}

// A read transaction in progress still needs the old contents of the file.
func TestErasingWaitsForReaders(t *testing.T) {
	dir := t.TempDir()
	l := open(t, dir)
	_, goes := roomlogtest.WriteAndDelete(t, l, 7)
	db, err := sql.Open("sqlite", dataSourceName(l.fileOf(7).path, l.sync))
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	reading, err := db.BeginTx(t.Context(), &sql.TxOptions{ReadOnly: true})
	if err != nil {
		t.Fatal(err)
	}
	var n int
	if err := reading.QueryRow("SELECT count(*) FROM records").Scan(&n); err != nil {
		t.Fatal(err)
	}
	if err := l.Erase(t.Context(), 7, 1); err == nil {
		t.Error("Erase succeeded during a read transaction")
	}
	if err := reading.Rollback(); err != nil {
		t.Fatal(err)
	}
	if err := l.Erase(t.Context(), 7, 1); err != nil {
		t.Fatal(err)
	}
	if n, example := roomlogtest.FindInFiles(t, goes, dir); n > 0 {
		t.Errorf("%d of %d deleted texts are still there: %s", n, len(goes), example)
	}
}

func TestOnlyLostTextCausesRewrite(t *testing.T) {
	l, ctx := open(t, t.TempDir()), t.Context()
	own, err := l.Acquire(ctx, 7, roomlog.Owner{}, roomlog.Owner{Boot: "b1"})
	if err != nil {
		t.Fatal(err)
	}
	posted := roomlog.Record{Room: "go", Seq: 1, Kind: roomlog.KindMessage, Own: true, Content: "Well ▉"}
	for i, step := range []struct {
		records  []roomlog.Record
		rewrites bool
	}{
		{[]roomlog.Record{{Room: "go", Kind: roomlog.KindCreated}, posted}, false},
		{[]roomlog.Record{posted.WithText("Well, yes")}, false},
		{[]roomlog.Record{posted.WithText("Well, no")}, true},
	} {
		if err := l.Append(ctx, 7, own.Epoch, step.records); err != nil {
			t.Fatal(err)
		}
		if size := l.RewriteSize(ctx, 7); (size > 0) != step.rewrites {
			t.Errorf("after step %d: RewriteSize = %d, want a rewrite: %t", i, size, step.rewrites)
		}
	}
}
