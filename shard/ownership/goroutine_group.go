package ownership

import (
	"context"
	"sync"
)

// goroutineGroup runs goroutines that outlive the call that started them. Sessions may call a Manager after its Run has
// returned; no goroutine is started then.
type goroutineGroup struct {
	ctx    context.Context // cancelled when Run returns
	cancel context.CancelFunc

	mu sync.Mutex // held while a goroutine is started or cancel is called; no other lock is taken under it
	wg sync.WaitGroup
}

// start runs f in a goroutine, unless end was called. f's context is cancelled when Run returns.
func (b *goroutineGroup) start(f func(ctx context.Context)) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.ctx.Err() == nil {
		b.wg.Go(func() { f(b.ctx) })
	}
}

// end cancels the goroutines and waits for them.
func (b *goroutineGroup) end() {
	b.mu.Lock()
	b.cancel()
	b.mu.Unlock()
	b.wg.Wait()
}
