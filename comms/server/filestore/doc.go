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
//
// # Requests to S3
//
// Each process reads the folder's claim every 15 s. The claim is written every 20 minutes, at a start, and within 15 s
// of an upload or a deletion. Routers and shards list the folder every 6 hours. Routers also list it for the quota, at
// most every 15 s, so deletions and other routers' uploads count only after that. A failed deletion is retried for half
// an hour, and then left to the removal of orphans. A deleted message's file is never served.
//
// A clone is unrecognizable only if the original has not written the claim since the cloning. The cluster without the
// claim can read and upload, but the claim's owner removes those uploads as orphans.
package filestore
