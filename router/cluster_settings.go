package router

// Settings holds the cluster settings that routers use. They can change while a Router runs.
type Settings struct {
	WebURL    string // URL of the web client, for links, and for webhooks without Options.WebhookURL; empty: none
	FileSpace int64  // limit on the bytes of all files; 0 rejects uploads

	// AnonymousRead lets /rooms/ROOM on the webhook port serve public rooms without a token. Published pages never
	// require one, because the rooms' owners chose to publish them.
	AnonymousRead bool
}

// SetSettings replaces the settings, which are zero at first.
func (r *Router) SetSettings(settings Settings) {
	if before := r.settings.Swap(&settings); before.AnonymousRead && !settings.AnonymousRead {
		r.api.CloseRevokedStreams()
	}
}

// fileOptions returns Options.Files with the current limit.
func (r *Router) fileOptions() FileOptions {
	opts := r.opts.Files
	opts.Space = r.settings.Load().FileSpace
	return opts
}
