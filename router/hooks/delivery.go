package hooks

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

// repeatedWithin is how long a tool that got no "ok" may take to send the same again. Later, it says it anew.
const repeatedWithin = time.Minute

// DeliveryPrefix begins the id of a message that its sender may deliver again, perhaps to another router.
const DeliveryPrefix = "in."

// delivery is a message on its way into a room.
type delivery struct {
	awaited bool          // a sender waits for its end; the Handler's mu guards it
	done    chan struct{} // closed at its end
	err     error         // why it is refused; read it after done
}

// deliver has a message stored. It returns when ctx ends, or sender, which ends when the sender hangs up; the
// message goes on all the same. If it comes again, deliver waits for the one that is under way.
func (h *Handler) deliver(ctx, sender context.Context, from *caller, n post) error {
	textHash := sha256.Sum256([]byte(n.Text)) // Headers and the URL contribute to the text, too.
	key := from.key + n.Delivery + string(n.bodyHash[:]) + string(textHash[:])
	h.mu.Lock()
	d := h.deliveries[key]
	if d == nil || d.awaited { // two senders may say the same
		kept, ok := acquire(nil, slices.Repeat([]slots{from.kept}, 1+len(n.Text)/comms.MaxContent)...)
		if !ok {
			h.mu.Unlock()
			return errBusy
		}
		d = &delivery{done: make(chan struct{})}
		h.deliveries[key] = d
		h.Go(func() {
			defer kept.release()
			h.store(d, key, from, n)
		})
	}
	d.awaited = true
	h.mu.Unlock()
	select {
	case <-d.done:
	case <-ctx.Done():
	case <-sender.Done():
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	d.awaited = false
	if err := cmp.Or(sender.Err(), ctx.Err()); err != nil {
		return err
	}
	if d.err != nil || !n.Repeats { // what comes next is new, even if it says the same
		h.forget(key, d)
	}
	return d.err
}

// store has a delivery stored under an id by which the room recognises it if it comes again.
func (h *Handler) store(d *delivery, key string, from *caller, n post) {
	p := client.Pending{Room: from.Room, Content: n.Text, Kind: comms.KindMessage}
	switch {
	case n.Delivery != "":
		p.ID = DeliveryPrefix + n.Delivery
	case n.Repeats: // perhaps to another router
		p.ID = fmt.Sprint(DeliveryPrefix, hex.EncodeToString(n.bodyHash[:12]), ".", time.Now().Unix()/60)
	default:
		p.ID = comms.NewSessionID()
	}
	d.err = h.Rooms.Say(h.ctx, from.person(), p, n.Delivery != "" || n.Repeats)
	close(d.done)
	time.AfterFunc(repeatedWithin, func() {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.forget(key, d)
	})
}

// forget has the next request with a key be a new delivery. The caller holds mu.
func (h *Handler) forget(key string, d *delivery) {
	if h.deliveries[key] == d {
		delete(h.deliveries, key)
	}
}
