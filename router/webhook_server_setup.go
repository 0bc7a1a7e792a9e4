package router

import "positivity-exchange/router/internal/httpapi"

// newAPIServer creates the server for webhooks and the HTTP API.
func (r *Router) newAPIServer() *httpapi.Server {
	return httpapi.New(r.ctx, httpapi.Options{
		Listener: r.opts.WebhookListener, URL: r.opts.WebhookURL, TLS: r.opts.TLS,
		AnonymousRead: func() bool { return r.settings.Load().AnonymousRead },
		Names:         r.opts.Names, RefreshAccounts: r.refreshAccounts, Relay: r.relay, Topic: r.directory.Topic,
		Limiter: r.limiter, PreLogin: r.preLogin, Pool: r.pool, IdleWatcher: r.idleWatcher, Running: &r.wg, Logger: r.logger,
	})
}

// DrainWebhooks stops accepting webhook requests and waits for those in flight, because most senders never retry. Call
// it during shutdown, while the shards still serve.
func (r *Router) DrainWebhooks() {
	r.api.Drain()
}

// closeStreams implements relay.Options.CloseStreams.
func (r *Router) closeStreams(room, user string) {
	r.api.CloseRoomStreams(room, user)
}
