// Package balance evens out the shards' load with a bounded list of exceptions to the hash ring.
//
// Observe turns a status report into a Snapshot, and two snapshots yield each partition's Load. Plan, a pure function,
// chooses the moves, and Execute makes them one at a time. px rebalance does that once, with Samples. In automatic mode,
// the shard that owns the accounts room passes every measurement to a History, which decides when to move. That
// shard's accounts partition therefore never moves automatically. Each move names the table that it was planned for, and
// is rejected if the table has changed, which fences a replaced shard.
package balance
