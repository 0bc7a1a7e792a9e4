// Package testdamage damages the content of a file for property tests.
package testdamage

import (
	"bytes"
	"math/rand/v2"
)

// Copies returns every truncation of data, every copy with one flipped bit, and copies with three flipped bits. The
// seed is fixed, so the result is always the same.
func Copies(data []byte) (copies [][]byte) {
	flip := func(bits ...int) []byte {
		damaged := bytes.Clone(data)
		for _, bit := range bits {
			damaged[bit/8] ^= 1 << (bit % 8)
		}
		return damaged
	}
	random, bits := rand.New(rand.NewPCG(1, 2)), 8*len(data)
	for bit := range bits {
		copies = append(copies, flip(bit))
	}
	for size := range data {
		copies = append(copies, data[:size], flip(random.IntN(bits), random.IntN(bits), random.IntN(bits)))
	}
	return copies
}
