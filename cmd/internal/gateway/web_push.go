package gateway

import (
	"context"
	"errors"

	"positivity-exchange/comms"
)

// OffersWebPush reports whether the shards send Web Push notifications. If they do, the cluster has a key afterwards.
func (c Cluster) OffersWebPush(ctx context.Context) (bool, error) {
	_, err := c.Ask(ctx, comms.ChangeName{User: "gateway", Do: comms.CreatePushKey})
	if refused, is := errors.AsType[*comms.Error](err); is && !comms.Retryable(refused.Code) {
		return false, nil // Web Push is off, or a node is too old for it.
	}
	return err == nil, err
}
