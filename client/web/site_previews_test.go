package web

import (
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"log/slog"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/chat"
	"positivity-exchange/client/people"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// fakePreviewer allows the host a.test, and uses a URL's path as its title. The page "wiki" is private, "broken" has no
// preview, and "slow" takes a minute.
type fakePreviewer struct {
	mu        sync.Mutex
	requested []string
	throttles int // how many further requests are rejected
}

func (*fakePreviewer) Allows(url string) bool      { return strings.HasPrefix(url, "https://a.test/") }
func (*fakePreviewer) Cached(SiteLink) SitePreview { return SitePreview{} }

func (p *fakePreviewer) Get(ctx context.Context, _ string, link SiteLink) (SitePreview, error) {
	path := strings.TrimPrefix(link.URL, "https://a.test/")
	if path == "slow" {
		select {
		case <-ctx.Done():
		case <-time.After(time.Minute):
		}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.throttles--; p.throttles >= 0 {
		return SitePreview{}, errors.New("throttled")
	}
	if path == "wiki" && link.Reach != ReachPrivate {
		return SitePreview{}, nil
	}
	p.requested = append(p.requested, path)
	if path == "broken" {
		return SitePreview{}, nil
	}
	return SitePreview{Title: path, Description: "<script>"}, nil
}

// previewPage is a session of ada in the room #go, with the rows that its page has.
type previewPage struct {
	*session
	*fakePreviewer
	t    *testing.T
	rows pageRows
	last uint64
}

// withPreviewPage runs a test on virtual time. bob is a full member, and eve an external user.
func withPreviewPage(t *testing.T, test func(p *previewPage)) {
	templates, err := parseTemplates()
	if err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		previewer := &fakePreviewer{}
		s := &session{handler: &Handler{templates: templates, seed: maphash.MakeSeed(), opts: Options{SitePreviewer: previewer}}}
		s.opts = chat.Options{Now: time.Now, Remote: true, Logger: slog.New(slog.DiscardHandler)}
		s.effects.Ctx, s.effects.Results = t.Context(), make(chan func())
		s.chat = chat.New(&s.st, &s.effects, &s.opts)
		s.st.User, s.st.Page, s.st.Profiles, s.st.LoggedIn = "ada", state.PageChat, &people.Cache{}, true
		s.st = s.st.WithAccounts("ada").Open("go").Apply(client.Joined{Room: "go"})
		s.rename("bob", "Bob")
		if _, err := s.st.Profiles.Fetch(t.Context(), oneProfile{User: "eve", External: true}, "eve"); err != nil {
			t.Fatal(err)
		}
		test(&previewPage{session: s, fakePreviewer: previewer, t: t})
	})
}

// post adds a record to the room. The user "guest" has no account.
func (p *previewPage) post(user, text string, fields comms.Fields) {
	p.last++
	p.st = p.st.Apply(client.Message{Room: "go", Record: comms.Record{
		Kind: comms.KindMessage, Seq: p.last, User: user, ID: fmt.Sprint("id", p.last), Time: 1, Own: user != "guest",
		Content: text, Fields: fields,
	}})
}

var cardTitle = regexp.MustCompile(`class="linked site".*?<b dir="auto">(.*?)</b><span dir="auto">&lt;script&gt;</span>`)

// expectAfter runs the session for some time, and then checks the titles on the page and all requests so far.
func (p *previewPage) expectAfter(d time.Duration, titles, requested string) {
	p.t.Helper()
	for end := time.After(d); end != nil; {
		p.renderRows()
		p.reportView()
		p.rows, p.next = p.rows.apply(p.t, p.next), frame{}
		select {
		case result := <-p.effects.Results:
			p.st.Now = time.Now()
			result()
		case <-end:
			end = nil
		}
	}
	var got []string
	for _, match := range cardTitle.FindAllStringSubmatch(fmt.Sprint(p.rows), -1) {
		got = append(got, match[1])
	}
	if strings.Join(got, " ") != titles {
		p.t.Errorf("the page has the previews %q, want %q", got, titles)
	}
	if got := slices.Sorted(slices.Values(p.requested)); strings.Join(got, " ") != requested {
		p.t.Errorf("requested %q, want %q", got, requested)
	}
}

