package comms

import "time"

// Delays counts messages by how long they took from being accepted to being stored.
type Delays struct {
	Counts [delayClasses]uint64 `json:"counts"` // by class: see DelayLimit
	Micros uint64               `json:"us"`     // of all together, in microseconds
}

const delayClasses = 15

// DelayLimit returns the longest delay of a class: 0.2 ms, 0.5 ms, 1 ms, 2 ms and so on. That of the last one, 10 s, stands
// for all above 5 s.
func DelayLimit(class int) time.Duration {
	limit := 100 * time.Microsecond
	for range (class + 1) / 3 {
		limit *= 10
	}
	return limit * [...]time.Duration{2, 5, 1}[class%3]
}

// DelayClass returns the class that counts a delay.
func DelayClass(delay time.Duration) (class int) {
	for class < delayClasses-1 && delay > DelayLimit(class) {
		class++
	}
	return class
}

// Add counts the messages of other, too.
func (d *Delays) Add(other *Delays) {
	for class, n := range other.Counts {
		d.Counts[class] += n
	}
	d.Micros += other.Micros
}

// Count returns the number of messages.
func (d *Delays) Count() (messages uint64) {
	for _, n := range d.Counts {
		messages += n
	}
	return messages
}

// P99 returns the lowest DelayLimit that 99 of 100 messages have kept; 0 if there are none.
func (d *Delays) P99() time.Duration {
	all, kept := d.Count(), uint64(0)
	for class, n := range d.Counts {
		if kept += n; kept > 0 && kept*100 >= all*99 {
			return DelayLimit(class)
		}
	}
	return 0
}
