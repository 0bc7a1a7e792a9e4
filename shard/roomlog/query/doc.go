// Package query reads accounts, the audit log, and a user's activity and data from a roomlog.Log. It works with any
// implementation, and does not require the caller to own a partition.
//
// It never writes: functions that find something to remove return the facts or records for the caller to store. The
// encoding of records is defined by package roomlog. Start with read_accounts.go.
package query
