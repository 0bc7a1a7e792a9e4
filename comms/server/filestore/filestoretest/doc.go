// Package filestoretest checks that an implementation of filestore.Store keeps the interface's contract.
package filestoretest
