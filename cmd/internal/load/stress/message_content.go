package stress

import (
	"bytes"
)

// A message's content is "SSSSSS.NNNNNNNN" followed by padding: the sender's id, the message's number among that
// sender's messages, and letters derived from that number. A reader can therefore verify every byte.
const (
	senderDigits = 6
	numberDigits = 8
	headSize     = senderDigits + 1 + numberDigits
	maxSize      = 4096
	maxSenders   = 999_999
	maxNumber    = 99_999_999
)

const alphabet = "abcdefghijklmnopqrstuvwxyz"

// padding is the alphabet, repeated often enough that every message's padding is a slice of it.
var padding = bytes.Repeat([]byte(alphabet), maxSize/len(alphabet)+2)

// appendContent appends the content of a sender's n-th message.
func appendContent(dst []byte, senderID, n uint32, size int) []byte {
	var head [headSize]byte
	putDigits(head[:senderDigits], senderID)
	head[senderDigits] = '.'
	putDigits(head[senderDigits+1:], n)
	dst = append(dst, head[:]...)
	from := int(n) % len(alphabet)
	return append(dst, padding[from:from+size-headSize]...)
}

// putDigits writes n in decimal, with leading zeros.
func putDigits(b []byte, n uint32) {
	for i := len(b) - 1; i >= 0; i-- {
		b[i] = byte('0' + n%10)
		n /= 10
	}
}

// parseContent returns the sender and number of a message. ok is false unless appendContent could have produced all
// of it.
func parseContent(b []byte, size int) (senderID, n uint32, ok bool) {
	if len(b) != size {
		return 0, 0, false
	}
	senderID, ok1 := parseDigits(b[:senderDigits])
	n, ok2 := parseDigits(b[senderDigits+1 : headSize])
	if !ok1 || !ok2 || b[senderDigits] != '.' {
		return 0, 0, false
	}
	from := int(n) % len(alphabet)
	return senderID, n, bytes.Equal(b[headSize:], padding[from:from+size-headSize])
}

// parseDigits parses a decimal number.
func parseDigits(b []byte) (n uint32, ok bool) {
	for _, c := range b {
		if c < '0' || c > '9' {
			return 0, false
		}
		n = n*10 + uint32(c-'0')
	}
	return n, true
}
