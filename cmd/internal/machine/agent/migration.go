package agent

import (
	"cmp"
	"context"
	"errors"
	"io"

	"positivity-exchange/cmd/internal/app"
	"positivity-exchange/cmd/internal/machine"
	"positivity-exchange/membership"
	"positivity-exchange/shard/roomlog/transfer"
)

// migrate serves the rooms from SQLite until three stores are connected, and then moves them to the streams. It runs
// on the first machine at every start, and returns nil once the rooms are replicated.
func (a *Agent) migrate(ctx context.Context) error {
	if !a.file.State().SQLite {
		return nil
	}
	files, err := app.OpenLog(a.cfg)
	if err != nil {
		return err
	}
	defer files.Close()
	n, err := a.startNodes(files)
	if err != nil {
		return err
	}
	serving, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() { <-n.done; cancel() }()
	if err := a.awaitStores(serving); err != nil {
		return cmp.Or(n.stop(), err)
	}
	a.setProgress("copying the rooms")
	defer a.setProgress("")
	streams, err := a.openStreams(serving, true)
	if err != nil {
		return cmp.Or(n.stop(), err)
	}
	defer streams.Close()
	if err := n.stop(); err != nil {
		return err
	}
	opts := transfer.Options{Partitions: membership.Partitions}
	r, w := io.Pipe()
	go func() {
		_, err := transfer.Export(ctx, files, w, opts)
		w.CloseWithError(err)
	}()
	_, err = transfer.Import(ctx, streams, r, opts)
	if err = errors.Join(err, r.Close()); err != nil {
		return err
	}
	return a.file.Update(func(s *machine.State) { s.SQLite, s.Roster.Replicated = false, true })
}
