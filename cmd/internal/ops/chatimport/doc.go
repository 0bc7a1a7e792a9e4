// Package chatimport adds the history of Slack, Discord or Mattermost to the storage of a stopped cluster, new or used.
// Start with import.go.
//
// Load reads an export with package source, and puts its messages in a temporary database (sorter.go). Check compares
// the export with the cluster and the operator's plan (choose_users.go, choose_rooms.go), and converts every message
// without storing it. Write then stores accounts, rooms and room lists, in that order, as ordinary records. Storage
// validates nothing, so message_records.go applies the rules that shards would.
//
// # Repeating an import
//
// The import keeps no state of its own. Message IDs derive from the source's IDs, and the accounts room records which
// account and rooms each user and channel became (origins.go). Each append holds whole messages. Resuming after a crash
// and adding a later export are therefore the same operation: store what is missing. renames.go recognizes the
// Mattermost users and channels whose names have changed since.
//
// # Conversions
//
//   - If several Mattermost teams have a channel with the same name, its rooms start with the team's name. A webhook's
//     posts belong to the user who created the webhook, and start with the webhook's name.
//   - A name without any of a-z, 0-9 and hyphens is replaced with the source ID, and a name that is taken gets a
//     number.
//   - Slack's files that another program has put in __uploads or attachments need no download. The token in a file's
//     link is never stored or printed.
//   - A reply whose first message is missing becomes a plain message, and a forwarded message a quotation. A link to a
//     Slack message becomes a link such as #general/1234, unless that message is not imported or is in another private
//     room.
//   - A user's room list gets at most 900 rooms, starting with the most recently active.
package chatimport
