// Package rightstest is a test helper that holds the table of room permissions: whether the shard allows each action
// for each role. Tests of package shard and of the px command check the table in different situations. It is not used
// in production. Start with permission_table.go.
//
// Prepare connects one user per role to a shard, has them post, and assigns their roles. The test then does something
// to the shard, such as killing it, and calls Connect if the connections did not survive. Check has every user try
// every action, and compares the results with the table.
//
// CheckWays checks a second table, for reading and posting through every access method: client, shell, SSH, webhook
// and HTTP reader.
//
// The package starts no goroutines.
package rightstest
