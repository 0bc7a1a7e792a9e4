package tui

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/client/chat"
	"positivity-exchange/comms"
)

func TestTimeoutAfterRefusalsReportsTheRefusal(t *testing.T) {
	late := context.DeadlineExceeded
	for want, err := range map[string]error{
		"timed out: the server did not respond": fmt.Errorf("query the shard of #go: %w", late),
		"timed out: the disk is full":           fmt.Errorf("query the shard of #go: %w: %w", late, &client.RefusedError{Code: comms.CodeStorage, Message: "the disk is full"}),
		"there is a room #go already":           &client.RefusedError{Code: comms.CodeRoomExists, Message: "there is a room #go already"},
		"something that nobody thought of":      errors.New("something that nobody thought of"),
	} {
		if got := chat.ErrorText(err); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
