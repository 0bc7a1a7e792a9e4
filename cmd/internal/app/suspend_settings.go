package app

import (
	"context"
	"strings"
	"time"

	"positivity-exchange/cmd/internal/settings"
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/query"
)

// SuspendSettings suspends the stored settings with which a restore drill would delete, expose or send data, and
// returns their names. No node may be using the storage.
func SuspendSettings(ctx context.Context, log roomlog.Log) (suspended []string, err error) {
	names, err := readAccounts(ctx, log)
	if err != nil {
		return nil, err
	}
	stored := names.StoredSettings().ByName()
	for _, s := range settings.All() {
		if value := stored[s.Name].Value; s.IsSuspendedByImport() && value != "" && value != settings.Off {
			suspended = append(suspended, s.Name)
		}
	}
	if len(suspended) == 0 {
		return nil, nil
	}
	return suspended, changeSettingsOffline(ctx, log, names, accounts.SettingSuspend+" "+strings.Join(suspended, " "))
}

// ResumeSettings undoes SuspendSettings. No node may be using the storage.
func ResumeSettings(ctx context.Context, log roomlog.Log) error {
	names, err := readAccounts(ctx, log)
	if err != nil {
		return err
	}
	return changeSettingsOffline(ctx, log, names, accounts.SettingResume)
}

func readAccounts(ctx context.Context, log roomlog.Log) (*accounts.Directory, error) {
	names := accounts.New()
	return names, query.ReadAccounts(ctx, log, membership.Partition(accounts.Room), names)
}

// changeSettingsOffline stores a comms.ChangeSettings, unless it changes nothing.
func changeSettingsOffline(ctx context.Context, log roomlog.Log, names *accounts.Directory, value string) error {
	change := comms.ChangeName{User: comms.OperatorUser, Do: comms.ChangeSettings, Value: value}
	fact, err := names.Change(change, time.Now())
	if err != nil || fact.Key == "" {
		return err
	}
	record := restoreRecord(names.LastApplied().Seq+1, fact, accounts.AuditText(change))
	return appendAccountRecords(context.WithoutCancel(ctx), log, []roomlog.Record{record})
}
