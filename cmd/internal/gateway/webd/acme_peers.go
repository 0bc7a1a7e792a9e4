package webd

import (
	"context"
	"crypto/tls"
	"errors"
	"os"
	"path/filepath"
	"time"

	"positivity-exchange/cmd/internal/machine"
)

// PeerFiles returns the other machines' copies of a file in an ACME's directory.
type PeerFiles func(ctx context.Context, name string) []machine.ACMEFile

var errPeerOrder = errors.New("another machine is obtaining the certificate")

// adopt switches to the certificate of another machine, if that expires later than the current one.
func (a *ACME) adopt(ctx context.Context) {
	for _, file := range a.peers(ctx, a.host) {
		if cert, err := a.parse(file.Content); err == nil && cert.Leaf.NotAfter.After(a.Expires()) {
			a.save(file.Content)
			a.use(cert)
		}
	}
}

// claimOrder announces an order to the other machines until releaseOrder, or returns errPeerOrder. The authority's
// handshake does not name its challenge, so only one may be pending in the cluster. Each gateway writes before it
// reads, so of two simultaneous claims at least one fails.
func (a *ACME) claimOrder(ctx context.Context) error {
	if err := a.write(a.host+orderSuffix, []byte("no challenge yet\n")); err != nil {
		return err
	}
	if len(a.peerOrders(ctx)) > 0 {
		return errPeerOrder
	}
	return nil
}

// releaseOrder ends a claim. If the file remains, the other machines ignore it after orderTimeout.
func (a *ACME) releaseOrder() { os.Remove(filepath.Join(a.dir, a.host+orderSuffix)) }

// peerOrders returns the order files of the other machines, except those that a killed gateway has left.
func (a *ACME) peerOrders(ctx context.Context) (orders [][]byte) {
	for _, file := range a.peers(ctx, a.host+orderSuffix) {
		if len(file.Content) > 0 && file.Age.Abs() < orderTimeout {
			orders = append(orders, file.Content)
		}
	}
	return orders
}

// challengeLookup is the result of asking the other machines for their pending challenge.
type challengeLookup struct {
	began time.Time
	cert  *tls.Certificate // nil: none is pending
}

// peerChallenge returns the pending challenge of another machine, or nil. Any visitor can cause a lookup, so only one
// runs at a time, and it serves all handshakes that arrived before it began.
func (a *ACME) peerChallenge() *tls.Certificate {
	arrived := time.Now()
	last := <-a.lookup
	defer func() { a.lookup <- last }()
	if last.began.After(arrived) {
		return last.cert
	}
	last = challengeLookup{began: time.Now()}
	// A visitor who disconnects must not cancel the lookup for the others.
	for _, text := range a.peerOrders(context.Background()) {
		if cert, err := a.parse(text); err == nil {
			last.cert = cert
		}
	}
	return last.cert
}
