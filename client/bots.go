package client

import (
	"context"

	"positivity-exchange/comms"
)

// Bots lists the user's bots in DeviceList.Bots, or all bots for an operator. Package client/bot creates them, and
// ChangeName manages them; see comms.AddBot.
func (s *Session) Bots(ctx context.Context) (comms.DeviceList, error) {
	command := comms.ListDevices{User: s.User(), Bots: true, Tag: newTag()}
	return ask[comms.DeviceList](ctx, s, &query{command: command, tag: command.Tag})
}
