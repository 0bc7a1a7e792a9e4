package shard

import "positivity-exchange/comms"

// drain releases all partitions at an operator's request, and reports its progress. The shard then leaves the
// cluster, even if some partitions could not be released.
func (req request) drain(c comms.Drain) {
	s := req.session.server
	if c.Name != s.opts.Name {
		req.reply(comms.Error{Code: comms.CodeNoSuchMember, Message: "this is shard " + s.opts.Name + ", not " + c.Name})
		return
	}
	s.wg.Go(func() {
		err := s.Drain(s.ctx, func(held int) {
			req.send(comms.DrainProgress{Name: c.Name, Held: held, Sessions: s.Status().Members[0].Sessions})
		})
		switch {
		case s.ctx.Err() != nil:
			return
		case err != nil:
			s.logger.Warn("cannot finish the drain", "err", err)
			req.send(comms.Error{Code: comms.CodeStorage, Message: c.Name + " is exiting without releasing all partitions (" + err.Error() + "). Other shards take over the remaining partitions when this shard's heartbeat expires. To see which shard serves a room, run px where ROOM"})
		default:
			req.send(comms.DrainProgress{Name: c.Name, Left: true})
		}
		if s.opts.OnDrained != nil {
			s.opts.OnDrained()
		}
	})
}
