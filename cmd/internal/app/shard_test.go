package app

import (
	"context"
	"errors"
	"testing"

	"positivity-exchange/shard/roomlog"
)

// unwritableLog is a room log that fails CheckWritable.
type unwritableLog struct{ roomlog.Log }

var errUnwritable = errors.New("the room files cannot be written")

func (unwritableLog) CheckWritable(context.Context) error { return errUnwritable }

// TestShardRequiresWritableLog matters because the shard would become ready and then reject every
// message.
func TestShardRequiresWritableLog(t *testing.T) {
	if _, err := NewShard(Config{Name: "s1", Listen: "127.0.0.1:0", Data: t.TempDir()}, unwritableLog{}); !errors.Is(err, errUnwritable) {
		t.Error(err)
	}
}
