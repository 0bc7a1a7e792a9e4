package chatimport

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/cmd/internal/ops/chatimport/plan"
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/query"
	"positivity-exchange/shard/roomlog/transfer"
)

// An origin is a record in the accounts room whose ID names a user or channel of the source. For a user, its author is
// the account. Deleting the account keeps both, so a later import can tell that it must not restore the user's
// messages. For a channel, the content names the room. Nodes ignore all of this.
const (
	originPrefix    = "origin."
	fieldRoom       = "room"
	fieldHeadBefore = "after"
)

// maxRecordID leaves room in a message's ID for the suffixes of its parts, files and reactions.
const maxRecordID = comms.MaxClientID - len("..64of64")

// recordID returns a valid record ID that is unique to a source ID.
func recordID(prefix, id string) string {
	if whole := prefix + id; len(whole) <= maxRecordID && comms.CheckID(whole) == nil && !strings.Contains(whole+".", "..") {
		return whole
	}
	sum := sha256.Sum256([]byte(id))
	return prefix + "_" + hex.EncodeToString(sum[:12])
}

func originID(format, kind, id string) string { return recordID(originPrefix+format+"."+kind+".", id) }

// importedRoom is a room into which a channel was imported.
type importedRoom struct {
	name       string
	headBefore uint64 // the room's newest record before the first import
}

// cluster is what the import knows about the target cluster.
type cluster struct {
	log          roomlog.Log // nil if there is no storage yet
	accounts     *accounts.Directory
	accountsHead uint64
	users        map[string]string         // account names by origin ID
	rooms        map[string][]importedRoom // by origin ID, oldest first
}

func readCluster(ctx context.Context, log roomlog.Log) (*cluster, error) {
	c := &cluster{log: log, accounts: accounts.New(), users: map[string]string{}, rooms: map[string][]importedRoom{}}
	if log == nil {
		return c, nil
	}
	version, err := log.Version(ctx)
	if err != nil {
		return nil, err
	}
	partition := membership.Partition(accounts.Room)
	if err := query.ReadAccounts(ctx, log, partition, c.accounts); err != nil {
		return nil, err
	}
	c.accounts.SetPrivateByDefault(version%roomlog.Importing >= roomlog.Version5)
	if version%roomlog.Importing >= roomlog.Version6 {
		c.accounts.SetDefaultFileLimit(accounts.DefaultFileLimit)
	}
	c.accountsHead = c.accounts.LastApplied().Seq
	for r, err := range roomlog.EachRecord(roomlog.Strictly(ctx), log, partition, accounts.Room, 1) {
		if errors.Is(err, roomlog.ErrNoRoom) {
			break
		}
		if err != nil {
			return nil, err
		}
		if !strings.HasPrefix(r.ID, originPrefix) {
			continue
		}
		_, fields, _ := comms.SplitContent(r.Content)
		if name := fields.Text(fieldRoom); name != "" {
			head, _ := strconv.ParseUint(fields.Text(fieldHeadBefore), 10, 64) // written by writeAccounts
			c.rooms[r.ID] = append(c.rooms[r.ID], importedRoom{name, head})
		} else {
			c.users[r.ID] = r.User
		}
	}
	return c, nil
}

// head returns the number of a room's newest record, and the room's settings.
func (c *cluster) head(ctx context.Context, room string) (seq uint64, info roomlog.RoomInfo, exists bool, err error) {
	if c.log == nil {
		return 0, info, false, nil
	}
	at, info, err := c.log.Head(ctx, membership.Partition(room), room)
	if errors.Is(err, roomlog.ErrNoRoom) {
		return 0, info, false, nil
	}
	return at.Seq, info, err == nil, err
}

// accessChange returns the value of the comms.SetAccess that the import requires, or "", and its audit entry.
func (i *Import) accessChange() (access string, act comms.Act) {
	if i.makesPrivate {
		access, act = accounts.AccessPrivate, comms.Act{By: comms.OperatorUser, Did: "made the server private"}
	}
	// The storage version for external accounts has a higher default for the size of files, which nobody has chosen.
	if len(i.summary().External) > 0 && i.cluster.accounts.ServerInfo("").FileLimit == 0 {
		access += fmt.Sprint(" ", accounts.FileLimitPrefix, comms.MaxFileSize)
	}
	return strings.TrimSpace(access), act
}

// writeAccounts stores the access setting, the new accounts, and the origins of all users and rooms. It precedes the
// rooms, so that no message is ever exposed, or attributed to a name that a stranger could register.
func (i *Import) writeAccounts(ctx context.Context, out *transfer.Appender) error {
	now, directory := time.Now(), i.cluster.accounts
	b, err := i.newBatch(ctx, accounts.Room, out)
	if err != nil {
		return err
	}
	add := func(id, user, content string) error {
		if !b.exists {
			b.create(roomlog.Record{Time: now.UnixMilli()})
		}
		b.add(roomlog.Record{Kind: roomlog.KindName, ID: id, User: user, Time: now.UnixMilli(), Content: content})
		return b.flushIfFull(ctx)
	}
	if s := i.summary(); s.Imported > 0 || s.Accounts > 0 { // The entry comes first, because the import may be interrupted.
		did := fmt.Sprintf("started an import from %s (messages: %d, accounts: %d)", i.export.Format, s.Imported, s.Accounts)
		act := comms.Act{By: comms.OperatorUser, Device: i.opts.Caller, Did: did}
		if err := add(comms.NewSessionID(), comms.OperatorUser, roomlog.NameContent(comms.Fact{}, act)); err != nil {
			return err
		}
	}
	if access, act := i.accessChange(); access != "" {
		entry, err := directory.Change(comms.ChangeName{Do: comms.SetAccess, Value: access}, now)
		if err == nil {
			err = add(comms.NewSessionID(), comms.OperatorUser, roomlog.NameContent(entry, act))
		}
		if err != nil {
			return err
		}
	}
	for _, u := range i.choices.newUsers {
		entry := u.entry
		if u.merged && directory.Claimed(u.name) { // The account is about to have data, so it must not be unregistered.
			if entry, err = directory.Change(comms.ChangeName{User: u.name, Do: comms.UseName}, now); err != nil && !directory.IsDeleted(u.name) {
				return fmt.Errorf("%s: %w", u.name, err)
			}
		}
		if err := add(u.origin, u.name, roomlog.NameContent(entry, comms.Act{})); err != nil {
			return err
		}
	}
	for _, name := range i.choices.blocks {
		entry, err := directory.Change(comms.ChangeName{User: name, Do: comms.BlockName}, now)
		if err == nil {
			act := comms.Act{By: comms.OperatorUser, Device: i.opts.Caller, Did: "blocked " + name + " during an import"}
			err = add(comms.NewSessionID(), comms.OperatorUser, roomlog.NameContent(entry, act))
		}
		if err != nil {
			return fmt.Errorf("cannot block %s: %w", name, err)
		}
	}
	for _, r := range i.rooms {
		if r.skipped || r.isRecorded {
			continue
		}
		fields := comms.Fields("").With(fieldRoom, r.name).With(fieldHeadBefore, strconv.FormatUint(r.stored.checkedHead, 10))
		if err := add(i.choices.origin(plan.Channel, r.channel.ID), "", comms.JoinContent("", fields)); err != nil {
			return err
		}
	}
	return b.flush(ctx)
}
