package webd

import (
	"context"
	"net/http"
	"sync"
	"time"
)

// readinessLifetime is how long a result is reused, so that strangers cannot make the gateway flood its router.
const readinessLifetime = time.Second

// publicReadiness serves /readyz at the gateway's URL, for uptime checks. Anyone can ask, so it gives no reason.
type publicReadiness struct {
	check func(context.Context) error

	mu        sync.Mutex // held during a check
	checkedAt time.Time
	isReady   bool
}

func (p *publicReadiness) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Cache-Control", "no-store")
	if p.current(r.Context()) {
		http.Error(w, "ready", http.StatusOK)
	} else {
		http.Error(w, "not ready", http.StatusServiceUnavailable)
	}
}

func (p *publicReadiness) current(ctx context.Context) (isReady bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if time.Since(p.checkedAt) >= readinessLifetime {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), checkTimeout) // Others wait for the result too.
		defer cancel()
		p.isReady = p.check(ctx) == nil
		p.checkedAt = time.Now()
	}
	return p.isReady
}
