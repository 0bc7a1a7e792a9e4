package gateway

import (
	"context"
	"net/netip"
	"slices"
	"time"

	"positivity-exchange/cmd/internal/settings"
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/comms/server/limits"
	"positivity-exchange/resources/ctxtime"
)

// exemptInterval is the shortest time between two requests for the stored limit-exempt.
const exemptInterval = 5 * time.Second

// FollowLimitExempt applies the limit-exempt of px config to a gateway's limiter until ctx ends. flag applies while no
// value is stored, and proxies are always exempt. It asks only after a new connection, so an idle gateway sends nothing.
func (c Cluster) FollowLimitExempt(ctx context.Context, limiter *limits.ConnLimiter, flag, proxies []netip.Prefix) {
	setting, _ := settings.Find(settings.LimitExempt)
	for {
		select {
		case <-limiter.Arrivals():
		case <-ctx.Done():
			return
		}
		if list, err := c.Account(ctx, comms.OperatorUser); err == nil { // Logins report an unreachable cluster.
			cluster, networks := settings.Cluster{Stored: accounts.StoredSettings(list.Settings).ByName()}, flag
			if value, source := cluster.Resolve(setting, settings.Node{}); source == settings.FromStorage {
				networks = settings.Values{setting.Name: value}.Networks(setting.Name)
			}
			limiter.SetExempt(slices.Concat(networks, proxies))
		}
		if ctxtime.Sleep(ctx, exemptInterval) != nil {
			return
		}
	}
}
