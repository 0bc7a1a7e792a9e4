package state

import (
	"slices"
	"testing"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

func TestLiftingASanctionOnAnOlderServer(t *testing.T) {
	for _, c := range []struct {
		lift, role, status   string
		wantRemoved, wantErr bool
	}{
		{comms.LiftBan, comms.RoleBanned, "", true, false},
		{comms.LiftMute, comms.RoleMuted, "", true, false},
		{comms.LiftMute, comms.RoleMuted, "banned owner", true, false}, // outdated status
		{comms.LiftMute, comms.RoleBanned, "", false, false},
		{comms.LiftBan, comms.RoleOwner, "", false, false},
		{comms.LiftBan, comms.RoleBanned, "banned member", false, true},
		{comms.LiftMute, comms.RoleBanned, "banned muted:5 mute-last", false, true},
	} {
		var stored []comms.Fact
		set := func(fact comms.Fact) error {
			if fact.Value != "" {
				return &client.RefusedError{Code: comms.CodeBadField}
			}
			stored = append(stored, fact)
			return nil
		}
		err := SetWithFallback(comms.Fact{Key: "role.eve", Value: c.lift}, set, func() ([]comms.Fact, error) {
			return []comms.Fact{{Key: "role.eve", Value: c.role}, {Key: "status.eve", Value: c.status}}, nil
		})
		if removed := slices.Contains(stored, comms.Fact{Key: "role.eve"}); removed != c.wantRemoved || (err != nil) != c.wantErr {
			t.Errorf("%+v: removed: %t, error: %v", c, removed, err)
		}
	}
}
