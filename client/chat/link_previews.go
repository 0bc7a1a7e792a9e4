package chat

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/query"
	"positivity-exchange/client/state"
)

const (
	// previewRefresh is how often a displayed preview is fetched again. No event reports that a message has expired, or
	// has changed in a room that the user has not joined.
	previewRefresh = 30 * time.Second
	// maxLinkingLines limits the requests that other users' messages can cause.
	maxLinkingLines = 20
	// maxKeptPreviews is the number of links above which those outside the view are forgotten.
	maxKeptPreviews = 200
)

// previewLoader maintains State.Previews. It reads with the user's own session, so the shards decide about access.
type previewLoader struct {
	*core
	due       map[state.MessageLink]time.Time // when to fetch each link again; zero after a change
	webDue    time.Time                       // when to ask for State.Web again
	isLoading bool                            // one request runs at a time
}

// reset forgets what an earlier session was allowed to read.
func (p *previewLoader) reset() {
	p.due, p.webDue = nil, time.Time{}
	p.st.Previews, p.st.Web = nil, p.opts.Web
}

// linkingLines returns the lines that may need previews: first those on the screen, and then those above it.
func (p *previewLoader) linkingLines() (lines []state.Line) {
	r := p.st.Current()
	for _, seq := range p.view.Messages {
		if l, _ := r.MessageOf(seq); l.MayHaveLinks() {
			lines = append(lines, l)
		}
	}
	end := len(r.Lines) - r.Scroll
	for _, l := range slices.Backward(r.Lines[max(0, end-p.view.Lines):end]) {
		if l.MayHaveLinks() && !slices.Contains(p.view.Messages, l.Seq) {
			lines = append(lines, *l)
		}
	}
	return lines[:min(len(lines), maxLinkingLines)]
}

// load fetches the previews of the view that are missing or due.
func (p *previewLoader) load() {
	if p.isLoading || p.view.Room != p.st.Active || !p.CanQuery(p.st.Active) {
		return
	}
	lines, now := p.linkingLines(), p.opts.Now()
	var links []state.MessageLink
	for _, l := range lines {
		links = append(links, p.st.MessageLinks(l)...)
	}
	links = slices.DeleteFunc(links, func(link state.MessageLink) bool { return !p.st.MayOpen(link.Room) })
	if len(p.due) > maxKeptPreviews {
		p.forget(func(link state.MessageLink) bool { return !slices.Contains(links, link) })
	}
	slices.SortStableFunc(links, func(a, b state.MessageLink) int { return p.due[a].Compare(p.due[b]) })
	switch {
	case len(links) > 0 && now.After(p.due[links[0]]):
		p.fetch(links[0])
	case len(lines) > 0 && p.st.Web == "" && now.After(p.webDue):
		p.webDue = now.Add(10 * previewRefresh)
		p.request(func(ctx context.Context, s *client.Session) func() {
			web := WebURL(ctx, s, "")
			return func() { p.st.Web = cmp.Or(p.st.Web, web) }
		})
	}
}

// request applies the result of work unless the session has changed, and then starts the next request.
func (p *previewLoader) request(work func(context.Context, *client.Session) (apply func())) {
	s := p.session
	p.isLoading = true
	p.effects.Request(func(ctx context.Context) func() {
		apply := work(ctx, s)
		return func() {
			if p.session == s {
				apply()
			}
			p.isLoading = false
			p.load()
		}
	})
}

func (p *previewLoader) fetch(link state.MessageLink) {
	if p.due == nil {
		p.due = map[state.MessageLink]time.Time{}
	}
	p.due[link] = p.opts.Now().Add(previewRefresh)
	p.request(func(ctx context.Context, s *client.Session) func() {
		rec, err := query.Record(ctx, s, link.Room, link.Seq)
		return func() {
			if isOvertaken := p.due[link].IsZero(); query.IsAnswered(err) && !isOvertaken {
				p.set(link, state.NewPreview(link.Room, rec))
			}
		}
	})
}

// set stores a preview, or removes it if it is zero.
func (p *previewLoader) set(link state.MessageLink, preview state.Preview) {
	if p.st.Previews.Get(link) == preview {
		return
	}
	byLink := map[state.MessageLink]state.Preview{}
	if p.st.Previews != nil {
		maps.Copy(byLink, p.st.Previews.ByLink)
	}
	byLink[link] = preview
	if preview.Seq == 0 {
		delete(byLink, link)
	}
	p.st.Previews = &state.LinkPreviews{ByLink: byLink}
}

func (p *previewLoader) forget(matches func(state.MessageLink) bool) {
	for link := range p.due {
		if matches(link) {
			delete(p.due, link)
			p.set(link, state.Preview{})
		}
	}
}

// apply follows an event of a joined room. Whatever may be gone disappears at once, until the shard returns it again.
func (p *previewLoader) apply(e client.Event) {
	switch e := e.(type) {
	case client.Left:
		p.forget(func(link state.MessageLink) bool { return link.Room == e.Room })
	case client.Cut:
		p.forget(func(link state.MessageLink) bool { return link.Room == e.Room && (link.Seq <= e.At) == e.Removed })
	case client.Joined: // The user may have gained access.
		p.forget(func(link state.MessageLink) bool { return link.Room == e.Room && p.st.Previews.Get(link).Seq == 0 })
	case client.Message:
		change, _ := e.Fields.Fact()
		seqs, _ := change.Messages()
		for _, seq := range seqs {
			link := state.MessageLink{Room: e.Room, Seq: seq}
			if _, isLinked := p.due[link]; isLinked {
				p.due[link] = time.Time{}
				p.load()
			}
			if change.Value == "" {
				p.set(link, state.Preview{})
			}
		}
	}
}