func TestWhichLinksGetSitePreviews(t *testing.T) {
	for _, c := range []struct{ text, titles, requested string }{
		{"see @/a, **@/b** and [this](@/c)", "a b c", "a b c"},
		{"@/a#top @/a#end", "a", "a"},
		{"https://b.test/1 https://b.test/2 @/a @/b @/c @/d", "a b c", "a b c"},
		{"`@/a` and `curl @/b`\n```\n@/c\n```\n@/d", "d", "d"},
		{"@/broken @/slow @/a", "a", "a broken"},
		{"@/#go/1", "", ""},
	} {
		withPreviewPage(t, func(p *previewPage) {
			p.st.Web = "https://a.test"
			p.post("bob", strings.ReplaceAll(c.text, "@", "https://a.test"), "")
			p.expectAfter(time.Second, c.titles, c.requested)
		})
	}
}

func TestSitePreviewsFollowEditsAndDeletions(t *testing.T) {
	withPreviewPage(t, func(p *previewPage) {
		p.post("bob", "https://a.test/a", "")
		p.expectAfter(time.Second, "a", "a")
		p.post("bob", "edited", comms.ChangeOf(1, "https://a.test/b instead").Fields())
		p.expectAfter(time.Second, "b", "a b")
		p.post("bob", "deleted", comms.DeletionOf(1).Fields())
		p.expectAfter(time.Minute, "", "a b")
	})
}

func TestLinkThatIsBeingStreamedIsNotRequested(t *testing.T) {
	withPreviewPage(t, func(p *previewPage) {
		p.post("bob", "https://a.test/a", comms.Fields("").WithBot())
		for _, text := range []string{"https://a.test/ab ▉", "https://a.test/abc…", "https://a.test/abcd"} {
			p.expectAfter(time.Second, "", "")
			p.post("bob", "edited", comms.ChangeOf(1, text).Fields())
		}
		p.expectAfter(time.Minute, "abcd", "abcd")
	})
}

func TestThrottledSitePreviewsArriveLater(t *testing.T) {
	withPreviewPage(t, func(p *previewPage) {
		p.throttles = 3
		p.post("bob", "https://a.test/a https://a.test/b", "")
		p.expectAfter(siteLinkDelay-time.Second, "", "")
		p.expectAfter(time.Minute, "a b", "a b")
	})
}

func TestOnlyMessagesNearTheScreenGetSitePreviews(t *testing.T) {
	withPreviewPage(t, func(p *previewPage) {
		p.post("bob", "https://a.test/a", "")
		for range sitePreviewMargin {
			p.post("bob", "hello", "")
		}
		p.expectAfter(time.Second, "", "")
		p.viewport.onScreen = []uint64{1, 999}
		p.expectAfter(time.Second, "a", "a")
	})
}

func TestPrivateSitesAreOnlyForFullMembers(t *testing.T) {
	const text = "https://a.test/a https://a.test/wiki"
	for _, c := range []struct{ reader, author, want string }{
		{"ada", "bob", "a wiki"},
		{"guest", "bob", "a"},
		{"eve", "bob", "a"},
		{"ada", "guest", "a"},
		{"ada", "eve", "a"},
		{"ada", "unknown", "a"},
	} {
		t.Run(c.reader+" reads "+c.author, func(t *testing.T) {
			withPreviewPage(t, func(p *previewPage) {
				p.post(c.author, text, "")
				p.st = p.st.WithAccounts("eve")
				p.st.User, p.st.Server.External = c.reader, c.reader == "eve"
				p.expectAfter(time.Second, c.want, c.want)
			})
		})
	}
	withPreviewPage(t, func(p *previewPage) {
		p.post("bob", text, "")
		p.expectAfter(time.Second, "a wiki", "a wiki")
		p.st.Server.External = true
		p.expectAfter(time.Second, "a", "a a wiki")
	})
}
