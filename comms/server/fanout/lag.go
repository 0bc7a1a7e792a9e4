package fanout

// Lag is how far an outlet is behind in one ring.
type Lag struct {
	Source  Source // of the ring, by which the caller knows the room
	Records uint64 // that are not written yet
}

// Lags lists the rings whose records wait for the peer, or for a Source. What the system has taken to send counts as written.
func (o *Outlet) Lags() (lags []Lag) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if !o.writing || o.writer.mode == atOnce {
		return nil
	}
	for _, c := range o.cursors {
		if head := c.ring.headSeq(); head > c.lastSeq {
			lags = append(lags, Lag{c.ring.src, head - c.lastSeq})
		}
	}
	return lags
}
