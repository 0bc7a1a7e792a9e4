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
//
// # Rules for input
//
//   - Enter completes only a word that starts with @, #, : or /, a display name that the user has begun after @, or a
//     row chosen with the arrow keys. It never completes a plain word. Tab accepts any list.
//   - After a lost connection, the page resends messages, edits, deletions, /join, /dm and /create, but no other
//     command.
//   - A browser's tabs share one order for the messages and edits of a room. If a tab is closed, or does not respond
//     for 2 s, another tab sends them. The text of a /dm line keeps its order only within its tab.
//   - A draft's text and files are sent together, and later messages in that room wait for the upload. A photo above
//     the size limit is attached as a JPEG copy of at most 4,096 pixels on each side, without metadata.
//   - Tabs share drafts and unsent messages, but only the tab in which the user attached a file can send that file.
//   - Pasted rich text keeps its formatting, unless that would change the words, lines or columns of the plain text.
//   - A key that chooses from a list that is still loading waits, and the next keys queue behind it.
//   - A dialog stays open, with what the user has entered, until the server has accepted it. It asks before it discards
//     input. The Enter that closes a dialog never sends the draft: the page ignores a held Enter, and a second one
//     within 0.75 s unless the user has typed or clicked in between.
package web
