package web

import (
	"context"
	"slices"
	"strings"
	"time"
	"unicode"

	"positivity-exchange/client/command"
	"positivity-exchange/client/markup"
	"positivity-exchange/client/state"
	"positivity-exchange/comms/textformat"
)

// A link to another site may get a card with that page's title and description. The browser never names a URL: it
// reports which messages it displays, and the session takes the links from their current text. A user can therefore
// request only the links of messages that the cluster has let the user read.

const (
	maxSitePreviews = 3    // below one message
	maxSiteRequests = 4    // in progress for one page
	maxSiteLoads    = 1000 // the number of links above which a page forgets its results
	// sitePreviewMargin is how many lines above and below the lowest visible one get previews, so that most rows have
	// their final height before they are scrolled into view.
	sitePreviewMargin = 30
	// siteLinkDelay is how long a link waits if it may still be incomplete, or after a rate limit has rejected it.
	siteLinkDelay = 3 * time.Second
)

// Reach says which addresses a preview may come from. A higher value includes the lower ones.
type Reach int

// The values of Reach.
const (
	ReachPublic  Reach = iota // only the public internet
	ReachPrivate              // also the private networks that the operator has listed
)

// SiteLink is a request for a preview.
type SiteLink struct {
	URL   string // without a fragment
	Reach Reach
}

// SitePreview describes a web page in sanitized text. The zero value means that there is no preview.
type SitePreview struct{ Title, Description string }

// SitePreviewer provides the previews of other sites.
type SitePreviewer interface {
	// Allows reports whether a URL may have a preview. It makes no request.
	Allows(url string) bool
	// Cached returns a preview if one is available at once. It makes no request.
	Cached(link SiteLink) SitePreview
	// Get waits for a preview, which counts toward the user's rate limit unless it is cached. A page that cannot be
	// fetched has no preview. An error means that the caller should try again later.
	Get(ctx context.Context, user string, link SiteLink) (SitePreview, error)
}

// linkInText is a link that the SitePreviewer allows.
type linkInText struct {
	href     string // as written
	url      string // see SiteLink.URL
	endsText bool   // no word follows it
}

// siteCard is the data of the template "site-preview". It depends on the reader, so a row that has one never enters the
// rowCache.
type siteCard struct {
	SitePreview
	URL, Host string
}

// loadStage is the progress of a link's preview in one session.
type loadStage int

const (
	loadNew     loadStage = iota
	loadDelayed           // see siteLinkDelay
	loadDue               // the delay has passed
	loadStarted           // the request is in progress, or has returned
)

// sitePreviews holds a session's previews for the active room.
type sitePreviews struct {
	room    string
	stages  map[SiteLink]loadStage
	loaded  map[SiteLink]SitePreview
	changes int // of loaded

	requests    int       // in progress
	pausedUntil time.Time // set when a rate limit rejects a request
}

// findSiteLinks returns the first links of a text that may have previews, except those in code.
func findSiteLinks(previewer SitePreviewer, text string) (links []linkInText) {
	text = markup.CleanKeepingTabs(text)
	for _, target := range textformat.Parse(text).Links {
		url, _, _ := strings.Cut(target.URL, "#")
		isRepeated := slices.ContainsFunc(links, func(other linkInText) bool { return other.url == url })
		if len(links) < maxSitePreviews && !target.InCode && !isRepeated && previewer.Allows(url) {
			endsText := !strings.ContainsFunc(text[target.To:], unicode.IsLetter)
			links = append(links, linkInText{target.URL, url, endsText})
		}
	}
	return links
}

// siteLinks returns the links of a stored message that may have previews.
func (s *session) siteLinks(l state.Line) []linkInText {
	previewer := s.handler.opts.SitePreviewer
	if previewer == nil || l.Seq == 0 || !l.IsMessage() || !markup.IsUserText(l.Record) || s.st.Personal.Hides(l) {
		return nil
	}
	text := s.st.Current().Whole(l).Text()
	if !textformat.MayHaveWebLinks(text) || command.CallLink(s.st.Server.CallURL, text) != "" {
		return nil
	}
	links, cached := s.handler.siteLinks.get(text)
	if !cached {
		links = findSiteLinks(previewer, text)
		s.handler.siteLinks.put(text, links, rowOverhead+len(text))
	}
	isPermalink := func(link linkInText) bool { return state.IsOnSite(link.url, s.st.Web) }
	return slices.DeleteFunc(slices.Clone(links), isPermalink)
}

