package canvas

import (
	"math"
	"slices"

	"github.com/gdamore/tcell/v2"
)

const (
	maxNameColours = 20  // limit on user name colours; more cannot be told apart
	minDifference  = 130 // minimum perceptual distance between any two user name colours
)

// nameColours picks username colours from the 256-colour palette. They are neither grey nor glaring, are legible on
// the background, and each is as far as possible from the earlier ones. For an unknown background they are legible on
// both black and white.
func nameColours(background tcell.Color) (list []tcell.Color) {
	backgrounds, readable := []tcell.Color{background}, 4.5 // the contrast that WCAG requires
	if background == tcell.ColorDefault {
		backgrounds, readable = []tcell.Color{tcell.ColorBlack, tcell.ColorWhite}, 3.2 // no colour has a contrast of 4.6 against both black and white
	}
	var fit []tcell.Color
	for n := 16; n < 232; n++ { // 0-15 are user-configurable, and 232-255 are greys
		c := tcell.PaletteColor(n)
		r, g, b := c.RGB()
		ok := between(80, max(r, g, b)-min(r, g, b), 180)
		for _, other := range backgrounds {
			ok = ok && contrast(c, other) >= readable
		}
		if ok {
			fit = append(fit, c)
		}
	}
	differs := make([]float64, len(fit)) // distance from each candidate to the nearest colour in list
	for i := range fit {
		differs[i] = math.Inf(1)
	}
	for len(list) < maxNameColours && len(fit) > 0 {
		best := slices.Index(differs, slices.Max(differs))
		if differs[best] < minDifference {
			break
		}
		list = append(list, fit[best])
		for i, c := range fit {
			differs[i] = min(differs[i], colourDistance(c, fit[best]))
		}
	}
	return list
}

// between reports whether low <= value <= high.
func between(low, value, high int32) bool { return low <= value && value <= high }

// colourDistance approximates the perceptual distance between two colours, from 0 to 765.
func colourDistance(a, b tcell.Color) float64 {
	r1, g1, b1 := a.RGB()
	r2, g2, b2 := b.RGB()
	red, dr, dg, db := float64(r1+r2)/2, float64(r1-r2), float64(g1-g2), float64(b1-b2)
	return math.Sqrt((2+red/256)*dr*dr + 4*dg*dg + (2+(255-red)/256)*db*db)
}

// contrast returns the contrast of two colours, from 1 to 21, as WCAG defines it.
func contrast(a, b tcell.Color) float64 {
	la, lb := Luminance(a), Luminance(b)
	return (max(la, lb) + 0.05) / (min(la, lb) + 0.05)
}

// Luminance returns how bright a colour is, from 0 to 1, as WCAG defines it.
func Luminance(c tcell.Color) float64 {
	linear := func(part int32) float64 {
		v := float64(part) / 255
		if v <= 0.04045 {
			return v / 12.92
		}
		return math.Pow((v+0.055)/1.055, 2.4)
	}
	r, g, b := c.RGB()
	return 0.2126*linear(r) + 0.7152*linear(g) + 0.0722*linear(b)
}
