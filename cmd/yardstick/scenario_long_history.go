package main

import "path/filepath"

// measureLongHistory compares the cost of messages in a new room and in one with a long history.
func measureLongHistory(b *bench, f *metrics) error {
	store := filepath.Join(b.dir, "long")
	if b.turn == 0 {
		if err := fillStore(b.Context.Context, store, []string{"stress-0"}, storedMessages, numberedText); err != nil {
			return err
		}
	}
	p := mustProfile("small", b.Duration("duration"))
	p.Rooms, p.Sessions = 1, 5
	cpu := map[string]float64{} // CPU per delivery, by store
	for _, s := range alternate(b, "", store) {
		r, err := b.run(b.pxCluster(1, s), p)
		if err != nil {
			return err
		}
		cpu[s] = r.CPU
	}
	f.add("CPU per delivery, room with a long history / new room", cpu[store]/cpu[""])
	return nil
}
