package checker

import "fmt"

// room is the checker's state for one room.
type room struct {
	name           string
	sends          map[message]*sentMessage
	orders         map[string]*Order // by author, the room sequences assigned to that author's messages
	records        map[uint64]*record
	retention      int64 // retention period in ns; 0 means forever
	final          []*record
	readLine       int    // history line at which the room's read-back completed; 0 if none
	readAt         int64  // when the room's read-back completed, in ns since the history began
	readBackLength uint64 // number of records that the completed read-back reported
	readers        map[string]*reader
	highestSeq     uint64 // highest sequence that any client has seen
	highestSeqLine int    // history line on which the highest sequence was seen
	epoch          uint64 // highest epoch seen
	owner          string // the shard that served the room in the highest epoch seen
	samples        []latencySample
	acked          int   // number of acknowledged messages
	lastDue        int64 // latest due time of an acknowledged message
	ownerChanges   []Occurrence

	rereadLine int    // history line on which the latest read-back under load began; 0 if none
	forgotten  uint64 // the checker has discarded its state for records up to this sequence
}

type message struct{ author, id string }

// externalAuthor stands for all authors that Options.Foreign matches. It is not a valid username.
const externalAuthor = "somebody else"

type sentMessage struct {
	line             int
	at               int64
	n                int // position among its author's messages in the room, from 1
	hash             uint64
	highestSeqAtSend uint64 // the room's highest observed sequence when this message was first sent
	highestSeqLine   int
	due              int64
	resent           bool // the test resent the message before its acknowledgement, so its latency is ignored
	ackLine          int
	ackSeq           uint64
	failLine         int // history line of the message's rejection; 0 if none
	unknownLine      int // history line on which the sender stopped waiting for a response; 0 if none
	placedLine       int // history line that first reported this message's sequence
	finalSeq         uint64
	missing          bool // the message was acknowledged but is absent from a read-back of the room
}

// record is the room record that a client first saw under a sequence number. Later observations must match it.
type record struct {
	seq, epoch uint64
	message
	hash      uint64
	line      int
	delivered int // first history line on which a reader received this record
	finalLine int
}

// reader is what one user has received from a room.
type reader struct {
	Stream
	line    int // history line on which the reader last received a record
	endLine int // history line of the reader's End event; 0 if none
}

func (r *room) reader(who string) *reader {
	if r.readers[who] == nil {
		r.readers[who] = &reader{}
	}
	return r.readers[who]
}

// recordSeen records that a client has seen seq. Messages sent from now on must get higher sequences.
func (r *room) recordSeen(seq uint64, line int) {
	if seq > r.highestSeq {
		r.highestSeq, r.highestSeqLine = seq, line
	}
}

func (r *record) String() string {
	return fmt.Sprintf("message %s from %s (epoch %d, hash %x)", r.id, r.author, r.epoch, r.hash)
}
