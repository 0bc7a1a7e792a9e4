package app

import (
	"context"
	"errors"
	"testing"

	"positivity-exchange/shard/roomlog"
)

// spoiltLog is a room log that fails CheckWritable.
type spoiltLog struct{ roomlog.Log }

var errSpoilt = errors.New("the room files cannot be written")

func (spoiltLog) CheckWritable(context.Context) error { return errSpoilt }

// TestAShardDoesNotStartOnALogThatCannotBeWritten matters because the shard would become ready and then reject every
// message.
func TestAShardDoesNotStartOnALogThatCannotBeWritten(t *testing.T) {
	if _, err := NewShard(Config{Name: "s1", Listen: "127.0.0.1:0", Data: t.TempDir()}, spoiltLog{}); !errors.Is(err, errSpoilt) {
		t.Error(err)
	}
}
