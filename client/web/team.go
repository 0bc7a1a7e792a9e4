package web

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"html"
	"net/http"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/resources/contain"
)

const (
	productName = "Positivity Exchange"
	// teamLifetime is how long a lookup of the team's name is reused, so that strangers cannot load the routers.
	teamLifetime = time.Second
	// teamTimeout limits how long a page load waits for that lookup.
	teamTimeout = 3 * time.Second
)

// teamCache holds the files that show the team's name before a login: the page and the web manifest.
type teamCache struct {
	lookup   contain.Mutex // held during a lookup; guards lookedUp
	lookedUp time.Time
	current  atomic.Pointer[teamFiles]
}

// teamFiles are the files for one value of the server's settings.
type teamFiles struct {
	server comms.ServerInfo
	assets assets
}

// teamName returns the name that headings show.
func teamName(server comms.ServerInfo) string { return cmp.Or(oneLine(server.Name), productName) }

// shortTeamName returns the name for the tab and the home screen.
func shortTeamName(server comms.ServerInfo) string { return cmp.Or(oneLine(server.Name), "px") }

// forTeam returns the page and the manifest with the server's settings, Handler.ssoURL and Handler.urls filled in.
func (a assets) forTeam(server comms.ServerInfo, ssoURL, urls string) (*teamFiles, error) {
	name, short := teamName(server), shortTeamName(server)
	quote := func(text string) string {
		quoted, _ := json.Marshal(text) // cannot fail for a string
		return string(quoted)
	}
	files := map[string]asset{}
	for path, placeholders := range map[string]*strings.Replacer{
		"/": strings.NewReplacer(
			"{{team}}", html.EscapeString(name), "{{short}}", html.EscapeString(short), "{{private}}", strconv.FormatBool(server.Private),
			"{{urls}}", html.EscapeString(urls),
			"{{sso}}", html.EscapeString(cmp.Or(ssoURL, server.SignOn)), "{{sso-required}}", strconv.FormatBool(server.SignOn != "")),
		"/manifest.json": strings.NewReplacer(`"{{team}}"`, quote(name), `"{{short}}"`, quote(short)),
	} {
		file, err := newAsset(a.files[path].contentType, []byte(placeholders.Replace(string(a.files[path].plain))))
		if err != nil {
			return nil, err
		}
		files[path] = file
	}
	version := crc32.ChecksumIEEE(fmt.Append(nil, name, server.Private, server.SignOn, ssoURL, urls))
	return &teamFiles{server, assets{build: fmt.Sprintf("%s-%x", a.build, version), files: files}}, nil
}

// serveTeamFile serves the page or the manifest. While the cluster does not respond, they have the last known name.
func (h *Handler) serveTeamFile(w http.ResponseWriter, r *http.Request) {
	h.refreshTeam()
	h.team.current.Load().assets.ServeHTTP(w, r)
}

// refreshTeam calls lookUpTeam if that is due, and no other request is doing it.
func (h *Handler) refreshTeam() {
	if !h.team.lookup.TryLock() {
		return
	}
	defer h.team.lookup.Unlock()
	if time.Since(h.team.lookedUp) > teamLifetime {
		h.lookUpTeam()
		h.team.lookedUp = time.Now()
	}
}

// lookUpTeam asks a router for the server's settings, which the response for any name includes.
func (h *Handler) lookUpTeam() {
	ctx, cancel := context.WithTimeout(h.ctx, teamTimeout)
	defer cancel()
	account, err := h.opts.Accounts.Account(ctx, comms.OperatorUser)
	if err == nil {
		err = h.setTeam(account.Server)
	}
	if err != nil {
		h.opts.Logger.Debug("cannot look up the team's name", "err", err)
	}
}

// setTeam rebuilds the files if the server's settings have changed.
func (h *Handler) setTeam(server comms.ServerInfo) error {
	if current := h.team.current.Load(); current != nil && current.server == server {
		return nil
	}
	files, err := h.assets.forTeam(server, h.ssoURL(), h.urls())
	if err == nil {
		h.team.current.Store(files)
	}
	return err
}
