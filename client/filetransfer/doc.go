// Package filetransfer connects the SDK's uploads and downloads to local files and streams, for the terminal clients,
// the px command and the gateways. File names in messages are untrusted, and Save is the only code that turns one into
// a path.
package filetransfer
