package admin

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"positivity-exchange/client"
	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/settings"
	"positivity-exchange/comms"
	"positivity-exchange/membership"
)

var errOldShards = errors.New("the shards run a release without px config; upgrade them first")

// Settings fetches the cluster's settings. It prefers the oldest shard, which has seen the most flags of departed nodes.
func (c *Client) Settings(ctx context.Context, s *client.Session) (cluster settings.Cluster, err error) {
	report, err := s.Status(ctx)
	if err == nil {
		err = CheckDataDir(c.opts.DataDir, report)
	}
	if err != nil {
		return cluster, err
	}
	shards := slices.DeleteFunc(report.Members, func(m comms.MemberStatus) bool { return m.Role != string(membership.RoleShard) })
	slices.SortFunc(shards, func(a, b comms.MemberStatus) int { return cmp.Compare(a.Boot, b.Boot) })
	for _, isSilent := range []bool{false, true} { // A shard that has not responded to the router may only be slow.
		for _, shard := range shards {
			if shard.Unknown != isSilent {
				continue
			}
			answer, askErr := c.AskNode(ctx, shard.Client, comms.Status{})
			if status, _ := answer.(comms.StatusReport); status.Settings != "" {
				return decodeSettings(status.Settings)
			}
			err = cmp.Or(ExplainSecret(c.opts.SecretSource, "shard "+shard.Name, askErr), err, errOldShards)
		}
	}
	return cluster, cmp.Or(err, errors.New("cannot read the settings, because no shard is running"))
}

// resealSettings encrypts the stored passwords with the current secret, before a rotation drops the former one.
func (c *Client) resealSettings(ctx context.Context, s *client.Session) error {
	ctx, cancel := context.WithTimeout(ctx, c.opts.Timeout)
	defer cancel()
	cluster, err := c.Settings(ctx, s)
	if errors.Is(err, errOldShards) { // They have no such settings.
		return nil
	}
	for _, value := range settings.Reseal(cluster.Stored, membership.Secret{Present: c.secret.Former}, c.secret.Present) {
		err = errors.Join(err, c.Change(ctx, s, comms.ChangeName{User: comms.OperatorUser, Do: comms.ChangeSettings, Value: value}))
	}
	return err
}

func decodeSettings(text string) (settings.Cluster, error) {
	cluster, err := app.DecodeSettings(text)
	if err == nil && cluster.IsStoredUnknown {
		err = errors.New("cannot read the settings, because the accounts are unreadable; run px status")
	}
	return cluster, err
}
