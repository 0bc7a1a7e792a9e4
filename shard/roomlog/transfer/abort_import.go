package transfer

import (
	"context"
	"errors"

	"positivity-exchange/shard/roomlog"
)

// AbortImport aborts an interrupted import and makes the log usable with the data loaded so far. It returns a
// summary of that data.
func AbortImport(ctx context.Context, log roomlog.Log, opts Options) (s Summary, err error) {
	opts.applyDefaults()
	version, err := log.Version(ctx)
	if err != nil {
		return s, err
	}
	if version < roomlog.Importing {
		return s, errors.New("this storage has no incomplete import")
	}
	i := &importer{log: log, opts: opts, total: newTotalSum()}
	if i.boot, err = i.previousBoot(ctx); err != nil {
		return s, err
	}
	if i.boot == appenderBoot {
		return abortAppender(ctx, log, opts)
	}
	leave, err := i.register(ctx)
	if err != nil {
		return s, err
	}
	defer func() { err = errors.Join(err, leave()) }()
	stored := make([]endLine, opts.Partitions)
	if err := i.finishRemaining(ctx, func(ctx context.Context, worker *importer, partition int) (err error) {
		if err := worker.beginPartition(ctx, partition); err != nil {
			return err
		}
		if stored[partition], err = hashPartition(ctx, log, partition); err != nil {
			return err
		}
		return worker.releasePartition(ctx)
	}); err != nil {
		return s, err
	}
	for _, end := range stored {
		i.total.add(end)
	}
	i.total.line() // computes the summary's hash
	return i.total.Summary, i.setVersion(ctx, version-roomlog.Importing)
}

// previousBoot returns the boot ID that the interrupted import used in owner records. An Appender shares the log with
// earlier owners, but an Import is the only one.
func (i *importer) previousBoot(ctx context.Context) (string, error) {
	boot := importName // the interrupted import had stored nothing yet
	for p := range i.opts.Partitions {
		o, err := i.log.Owner(ctx, p)
		if err != nil || o.Boot == appenderBoot {
			return o.Boot, err
		}
		if o.Epoch != 0 {
			boot = o.Boot
		}
	}
	return boot, nil
}
