package botadmin

import (
	"errors"
	"testing"
	"testing/synctest"

	"positivity-exchange/client/internal/chattest"
	"positivity-exchange/comms"
)

func TestOlderServerIsExplained(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := chattest.ServeInBubble(t)
		server.Override = func(c comms.Command) comms.Event {
			if list, is := c.(comms.ListDevices); is {
				return comms.DeviceList{Devices: []comms.Device{{Name: "laptop"}}, Tag: list.Tag}
			}
			return nil
		}
		ctx, s := server.Session(t)
		if _, err := Run(ctx, s, Request{Do: Create, Bot: "helpbot"}); !errors.Is(err, ErrOldServer) {
			t.Errorf("got %v, want %v", err, ErrOldServer)
		}
	})
}
