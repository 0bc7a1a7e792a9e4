package app

import (
	"context"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/filestore"
	"positivity-exchange/membership"
	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/transfer"
)

// A cluster can stop halfway between the tiers, or lose the name of its folder in the bucket. No request to the bucket
// fails then, so routers look for both.

// watchFileLocations reports those faults, until ctx ends.
func (m *node) watchFileLocations(ctx context.Context) error {
	files := roomlog.Tiered(m.accounts.log)
	if files == nil || m.cluster.Self().Role != membership.RoleRouter {
		return nil
	}
	search := lostFolderSearch{log: m.accounts.log}
	for ctx.Err() == nil { // Other probes report the faults of the embedded storage.
		var faults []comms.Fault
		if target, _ := files.UnfinishedMove(ctx); target != "" {
			faults = append(faults, comms.Fault{
				What: "a move of the files to or from S3 is unfinished", Remedy: "run px files move " + string(target),
			})
		}
		if search.isLost(ctx) {
			faults = append(faults, comms.Fault{
				What: "uploaded files are missing, and the cluster has no folder in the S3 bucket",
				Remedy: "keep the bucket, and run px files reconnect with the S3 settings; px files check lists the files, " +
					"and the other ways to recover them",
			})
		}
		m.health.Set("file locations", faults...)
		ctxtime.Sleep(ctx, filestore.ClaimInterval) //nolint:errcheck // the loop checks ctx
	}
	return nil
}

// lostFolderSearch takes the inventory of a cluster that has used S3, but has no folder. That reads all rooms, so it is
// done once, and a result without losses is stored.
type lostFolderSearch struct {
	log       roomlog.Log
	inventory *transfer.FileReport // nil if none was taken
}

func (s *lostFolderSearch) isLost(ctx context.Context) bool {
	files := roomlog.Tiered(s.log)
	p, _, err := files.Embedded.Placement(ctx)
	if err != nil {
		return false
	}
	if p.Folder != "" || p.Complete {
		s.inventory = nil
		return false
	}
	if s.inventory == nil {
		if version, err := s.log.Version(ctx); err != nil || version < roomlog.Version8 {
			return false
		}
		report, err := transfer.CheckFiles(ctx, s.log, transfer.Options{Partitions: membership.Partitions}, transfer.CheckSize)
		if err != nil || report.WasInterrupted() {
			return len(report.Lost) > 0
		}
		s.inventory = &report
	}
	for len(s.inventory.Lost) > 0 && !transfer.IsStillLost(ctx, s.log, s.inventory.Lost[0]) {
		s.inventory.Lost = s.inventory.Lost[1:]
	}
	if len(s.inventory.Lost) == 0 && len(s.inventory.Unchecked) == 0 {
		files.Amend(ctx, func(p *filestore.Placement) { p.Complete = p.Folder == "" }) //nolint:errcheck // the next call retries
	}
	return len(s.inventory.Lost) > 0
}
