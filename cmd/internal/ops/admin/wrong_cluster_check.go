package admin

import (
	"errors"
	"fmt"
	"slices"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/sqlitelog"
)

// CheckDataDir returns an error if dir, the data directory that the secret was read from, is in use by a different
// running cluster than the reported one. A copy of a data directory has the same secret, so an operator who
// experiments with a copy and forgets --router would otherwise change the original cluster. An empty dir means
// that the secret has another source.
func CheckDataDir(dir string, report comms.StatusReport) error {
	if dir == "" {
		return nil
	}
	entries, err := sqlitelog.ReadRegistry(dir)
	if err != nil || len(report.Members) == 0 {
		return nil
	}
	isMember := func(e roomlog.Entry) bool {
		return slices.ContainsFunc(report.Members, func(m comms.MemberStatus) bool { return m.Boot == e.Boot })
	}
	if slices.ContainsFunc(entries, isMember) {
		return nil
	}
	for _, e := range entries {
		if known, gone := roomlog.ProcessGone(e.OS); known && !gone {
			return fmt.Errorf("the data directory %s is used by another cluster (its node %s is running), not by the cluster of the selected router. To act on the directory's cluster, specify that cluster's router with --router", dir, e.Name)
		}
	}
	return nil
}

// ExplainSecret adds the source of the secret to err if a node rejected the secret.
func ExplainSecret(source, node string, err error) error {
	if refused, ok := errors.AsType[*comms.Error](err); ok && refused.Code == comms.CodeBadTicket {
		return fmt.Errorf("%s has another cluster's secret or an outdated one, and %s rejects it. Select the right secret with --data or --secret-file. If the secret was rotated, copy the current secret file from a node", source, node)
	}
	return err
}
