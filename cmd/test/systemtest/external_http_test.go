package systemtest

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"

	"positivity-exchange/client"
)

// signInToWeb links a browser to an account and opens a room. It returns the cookie, and all frames until text appears.
func (team *externalTeam) signInToWeb(web string, s *client.Session, room, text string) (cookie, frames string, page *simulatedPage) {
	team.t.Helper()
	cookie = "px=" + rand.Text()
	page, first := openSimulatedPageWithCookie(team.t, web, cookie, s.User()+" "+team.newDeviceCode(s), room, "")
	return cookie, readFramesUntil(team.t, page, fmt.Sprintf("%+v %+v\n", first, first.Page), text), page
}

// readFramesUntil appends a page's frames to frames, until those contain the text.
func readFramesUntil(t *testing.T, page *simulatedPage, frames, text string) string {
	t.Helper()
	for ctx := testContext(t); !strings.Contains(frames, text); {
		_, frame, err := page.conn.Read(ctx)
		if err != nil {
			t.Fatalf("waiting for %q in a page: %v; the last frames were %s", text, err, frames[max(0, len(frames)-2000):])
		}
		frames += string(frame) + "\n"
	}
	return frames
}

// fetchAs returns the headers and the body of a response. It repeats the request while the cluster is busy.
func (team *externalTeam) fetchAs(header http.Header, method, url string) (status int, response string) {
	team.t.Helper()
	await(team.t, method+" "+url, func() bool {
		r, err := http.NewRequestWithContext(testContext(team.t), method, url, strings.NewReader(`{"term":"x","terms":"text"}`))
		team.must(err)
		r.Header = header
		got, err := http.DefaultTransport.RoundTrip(r) // It follows no redirects.
		team.must(err)
		defer got.Body.Close()
		body, err := io.ReadAll(got.Body)
		team.must(err)
		status, response = got.StatusCode, fmt.Sprintf("%v\n%s", got.Header, body)
		return status != http.StatusServiceUnavailable && status != http.StatusTooManyRequests
	})
	return status, response
}

// openStream records the body of a response. ended is closed at its end.
func (team *externalTeam) openStream(url, token string) (body *syncBuffer, ended <-chan struct{}) {
	team.t.Helper()
	var response *http.Response
	team.retry(func() error {
		r, err := http.NewRequestWithContext(team.t.Context(), "GET", url, nil)
		team.must(err)
		r.Header.Set("Authorization", "Bearer "+token)
		if response, err = http.DefaultClient.Do(r); err == nil && response.StatusCode != http.StatusOK {
			response.Body.Close()
			return fmt.Errorf("GET %s: %s", url, response.Status)
		}
		return err
	})
	body, done := &syncBuffer{}, make(chan struct{})
	go func() {
		defer close(done)
		defer response.Body.Close()
		io.Copy(body, response.Body)
	}()
	return body, done
}

// checkAPI requests every route of the API for bots as eve, with the IDs that the gateway has given to a member.
func (team *externalTeam) checkAPI(web string) {
	call := func(user, method, path string) string {
		_, response := team.fetchAs(http.Header{"Authorization": {"Bearer " + apiToken(user)}}, method, web+path)
		return response
	}
	type object struct {
		ID    string
		Order []string
		Posts map[string]struct {
			Files []string `json:"file_ids"`
		}
	}
	get := func(user, path, want string) (found object) {
		response := call(user, "GET", "/api/v4/"+path)
		_, body, _ := strings.Cut(response, "\n")
		if !strings.Contains(body, want) || json.Unmarshal([]byte(body), &found) != nil {
			team.t.Fatalf("GET %s as %s: got %s, want %s", path, user, response, want)
		}
		return found
	}
	teamID := get("mia", "teams/name/px", "").ID
	channelID := func(user, room string) string {
		return get(user, "teams/"+teamID+"/channels/name/"+room, "").ID
	}
	get("eve", "channels/"+channelID("eve", sharedRoom)+"/posts", sharedText)
	unrelatedID := get("mia", "users/username/"+team.unrelated.User(), marker+"name").ID
	for room, userID := range map[string]string{publicRoom: "me", staffRoom: unrelatedID} {
		id := channelID("mia", room)
		posts := get("mia", "channels/"+id+"/posts", marker+"text")
		withFile := slices.IndexFunc(posts.Order, func(post string) bool { return len(posts.Posts[post].Files) > 0 })
		postID := posts.Order[withFile]
		fill := strings.NewReplacer(
			"{channel_id}", id, "{channel_name}", room, "{post_id}", postID, "{file_id}", posts.Posts[postID].Files[0],
			"{team_id}", teamID, "{user_id}", userID, "{username}", "olga", "{", "", "}", "",
		)
		for _, route := range findInSource(team.t, `pattern: "([^"]+)"`, "cmd/internal/gateway/botapi/*.go") {
			if method, path, _ := strings.Cut(fill.Replace(route), " "); route != "GET inbox" { // That is a stream.
				checkNoMarker(team.t, route, call("eve", method, "/api/v4/"+path))
			}
		}
	}
	checkNoMarker(team.t, "MCP", call("eve", "POST", "/mcp"))
}

// checkHTTP requests every other route with an external user's cookie. TestPrivateServer checks that strangerRoutes is
// complete.
func (team *externalTeam) checkHTTP(web string, eve *client.Session) {
	t := team.t
	memberCookie, _, _ := team.signInToWeb(web, team.mia, publicRoom, marker+"text")
	cookie, frames, _ := team.signInToWeb(web, eve, sharedRoom, sharedText)
	checkNoMarker(t, "the page", frames)
	member := http.Header{"Origin": {web}, "Cookie": {memberCookie}}
	external := http.Header{"Origin": {web}, "Cookie": {cookie}, "Authorization": {"Bearer " + apiToken("eve")}}
	file := func(user, room string) string {
		return fmt.Sprint(web, "/files/", room, "/", team.fileSeqs[room], "?user=", user)
	}
	if status, response := team.fetchAs(external, "GET", file("eve", sharedRoom)); !strings.Contains(response, "contractcontent") {
		t.Errorf("a file in her own room: got %d %s", status, response)
	}
	fetch := func(method, url string) {
		_, response := team.fetchAs(external, method, url)
		checkNoMarker(t, method+" "+url, response)
	}
	bases := map[string]string{"http": "http://" + team.router.addr("http"), "hooks": team.router.addr("hooks"), "web": web}
	const signOut = "POST /signout"
	for _, room := range []string{publicRoom, staffRoom} {
		if status, response := team.fetchAs(member, "GET", file("mia", room)); !strings.Contains(response, marker+"filecontent") {
			t.Errorf("a file for a member: got %d %s", status, response)
		}
		fetch("GET", file("eve", room))
		fetch("GET", file("mia", room))
		for route, line := range strangerRoutes {
			row := strings.Fields(strings.ReplaceAll(line, "merger", room) + "?user=eve")
			if route != signOut {
				fetch(row[1], bases[row[0]]+row[2])
				fetch(row[1], web+row[2])
			}
		}
	}
	fetch("POST", web+"/signout")
}
