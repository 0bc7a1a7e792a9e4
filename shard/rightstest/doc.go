// Package rightstest is the table of rights in a room: for each role and each act, whether the shard
// allows it. Tests of package shard and of the command px check it in different situations.
//
// A check walked through: Prepare connects a person of each role to a shard, has them say something,
// and gives them their roles. The test then does something to the shard, such as killing it, and calls
// ComeTo if the connections have not outlived that. Check has every person try every act, and compares
// the answers with the table.
//
// CheckWays checks a second table, of reading and posting over every way in: client, shell, SSH, webhook and HTTP reader.
//
// The package starts no goroutine.
package rightstest
