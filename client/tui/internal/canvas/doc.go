// Package canvas lays out styled text in terminal cells. It has a double-buffered frame that sends only changed cells,
// grapheme-aware measuring, wrapping and shortening, and the colour themes. It knows nothing about rooms or messages,
// and reads no input. Read canvas.go first, then wrap.go.
package canvas
