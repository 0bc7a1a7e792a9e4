package webhook

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/comms/attention"
	"positivity-exchange/resources/contain"
)

const (
	// retryWindow is how long an identical request counts as a retry of one that did not succeed. After that, it is a
	// new message.
	retryWindow = time.Minute
	// repeatLookBack is how many of a room's newest records are searched for a webhook's previous message.
	repeatLookBack = 100
)

// delivery is a message that is being stored.
type delivery struct {
	awaited bool          // a request is waiting for the result; guarded by Handler.mu
	done    chan struct{} // closed when the result is known
	err     error         // the result; valid once done is closed

	unnotified string // a part of the result; see Rooms.Say
}

// deliver stores a message and waits for the result. It returns early if ctx ends or the sender disconnects, which
// cancels sender, but the message is still stored. A retry waits for the delivery that is already in progress.
func (h *Handler) deliver(ctx, sender context.Context, from *authenticatedWebhook, n post) (unnotified string, err error) {
	// Different bodies can have the same text, and headers and the URL also affect the text.
	key := from.key + n.Delivery + string(n.bodyHash[:]) + textHash(n.Text)
	defer contain.Crash()
	h.mu.Lock()
	d := h.deliveries[key]
	if d == nil || d.awaited {
		// If another request is still waiting for d, this request is not a retry of it, but a separate message with the
		// same text.
		slots := int64(1 + len(n.Text)/comms.MaxContent)
		if !from.unstored.TryAcquire(slots) {
			h.mu.Unlock()
			return "", errBusy
		}
		d = &delivery{done: make(chan struct{})}
		h.deliveries[key] = d
		var previous *delivery
		if n.Repeats { // repeatableID must find the sender's previous message in the room.
			previous, h.newest[from.key] = h.newest[from.key], d
		}
		h.Go(func() {
			defer from.unstored.Release(slots)
			if previous != nil {
				<-previous.done
			}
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
		return "", err
	}
	h.forgetDelivery(key, d) // The sender gets the result, so its next request is not a retry.
	return d.unnotified, d.err
}

// store posts a delivery under an ID by which the room recognises a retry.
func (h *Handler) store(d *delivery, key string, from *authenticatedWebhook, n post) {
	p := client.Pending{Room: from.Room, Content: n.Text, Kind: comms.KindMessage, Literal: n.Literal}
	d.err = contain.Run(h.ctx, func(ctx context.Context) (err error) {
		p.Here, p.Everyone = n.Broadcasts && comms.MentionsHere(n.Text), n.Broadcasts && comms.MentionsEveryone(n.Text)
		switch {
		case n.Delivery != "":
			p.ID = attention.DeliveryPrefix + n.Delivery
		case n.Repeats:
			if p.ID, err = h.repeatableID(ctx, from, n.Text); err != nil {
				return err
			}
		default:
			p.ID = attention.WebhookPrefix + comms.NewSessionID()
		}
		d.unnotified, err = h.Rooms.Say(ctx, from.person(), p, n.Delivery != "" || n.Repeats)
		return err
	})
	close(d.done)
	time.AfterFunc(retryWindow, func() {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.forgetDelivery(key, d)
	})
}

// repeatableID returns the ID for a message whose sender retries without a delivery ID, possibly at another router. The
// message is a retry, and gets the stored ID, if it equals the sender's previous message of less than retryWindow ago.
// So "down", "up", "down" are three messages. Routers that receive a new message at once derive the same ID from the room.
func (h *Handler) repeatableID(ctx context.Context, from *authenticatedWebhook, text string) (string, error) {
	page, err := h.Rooms.History(ctx, comms.History{Room: from.Room, Before: comms.MaxSeq, Limit: repeatLookBack, Brief: true})
	if err != nil {
		return "", err
	}
	prefix := attention.DeliveryPrefix + textHash(text) + "."
	var newest uint64
	var previous comms.Record
	for _, r := range page.Records {
		newest = r.Seq
		if r.User == from.User && attention.IsByWebhook(r) {
			previous = r
		}
	}
	if !strings.HasPrefix(previous.ID, prefix) || time.Since(time.UnixMilli(previous.Time)) >= retryWindow {
		return fmt.Sprint(prefix, newest), nil
	}
	if part, isPart := comms.FindPart(previous.ID); isPart {
		return part.Of, nil
	}
	return previous.ID, nil
}

func textHash(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:12])
}

// forgetDelivery removes a delivery, so that the next request with its key starts a new one. The caller holds mu.
func (h *Handler) forgetDelivery(key string, d *delivery) {
	if h.deliveries[key] == d {
		delete(h.deliveries, key)
	}
}
