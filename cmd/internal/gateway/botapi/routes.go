package botapi

import (
	_ "embed"
	"net/http"
	"strings"
)

//go:embed openapi.yaml
var openAPI []byte

// route is one operation of openapi.yaml.
type route struct {
	pattern  string                      // the method, and the path below apiPrefix
	serve    func(*request) (any, error) // returns the JSON response, or nil if it has responded itself
	status   int                         // of a success; 0 means 200
	isUpload bool                        // serve limits the size of the body
	isOpen   bool                        // it requires no Authorization header
	isSlow   bool                        // it is exempt from requestTimeout
}

// routeTable returns all routes. The first match wins; Mattermost's patterns overlap in ways that http.ServeMux rejects.
func routeTable() []route {
	const created = http.StatusCreated
	return []route{
		{pattern: "GET openapi.yaml", serve: (*request).getOpenAPI, isOpen: true},
		{pattern: "GET system/ping", serve: func(*request) (any, error) { return statusOK(), nil }, isOpen: true},
		{pattern: "GET config/client", serve: (*request).getConfig},
		{pattern: "POST users/logout", serve: (*request).logOut, isOpen: true},
		{pattern: "GET websocket", serve: (*request).serveSocket, isOpen: true, isSlow: true},
		{pattern: "GET inbox", serve: (*request).serveInbox, isSlow: true},
		{pattern: "POST inbox", serve: (*request).acknowledge},

		{pattern: "GET users", serve: (*request).listUsers},
		{pattern: "POST users/ids", serve: (*request).findUsers},
		{pattern: "POST users/usernames", serve: (*request).findUsers},
		{pattern: "GET users/username/{username}", serve: (*request).getUser},
		{pattern: "GET users/{user_id}", serve: (*request).getUser},
		{pattern: "POST users/{user_id}/typing", serve: (*request).sendTyping},

		{pattern: "GET teams", serve: (*request).listTeams},
		{pattern: "GET users/{user_id}/teams", serve: (*request).listTeams},
		{pattern: "GET teams/name/{team_name}", serve: (*request).getTeam},
		{pattern: "GET teams/{team_id}", serve: (*request).getTeam},
		{pattern: "POST teams/search", serve: (*request).listTeams},
		{pattern: "GET teams/{team_id}/members/{user_id}", serve: (*request).getTeamMember},

		{pattern: "GET channels", serve: (*request).listChannels},
		{pattern: "POST teams/{team_id}/channels/search", serve: (*request).searchChannels},
		{pattern: "GET channels/{channel_id}/members", serve: (*request).listMembers},
		{pattern: "GET channels/{channel_id}/stats", serve: (*request).getStats},
		{pattern: "GET teams/{team_id}/channels", serve: (*request).listPublicChannels},
		{pattern: "GET users/{user_id}/channels", serve: (*request).listOwnChannels},
		{pattern: "GET users/{user_id}/teams/{team_id}/channels", serve: (*request).listOwnChannels},
		{pattern: "GET teams/name/{team_name}/channels/name/{channel_name}", serve: (*request).getChannel},
		{pattern: "GET teams/{team_id}/channels/name/{channel_name}", serve: (*request).getChannel},
		{pattern: "GET channels/{channel_id}", serve: (*request).getChannel},
		{pattern: "POST channels/direct", serve: (*request).openDirectChannel, status: created},
		{pattern: "POST channels/{channel_id}/members", serve: (*request).joinChannel, status: created},
		{pattern: "DELETE channels/{channel_id}/members/{user_id}", serve: (*request).leaveChannel},

		{pattern: "POST posts", serve: (*request).createPost, status: created},
		{pattern: "GET posts/{post_id}", serve: (*request).getPost},
		{pattern: "PUT posts/{post_id}", serve: (*request).editPost},
		{pattern: "PUT posts/{post_id}/patch", serve: (*request).editPost},
		{pattern: "DELETE posts/{post_id}", serve: (*request).deletePost},
		{pattern: "GET posts/{post_id}/thread", serve: (*request).getThread},
		{pattern: "GET channels/{channel_id}/posts", serve: (*request).listPosts},
		{pattern: "POST teams/{team_id}/posts/search", serve: (*request).searchPosts},

		{pattern: "POST reactions", serve: (*request).addReaction},
		{pattern: "GET posts/{post_id}/reactions", serve: (*request).listReactions},
		{pattern: "DELETE users/{user_id}/posts/{post_id}/reactions/{emoji_name}", serve: (*request).removeReaction},

		{pattern: "POST files", serve: (*request).uploadFiles, status: created, isUpload: true, isSlow: true},
		{pattern: "GET files/{file_id}", serve: (*request).downloadFile, isSlow: true},
		{pattern: "GET files/{file_id}/info", serve: (*request).getFileInfo},
	}
}

// findRoute returns the route of a request, and sets the request's path values.
func findRoute(routes []route, r *http.Request) (found route, ok bool) {
	if r.URL.Path == mcpPath {
		return route{serve: (*request).serveMCP}, true
	}
	path := strings.FieldsFunc(r.URL.Path, func(c rune) bool { return c == '/' })[2:] // n8n doubles a slash.
	for _, candidate := range routes {
		method, pattern, _ := strings.Cut(candidate.pattern, " ")
		segments := strings.Split(pattern, "/")
		ok = method == r.Method && len(segments) == len(path)
		for i := 0; ok && i < len(path); i++ {
			ok = segments[i] == path[i] || segments[i][0] == '{'
		}
		if !ok {
			continue
		}
		for i, segment := range segments {
			r.SetPathValue(strings.Trim(segment, "{}"), path[i])
		}
		return candidate, true
	}
	return route{}, false
}

func (q *request) getOpenAPI() (any, error) {
	q.w.Header().Set("Content-Type", "application/yaml")
	q.w.Write(openAPI) //nolint:errcheck // The client has gone.
	return nil, nil
}

// serverVersion fills the fields that clients expect. px matches no version of Mattermost.
const serverVersion = "0.0.0"

// logOut revokes nothing. matterbridge calls it to find out whether the server is up.
func (q *request) logOut() (any, error) {
	q.w.Header().Set("X-Version-Id", serverVersion)
	return statusOK(), nil
}

func (q *request) getConfig() (any, error) {
	return map[string]string{"Version": serverVersion, "SiteName": q.bot.team().DisplayName}, nil
}

func statusOK() map[string]string { return map[string]string{"status": "OK"} }
