// Package resources holds the data embedded in the binary: the default rooms, which are created at first startup.
//
// Rooms parses the embedded list, and LoadRooms parses a replacement given with --rooms. Both return the rooms in
// file order, or an error that identifies the faulty entry. Unknown keys are errors, so that a misspelled
// "description" does not go unnoticed.
//
// The package does not import comms, and does not validate room names or topics. The caller does that, and the shards
// then create the rooms that do not exist yet.
package resources
