package webhook

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/comms/attention"
	"positivity-exchange/resources/contain"
)

// retryWindow is how long an identical request counts as a retry of one that did not succeed. After that, it is a new
// message.
const retryWindow = time.Minute

// delivery is a message that is being stored.
type delivery struct {
	awaited bool          // a request is waiting for the result; guarded by Handler.mu
	done    chan struct{} // closed when the result is known
	err     error         // the result; valid once done is closed
}

// deliver stores a message and waits for the result. It returns early if ctx ends or the sender disconnects, which
// cancels sender, but the message is still stored. A retry waits for the delivery that is already in progress.
func (h *Handler) deliver(ctx, sender context.Context, from *authenticatedWebhook, n post) error {
	// The body's hash is not enough, because headers and the URL also affect the text.
	textHash := sha256.Sum256([]byte(n.Text))
	key := from.key + n.Delivery + string(n.bodyHash[:]) + string(textHash[:])
	defer contain.Crash()
	h.mu.Lock()
	d := h.deliveries[key]
	if d == nil || d.awaited {
		// If another request is still waiting for d, this request is not a retry of it, but a separate message with the
		// same text.
		slots := int64(1 + len(n.Text)/comms.MaxContent)
		if !from.unstored.TryAcquire(slots) {
			h.mu.Unlock()
			return errBusy
		}
		d = &delivery{done: make(chan struct{})}
		h.deliveries[key] = d
		h.Go(func() {
			defer from.unstored.Release(slots)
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
	if d.err != nil || !n.Repeats {
		// Forget the delivery, so that an identical request is posted again instead of getting this result.
		h.forgetDelivery(key, d)
	}
	return d.err
}

// store posts a delivery under an ID by which the room recognises a retry.
func (h *Handler) store(d *delivery, key string, from *authenticatedWebhook, n post) {
	p := client.Pending{Room: from.Room, Content: n.Text, Kind: comms.KindMessage, Literal: n.Literal}
	switch {
	case n.Delivery != "":
		p.ID = attention.DeliveryPrefix + n.Delivery
	case n.Repeats: // derive the ID from the body, because a retry may go to another router
		p.ID = fmt.Sprint(attention.DeliveryPrefix, hex.EncodeToString(n.bodyHash[:12]), ".", time.Now().Unix()/60)
	default:
		p.ID = attention.WebhookPrefix + comms.NewSessionID()
	}
	d.err = contain.Run(h.ctx, func(ctx context.Context) error {
		return h.Rooms.Say(ctx, from.person(), p, n.Delivery != "" || n.Repeats)
	})
	close(d.done)
	time.AfterFunc(retryWindow, func() {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.forgetDelivery(key, d)
	})
}

// forgetDelivery removes a delivery, so that the next request with its key starts a new one. The caller holds mu.
func (h *Handler) forgetDelivery(key string, d *delivery) {
	if h.deliveries[key] == d {
		delete(h.deliveries, key)
	}
}
