package limits

import (
	"fmt"
	"net"
	"net/netip"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/clocks"
	"positivity-exchange/comms/server/ratelimit"
)

// quotaRate limits how fast one Payer can create each kind of resource.
var quotaRate = ratelimit.Limit{Burst: 100, Every: time.Hour / 100}

// Quota is a kind of persistent resource whose creation is rate-limited.
type Quota int

const (
	RoomQuota       Quota = iota // a new room
	AccountQuota                 // a new account
	DeviceCodeQuota              // a device code, which adds a record to the accounts room
	PasskeyQuota                 // a passkey, which does too
	PushQuota                    // a push notification target, to which px posts a greeting
	quotaKinds                   // number of kinds
)

func (q Quota) String() string {
	return [quotaKinds]string{"new rooms", "new names", "new device codes", "new passkeys", "new push subscriptions"}[q]
}

// Payer is the client that a quota is charged to. A client at an exempt address pays nothing.
type Payer struct {
	From    net.Addr
	Account string // if set, the account is charged instead of the address
}

// quotaKey identifies a bucket. It has either an address or an account.
type quotaKey struct {
	what    Quota
	addr    netip.Addr
	account string
}

// quotaKey returns the key of a payer's bucket, and false if the payer is exempt.
func (p *ConnLimiter) quotaKey(what Quota, payer Payer) (key quotaKey, counts bool) {
	addr := p.CountedAddr(payer.From)
	if payer.Account != "" {
		return quotaKey{what: what, account: payer.Account}, addr.IsValid()
	}
	return quotaKey{what: what, addr: addr}, addr.IsValid()
}

// TakeQuota charges the creation of a resource. It returns a *comms.Error if the quota is exhausted. Call RefundQuota
// if the resource is not created after all.
func (p *ConnLimiter) TakeQuota(what Quota, payer Payer) error {
	if key, counts := p.quotaKey(what, payer); counts {
		return p.addresses.takeQuota(key, time.Now())
	}
	return nil
}

// RefundQuota refunds the quota charged by TakeQuota.
func (p *ConnLimiter) RefundQuota(what Quota, payer Payer) {
	if key, counts := p.quotaKey(what, payer); counts {
		p.addresses.refundQuota(key)
	}
}

func (a *addressLimiter) takeQuota(key quotaKey, now time.Time) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.pruneIfDue(now)
	made := a.quotas[key]
	if made == nil {
		made = &ratelimit.Bucket{}
		a.quotas[key] = made
	}
	if made.Take(&quotaRate, clocks.Monotonic(now)) {
		return nil
	}
	payer := "account"
	if key.account == "" {
		payer = "address"
		a.reportRejection(key.addr, key.what.String())
	}
	const format = "your %s has reached the limit of %d %s per hour; try again in a minute"
	return &comms.Error{
		Code: comms.CodeTooMany, Message: fmt.Sprintf(format, payer, quotaRate.Burst, key.what),
		Retry: made.Wait(&quotaRate, clocks.Monotonic(now)).Milliseconds() + 1,
	}
}

func (a *addressLimiter) refundQuota(key quotaKey) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if made := a.quotas[key]; made != nil {
		made.Return(&quotaRate)
	}
}
