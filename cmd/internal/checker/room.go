package checker

import "fmt"

// room is what is known of one room.
type room struct {
	name    string
	sends   map[message]*send
	orders  map[string]*Order // of each author's messages
	records map[uint64]*record
	keeps   int64 // ns after which records are removed; 0: none ever is
	final   []*record
	read    int    // line that says the final history is complete; 0 if none
	readAt  int64  // its time
	length  uint64 // as that line has it
	readers map[string]*reader
	high    uint64 // highest sequence anybody saw
	highAt  int    // line
	epoch   uint64 // highest ownership seen
	owner   string // of that epoch
	samples []sample
	acked   int   // messages
	lastDue int64 // of them
	served  []Occurrence

	rereadLine int    // line at which the last read-back began; 0: there is only the one in the end
	forgotten  uint64 // sequence up to which records are forgotten
}

type message struct{ author, id string }

// foreign stands for all authors that Options.Foreign names. It is no user's name.
const foreign = "somebody else"

type send struct {
	line      int
	at        int64
	n         int // among its author's messages in the room, from 1
	hash      uint64
	floor     uint64 // sequence somebody had seen when it was first sent
	floorLine int
	due       int64
	again     bool // the driver repeated it before it was acknowledged: its pause is the driver's
	ackLine   int
	ack       uint64
	failed    int // line
	unknown   int // line
	placed    int // line that first named its sequence
	final     uint64
	missing   bool // a read-back lacked it
}

// record is what the first line that named a sequence said of it.
type record struct {
	seq, epoch uint64
	message
	hash      uint64
	line      int
	delivered int // first line that delivered it
	finalLine int
}

type reader struct {
	Stream
	line int // of the last record
	end  int // line
}

func (r *room) reader(who string) *reader {
	if r.readers[who] == nil {
		r.readers[who] = &reader{}
	}
	return r.readers[who]
}

// saw notes that somebody knows of seq: what is sent from now on comes after it.
func (r *room) saw(seq uint64, line int) {
	if seq > r.high {
		r.high, r.highAt = seq, line
	}
}

func (r *record) String() string {
	return fmt.Sprintf("%s of %s (epoch %d, hash %x)", r.id, r.author, r.epoch, r.hash)
}
