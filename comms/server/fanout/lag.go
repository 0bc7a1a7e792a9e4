package fanout

// Lag is how far a connection is behind in one ring.
type Lag struct {
	Source  Source // the ring's Source, which identifies the room
	Records uint64 // records not yet written
}

// Lags lists the rings whose records are waiting for a slow peer or for a Source. Data in the kernel's send buffer
// counts as written.
func (o *Outlet) Lags() (lags []Lag) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if !o.writing || o.writer.mode == modeNonBlocking {
		return nil
	}
	for _, c := range o.cursors {
		if head := c.ring.headSeq(); head > c.lastSeq {
			lags = append(lags, Lag{c.ring.src, head - c.lastSeq})
		}
	}
	return lags
}