// readerReach keeps guests and external users from seeing what is on a private network.
func (s *session) readerReach() Reach {
	if s.handler.opts.SitePreviewer == nil || s.st.Server.External || !s.st.Owned.Has(s.st.User) {
		return ReachPublic
	}
	return ReachPrivate
}

// reachFor returns the reach of a message's links. Guests and external users must not cause requests to a private
// network by posting a link either. The same applies to any author until the profile is loaded.
func (s *session) reachFor(l state.Line) Reach {
	if author := s.st.Profiles.Get(l.User); !l.Own || !author.Exists || author.External {
		return ReachPublic
	}
	return s.readerReach()
}

// siteCards returns the previews that are available for a message. It never waits for one.
func (s *session) siteCards(l state.Line) (cards []siteCard) {
	for _, found := range s.siteLinks(l) {
		link := SiteLink{found.url, s.reachFor(l)}
		preview, isLoaded := s.sites.loaded[link]
		if !isLoaded {
			preview = s.handler.opts.SitePreviewer.Cached(link)
		}
		if preview.Title != "" {
			cards = append(cards, siteCard{preview, found.href, markup.HostOf(found.href)})
		}
	}
	return cards
}

// loadSitePreviews requests the missing previews: first those on the screen, and then those near it.
func (s *session) loadSitePreviews() {
	if s.handler.opts.SitePreviewer == nil || !s.st.LoggedIn {
		return
	}
	r, sites := s.st.Current(), &s.sites
	if sites.stages == nil || sites.room != r.Name || len(sites.stages) > maxSiteLoads {
		sites.room, sites.stages, sites.loaded = r.Name, map[SiteLink]loadStage{}, map[SiteLink]SitePreview{}
	}
	for _, seq := range slices.Backward(s.viewport.onScreen) {
		if l, isLoaded := r.MessageOf(seq); isLoaded {
			s.loadLinksOf(l)
		}
	}
	end := len(r.Lines) - r.Scroll
	for i := min(end+sitePreviewMargin, len(r.Lines)) - 1; i >= max(end-sitePreviewMargin, 0); i-- {
		if l, isShown := s.st.Displayed(r, i); isShown {
			s.loadLinksOf(l)
		}
	}
}

// loadLinksOf advances each link of a message to its next stage. An agent streams an answer by editing its message, so
// a link at the end of such a text is requested only if it is still there after a delay.
func (s *session) loadLinksOf(l state.Line) {
	sites := &s.sites
	for _, found := range s.siteLinks(l) {
		link := SiteLink{found.url, s.reachFor(l)}
		mayGrow := found.endsText && (l.Fields.Bot() || l.Fields.Change() != "")
		mayRequest := sites.requests < maxSiteRequests && !s.st.Now.Before(sites.pausedUntil)
		switch stage := sites.stages[link]; {
		case stage == loadNew && mayGrow:
			s.delaySiteLink(link)
		case (stage == loadNew || stage == loadDue) && mayRequest:
			s.requestSitePreview(link)
		}
	}
}

func (s *session) requestSitePreview(link SiteLink) {
	sites, user := &s.sites, s.st.User
	sites.stages[link] = loadStarted
	sites.requests++
	s.effects.Start(func(ctx context.Context) func() {
		preview, err := s.handler.opts.SitePreviewer.Get(ctx, user, link)
		return func() {
			sites.requests--
			if err != nil {
				sites.pausedUntil = s.st.Now.Add(siteLinkDelay)
				s.delaySiteLink(link)
			} else if preview.Title != "" {
				sites.loaded[link] = preview
				sites.changes++
			}
			s.loadSitePreviews()
		}
	})
}

// delaySiteLink requests a link after siteLinkDelay, if a message near the screen still has it.
func (s *session) delaySiteLink(link SiteLink) {
	s.sites.stages[link] = loadDelayed
	s.effects.After(siteLinkDelay, func() {
		s.sites.stages[link] = loadDue
		s.loadSitePreviews()
	})
}
