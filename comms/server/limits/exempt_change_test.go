package limits

import (
	"net/netip"
	"testing"
)

func TestConnectionsStayCountedWhenExemptionsChange(t *testing.T) {
	p, office := newLimiter(100, 0), remoteAddr("2001:db8::7")
	exempt := []netip.Prefix{netip.MustParsePrefix("2001:db8::/32")}
	for _, order := range [][2][]netip.Prefix{{exempt, nil}, {nil, exempt}} {
		p.SetExempt(order[0])
		if refusal := p.admit(office); refusal != nil {
			t.Fatal(refusal)
		}
		p.SetExempt(order[1])
		p.Free(office)
		usage := p.addresses.byAddr[groupOf(ipOf(office))]
		if len(p.addresses.uncounted) > 0 || usage != nil && usage.open != 0 {
			t.Errorf("from %v to %v: got %v and %+v, want no open connection", order[0], order[1], p.addresses.uncounted, usage)
		}
	}
}
