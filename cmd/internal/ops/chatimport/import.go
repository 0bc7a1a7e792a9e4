package chatimport

import (
	"context"
	"errors"
	"fmt"

	"positivity-exchange/cmd/internal/ops/chatimport/plan"
	"positivity-exchange/cmd/internal/ops/chatimport/source"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/transfer"
)

// Options configure an Import.
type Options struct {
	Downloads *Downloader // nil if files that the export lacks are not downloaded
	Caller    string      // the system user and host, for the audit log
	// Progress is called for every message. total is 0 while it is unknown.
	Progress func(step string, done, total uint64)
}

// Import is the import of one export.
type Import struct {
	opts    Options
	archive *source.Archive
	export  *source.Export
	sorter  *sorter

	// Check sets the remaining fields.
	cluster      *cluster
	choices      *choices
	makesPrivate bool
	rooms        []*room
	hasLinks     bool   // a message to import links to a Slack message
	isNumbered   bool   // the sorter has the number that each message has or will get
	done         uint64 // messages processed in the current step
}

// Load reads an export. The archive must stay open until the Import is closed.
func Load(ctx context.Context, format string, archive *source.Archive, opts Options) (*Import, error) {
	if opts.Progress == nil {
		opts.Progress = func(string, uint64, uint64) {}
	}
	s, err := newSorter(func(added uint64) { opts.Progress("reading", added, 0) })
	if err != nil {
		return nil, err
	}
	export, err := source.Read(ctx, format, archive, s)
	if err == nil {
		err = s.sort()
	}
	if err != nil {
		return nil, errors.Join(err, s.close())
	}
	return &Import{opts: opts, archive: archive, export: export, sorter: s}, nil
}

// Close removes the temporary database.
func (i *Import) Close() error { return i.sorter.close() }

// Check completes the plan, and returns what Write would do. It only reads the log, which is nil if the cluster has no
// storage yet.
func (i *Import) Check(ctx context.Context, log roomlog.Log, p *plan.Plan) (_ *Summary, err error) {
	if i.cluster, err = readCluster(ctx, log); err != nil {
		return nil, err
	}
	i.choices = newChoices(i.export, i.cluster, p)
	if i.export.Format == source.Mattermost {
		if i.choices.firstIDs, err = i.findFirstIDs(ctx, p); err != nil {
			return nil, err
		}
	}
	i.makesPrivate = i.choices.chooseAccess()
	if err := i.choices.chooseUsers(i.makesPrivate || i.cluster.accounts.Private()); err != nil {
		return nil, err
	}
	i.rooms = i.choices.chooseRooms(i.sorter.channels)
	if err := i.countRooms(ctx); err != nil {
		return nil, err
	}
	i.isNumbered = true
	if i.hasLinks { // A link may lead to a room that was numbered later.
		if err := i.countRooms(ctx); err != nil {
			return nil, err
		}
	}
	for _, r := range i.rooms {
		i.choices.checkRoom(r)
	}
	return i.summary(), nil
}

// countRooms converts all rooms without storing them.
func (i *Import) countRooms(ctx context.Context) error {
	i.done = 0
	for _, r := range i.rooms {
		if err := i.convertRoom(ctx, r, nil); err != nil {
			return err
		}
	}
	return nil
}

// Write stores what Check has found to be missing, and returns what it did. No node may be running.
func (i *Import) Write(ctx context.Context, log roomlog.Log) (_ *Summary, err error) {
	before := i.summary()
	if len(before.Questions) > 0 {
		return nil, errors.New("the plan has open questions")
	}
	version := roomlog.Version4
	if len(before.External) > 0 {
		version = roomlog.Version7
	} else if i.makesPrivate {
		version = roomlog.Version5
	}
	out, err := transfer.NewAppender(ctx, log, membership.Partitions, version)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, out.Close()) }()
	if err := i.checkUnchanged(ctx, log); err != nil {
		return nil, err
	}
	if err := i.writeAccounts(ctx, out); err != nil {
		return nil, fmt.Errorf("cannot store the accounts: %w", err)
	}
	i.done = 0
	for _, r := range i.rooms {
		if r.skipped || r.stored.exists && r.counts.Imported == 0 {
			i.done += r.entries
			continue
		}
		if err := i.convertRoom(ctx, r, out); err != nil {
			return nil, err
		}
	}
	if err := i.writeRoomLists(ctx, out); err != nil {
		return nil, fmt.Errorf("cannot store the users' room lists: %w", err)
	}
	return i.summary(), out.Finish(ctx)
}

// checkUnchanged returns an error if the cluster has run since Check, and has changed what the plan depends on.
func (i *Import) checkUnchanged(ctx context.Context, log roomlog.Log) error {
	i.cluster.log = log
	heads := map[string]uint64{accounts.Room: i.cluster.accountsHead}
	for _, r := range i.rooms {
		if !r.skipped {
			heads[r.name] = r.stored.checkedHead
		}
	}
	for name, seq := range heads {
		head, _, _, err := i.cluster.head(ctx, name)
		if err != nil {
			return err
		}
		if head != seq {
			return errors.New("the cluster has changed since the import was checked, so nothing was written")
		}
	}
	return nil
}
