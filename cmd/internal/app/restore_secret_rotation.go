package app

import (
	"cmp"
	"context"
	"errors"
	"time"

	"positivity-exchange/cmd/internal/settings"
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
)

// Rekeyed describes what Rekey has done.
type Rekeyed struct {
	Revoked     []string // users who had the operator role
	HostKeyLost bool     // the backup has an SSH host key that neither secret decrypts
}

// Reseal returns the stored SSH host key encrypted with secret instead of one of the former secrets.
type Reseal func(stored string, former membership.Secret, secret []byte) (string, error)

// Rekey rotates the cluster secret of storage that was just imported and that no node uses yet, so that the restored
// cluster never accepts the secret of the backup. The cluster keeps its identity and its SSH host key. All operator
// roles are revoked, because the backup does not show which operators have been removed since it was made.
func Rekey(ctx context.Context, log roomlog.Log, former, secret membership.Secret, reseal Reseal) (done Rekeyed, err error) {
	names, err := readAccounts(ctx, log)
	if err != nil {
		return done, err
	}
	var records []roomlog.Record
	add := func(did string, change comms.ChangeName) error {
		fact, err := names.Change(change, time.Now())
		if err == nil && fact.Key != "" {
			records = append(records, restoreRecord(names.LastApplied().Seq+uint64(len(records))+1, fact, did))
		}
		return err
	}

	formerKeys := KeysOf(former)
	err = add("replaced the backup's secret", comms.ChangeName{
		User: comms.OperatorUser, Do: comms.ChangeSecret,
		Code: cmp.Or(names.Cluster(formerKeys.Secrets()), formerKeys.Cluster()), Value: comms.SecretDrop + " " + KeysOf(secret).Secrets(),
	})
	keys, keysErr := names.Keys(comms.OperatorUser)
	if err = errors.Join(err, keysErr); keys.Host != "" {
		sealed, sealErr := reseal(keys.Host, former, secret.Present)
		if done.HostKeyLost = sealErr != nil; !done.HostKeyLost {
			err = errors.Join(err, add("encrypted the SSH host key with the new secret",
				comms.ChangeName{User: comms.OperatorUser, Do: comms.SetHostKey, Value: sealed, Code: comms.HashHostKey(keys.Host)}))
		}
	}
	for _, value := range settings.Reseal(names.StoredSettings().ByName(), former, secret.Present) {
		change := comms.ChangeName{User: comms.OperatorUser, Do: comms.ChangeSettings, Value: value}
		err = errors.Join(err, add("encrypted a setting with the new secret", change))
	}
	for _, entry := range names.All() {
		if entry.Operator {
			done.Revoked = append(done.Revoked, entry.Name)
			err = errors.Join(err, add(comms.DismissName+" "+entry.Name, comms.ChangeName{User: entry.Name, Do: comms.DismissName}))
		}
	}
	if err != nil {
		return done, err
	}
	return done, appendAccountRecords(context.WithoutCancel(ctx), log, records)
}

// restoreRecord returns a record of accounts.Room for a change that a restore makes. did is its text in the audit log.
func restoreRecord(seq uint64, fact comms.Fact, did string) roomlog.Record {
	act := comms.Act{By: comms.OperatorUser, Device: SystemAccount(), Did: did, Why: "restore from a backup"}
	return roomlog.Record{
		Room: accounts.Room, Seq: seq, Kind: roomlog.KindName, User: comms.OperatorUser, ID: comms.NewSessionID(),
		Time: time.Now().UnixMilli(), Content: roomlog.NameContent(fact, act),
	}
}

// appendAccountRecords stores records of accounts.Room in one transaction, and creates the room if necessary.
func appendAccountRecords(ctx context.Context, log roomlog.Log, records []roomlog.Record) error {
	if len(records) == 0 {
		return nil
	}
	partition := membership.Partition(accounts.Room)
	if _, _, err := log.Head(ctx, partition, accounts.Room); errors.Is(err, roomlog.ErrNoRoom) {
		records = append([]roomlog.Record{{Room: accounts.Room, Kind: roomlog.KindCreated, Time: records[0].Time}}, records...)
	} else if err != nil {
		return err
	}
	before, err := log.Owner(ctx, partition)
	if err != nil {
		return err
	}
	own, err := log.Acquire(ctx, partition, before, roomlog.Owner{Epoch: roomlog.NewEpoch(before.Epoch, time.Now()), Name: "restore", Boot: membership.NewBoot()})
	if err != nil {
		return err
	}
	err = log.Append(ctx, partition, own.Epoch, records)
	return errors.Join(err, log.Release(ctx, partition, own.Epoch, roomlog.Release{}))
}
