// Package httpapi serves a router's webhook port: webhook posts, room streams and published pages. It reaches rooms only
// through package relay. Package webhook interprets posts and package page renders HTML. Health checks, status and
// metrics have their own port, which package router serves.
//
// Start with server.go, which has the routes and the limits.
//
//   - webhook*.go: stores posts, and recognises repeated deliveries.
//   - read_room_endpoint.go, live_stream.go, stream_format.go: /rooms/ROOM, as one response or as an endless stream.
//   - room_pages*.go: /pages/ROOM, and the index of a room's days.
package httpapi
