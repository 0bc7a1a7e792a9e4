// Package filestore stores the bytes of the files that users attach to messages, apart from the room log so that
// transfers never delay messages.
//
// Routers write and read files, and shards delete them. A file's Key follows from its message, and its content never
// changes, so no write needs fencing and no file needs a reference count. Dir keeps files in a directory, for SQLite
// clusters and for backups. Package jetstreamlog has the Store for JetStream, and package s3store the one for S3.
// A cluster uses them through Tiered, which follows the cluster's Placement.
//
// The Key is a hash of the room, author, message ID and content, so a repeated upload creates no duplicate. For a
// download, the router first requests the file's message from the shard on behalf of the user, so only users who may read
// the message get the file.
package filestore
