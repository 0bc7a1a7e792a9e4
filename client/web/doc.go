// Package web is the front end for browsers. Each open page has a session on the server, which runs a chat.Controller
// and sends HTML over a WebSocket. The page places that HTML and reports what the user does and sees. It implements
// only the rules that must hold without a connection: it decides which room the input belongs to, and keeps each
// message in localStorage, resending it under the same ID until the outcome arrives.
//
// Read protocol.go first, then session.go and actions.go.
//
//	handler.go, assets.go    HTTP: the WebSocket and the embedded files
//	signin.go                the cookie, signing in and signing out
//	passkeys.go              signing in with a passkey
//	file_access.go           the cluster session over which a request transfers a file
//	own_device.go            the browser's push subscription and passkeys
//	guards.go                the Origin check, limits on actions, and recovery from panics
//	session.go, actions.go   a page's event loop, and what the page can ask for
//	pace.go                  how soon a change is sent
//	render.go, window.go     what has changed since the last frame
//	rows.go                  how a message is shown
//	site_previews.go         the previews of links to other sites
//	scroll.go                the window of rows around the visible ones
//	panels.go, devices.go    dialogs, which are rendered only while they are open
//	browse.go                the directory of public rooms
//	message_menu.go          the server's part of a message's menu
//	room_people.go           who is in a room
//	people.go, pictures.go   profiles, and the dialogs that list or choose users
//	admin.go                 the dialogs for administration and reports
//	invitation.go            invitation links
//	external.go              the dialogs and controls that an external user gets
//	switcher.go              finding a room or user by name, also to share a message
//	templates/, static/      markup, styles and JavaScript modules; start with static/px.js
//	static/type_ahead.js     keys that wait for a list from the server
//	static/take_back.js      edits and deletions of messages that have not left the browser
//	protocol.js              the types of protocol.go, for scripts/check-js
//
// The messages between page and server are private, and may change with every build: a page reloads when the server's
// build differs from its own. The cookie, the links of package access, and the outbox in localStorage outlive a build,
// and must stay readable.
//
// The package does not listen, limit sessions or authenticate to the cluster; cmd/internal/gateway/webd does.
//
// To add a button, prefer data-run="/command" in a template, which needs no other code. To add a dialog, add a case to
// session.renderPanel, a template "panel-NAME", and its title in index.html.
package web
