// Package checker verifies a cluster's delivery guarantees against a history of what its
// clients did and observed. It uses no network and starts no process. A Checker consumes events
// in order and can be queried for violations at any time. A History orders the events of
// concurrent clients, passes them to a Checker and writes them to a file. Read checker.go first.
//
// A history contains only observations by clients, never the servers' reports about themselves.
// In text form, each event is one line:
//
//	TIME KIND ROOM WHO [key=value ...]
//
// TIME is in nanoseconds since the history began. WHO is the session's user or the name of a
// fault. ROOM and WHO are "-" if they do not apply. The keys are id (client message ID), seq,
// epoch, author, hash (of the content, hexadecimal), due (when an open-loop sender was scheduled
// to send), owner (the serving process) and code. Bytes that would break a line are written
// as %XX. The kinds are:
//
//	send        WHO is about to send the message id; written before the message goes out,
//	            and again if the driver itself resends it
//	ack         the message was acknowledged as seq in epoch
//	error       the message was permanently rejected with code
//	unknown     the driver stopped waiting, so the message's outcome is unknown
//	deliver     the reader WHO received the record seq
//	joined      WHO joined the room on owner, in epoch; for a reader, seq is the last
//	            record that it has, and the next must be seq+1
//	redirect    WHO was redirected, to owner if the redirect named one
//	disconnect  WHO lost or closed its connection
//	cut         WHO was notified that storage lost the records after seq
//	keeps       from now on the room's retention period is seq ms
//	removed     WHO was notified that the records up to seq have expired, and lacks some of them
//	end         the driver waited for the reader WHO to receive all records
//	final       a record of the room as a new client read it back at the end
//	read        that read-back is complete, with seq records
//	reread      a read-back begins under load; final and read follow, and must
//	            include everything that was acknowledged before this line
//	forget      the records up to seq were read back and all readers have them; no later
//	            event refers to them, and read-backs begin after them. Pauses so far are
//	            forgotten, too
//	fault       the fault WHO begins; code is its target
//	heal        the fault WHO is over
//
// For each room, the Checker maps sequence to (epoch, author, id, hash). The first event that
// mentions a record sets the entry, and all later ones must agree. Together with the final
// read-back, this checks the following invariants:
//
//	I1  every acknowledged message is stored unaltered at its sequence, unless it has expired
//	I2  no message is stored twice, after a rejection, or without having been sent
//	I3  sequences run from 1 to n, except for expired ones, both in storage and in every
//	    reader's stream, across reconnects
//	I4  all clients see the same order, and each sender's messages keep their order
//	I5  a message that was seen before another was sent has the lower sequence
//	I6  epochs never decrease along the sequence, and each epoch has one owner
//	I7  no client received a record that is not stored
//
// A run without messages, without moves or with an incomplete history proves nothing, and is
// reported as a violation of "run". Time is linear in the number of messages, apart from
// sorting, and memory is linear in the number of messages that are not forgotten.
//
// Stream and Order are fast enough to check millions of messages a minute. Package stress uses
// them directly, without events.
package checker
