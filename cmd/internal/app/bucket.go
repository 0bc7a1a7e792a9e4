package app

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/filestore"
	"positivity-exchange/comms/server/filestore/s3store"
	"positivity-exchange/membership"
	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/sqlitelog"
)

// A cluster with files in S3 has three background tasks: renewing the claim that lets it delete from the bucket (see
// filestore.Tiered.KeepClaim), measuring the files for the quota, and reporting an outage before users notice it.

// listingRest is what each file adds to the pause between two listings of the bucket, because providers charge for
// every thousand listed objects.
const listingRest = 10 * time.Millisecond

// WithBucket connects a log to the configured bucket, if there is one. Its arguments are the results of opening the
// log, so that it can wrap that call.
func (c Config) WithBucket(log roomlog.Log, err error) (roomlog.Log, error) {
	if err != nil || c.S3.URL == "" {
		return log, err
	}
	bucket, err := s3store.New(c.S3)
	if err != nil {
		return nil, errors.Join(err, log.Close())
	}
	files := roomlog.Tiered(log)
	files.Bucket = bucket
	files.Place = cmp.Or(roomlog.ThisProcess().Kernel, rand.Text()) + "/" + cmp.Or(sqlitelog.DirID(c.Data), rand.Text())
	return log, nil
}

// watchBucket keeps the claim and reports the bucket's faults, until ctx ends.
func (m *node) watchBucket(ctx context.Context) error {
	files := roomlog.Tiered(m.accounts.log)
	for files != nil && ctx.Err() == nil {
		err := files.KeepClaim(ctx)
		if len(bucketFaults(err)) > 0 && ctxtime.Sleep(ctx, time.Second) == nil { // One failed request is no fault.
			err = files.KeepClaim(ctx)
		}
		if ctx.Err() == nil {
			m.health.Set("bucket", bucketFaults(err)...)
		}
		ctxtime.Sleep(ctx, filestore.ClaimInterval) //nolint:errcheck // the loop checks ctx
	}
	return nil
}

// bucketFaults converts the result of KeepClaim. Other probes report the faults of the embedded storage.
func bucketFaults(err error) []comms.Fault {
	switch {
	case errors.Is(err, filestore.ErrStaleClaim):
		return []comms.Fault{{
			What:   filestore.ErrStaleClaim.Error(),
			Remedy: "if this is the production cluster, stop its copies and run px files claim; never run that on a copy (px help s3)",
		}}
	case errors.Is(err, filestore.ErrBucket) && !errors.Is(err, filestore.ErrClaimPending):
		return []comms.Fault{{
			What:   "the S3 bucket is unavailable, so file transfers fail",
			Remedy: err.Error() + "; check the S3 server, --s3-url and the credentials (px help s3)",
		}}
	}
	return nil
}

// measureBucket keeps a router's figure for the file quota current, until ctx ends.
func (m *node) measureBucket(ctx context.Context) error {
	if m.cfg.S3.URL == "" || m.cluster.Self().Role != membership.RoleRouter {
		return nil
	}
	for rest := time.Duration(0); ctxtime.Sleep(ctx, rest) == nil; {
		files, err := roomlog.Tiered(m.accounts.log).MeasureBucket(ctx)
		if err != nil && ctx.Err() == nil {
			m.logger.Debug("cannot measure the files in the S3 bucket", "err", err)
		}
		rest = max(filestore.ClaimInterval, time.Duration(files)*listingRest)
	}
	return nil
}
