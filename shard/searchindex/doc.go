// Package searchindex searches the rooms of a roomlog.Log, and finds their threads. It keeps a disposable index to do
// so quickly. The log is the only truth: whatever the index lacks is read from the log, and indexed on the way.
//
// The unit of the index is a block of 32 consecutive records (block.go). In memory, a block has a Bloom filter of its
// words, and the targets of its replies. A search (search.go) reads only the blocks whose filters contain the query's
// keys, and wordsearch.Filter decides every match. It reads them from a copy on the local disk (text_file.go), because
// a read from JetStream takes milliseconds. Without that copy, as on a full disk, it reads them from the log.
//
// Appends do not touch the index. The shard drops the blocks of changed and expired records, and all blocks of a
// partition that it no longer owns (index.go), so no block outlives the epoch in which its sequence numbers are valid.
//
// # Why not FTS5
//
// SQLite's FTS5, with px's tokens and its secure-delete option, also finds the right messages, and finds them faster.
// It costs more everywhere else. Building it takes several times as much CPU time, and partitions move whenever a shard
// joins or fails. Keeping its file across a restart would not avoid that work, and would leave erased text on every
// stopped shard that once owned a room. It needs prefix indexes to search while the user types, which make its file
// over three times the text's size, and a deletion take milliseconds. Substring searches would still need a scan, and
// the code that follows edits, expiry and moves would be the same.
package searchindex
