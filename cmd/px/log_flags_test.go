package main

import (
	"errors"
	"log/slog"
	"strings"
	"testing"
)

func TestJSONLogHidesPrivateRooms(t *testing.T) {
	room := "board~k3f9q2x7"
	var out strings.Builder
	logger := slog.New(slog.NewJSONHandler(&out, &slog.HandlerOptions{ReplaceAttr: editJSONLogAttr}))
	logger.Info("opened", "room", room, "err", errors.New(room), "list", []string{room}, "nested", struct{ Room *string }{&room})
	if got := out.String(); strings.Contains(got, "board") || !strings.Contains(got, `"level":"INFO"`) {
		t.Errorf("got %s, want a record without the room's name", got)
	}
}
