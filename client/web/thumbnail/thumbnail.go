// Package thumbnail scales pictures down for the previews in a conversation. The pictures are untrusted, so it limits the
// memory and time that one may take.
package thumbnail

import (
	"bytes"
	"errors"
	"fmt"
	"image"
	"image/color"
	_ "image/gif" // for image.Decode
	"image/jpeg"
	_ "image/png" // for image.Decode

	"golang.org/x/image/draw"
	_ "golang.org/x/image/webp" // for image.Decode

	"positivity-exchange/resources/contain"
)

const (
	// A thumbnail fits into twice the size at which px.css displays it, for screens with small pixels.
	maxWidth  = 1088
	maxHeight = 448
	quality   = 80

	// maxDecodedBytes limits the estimated memory for decoding: a baseline JPEG may have 64 megapixels, and a PNG 48.
	maxDecodedBytes = 192 << 20
	// maxScans limits the passes over a JPEG's pixels. A progressive JPEG usually has ten.
	maxScans = 64
)

// ErrTooLarge reports that a picture would take too much memory or time to decode.
var ErrTooLarge = errors.New("the picture is too large for a preview")

// Make returns an upright JPEG thumbnail of a JPEG, PNG, GIF or WebP picture. It has no metadata, shows the first frame
// of a GIF animation, and is white where the picture is transparent.
func Make(content []byte) (small []byte, err error) {
	defer contain.AsError(&err)
	contain.Inject("thumbnail", content)
	config, format, err := image.DecodeConfig(bytes.NewReader(content))
	if err != nil {
		return nil, fmt.Errorf("read the picture's size: %w", err)
	}
	var header jpegHeader
	if format == "jpeg" {
		header = readJPEGHeader(content)
	}
	pixels := int64(config.Width) * int64(config.Height)
	if pixels <= 0 || pixels > maxDecodedBytes/bytesPerPixel(config, format, header) || header.scans > maxScans {
		return nil, ErrTooLarge
	}
	picture, _, err := image.Decode(bytes.NewReader(content))
	if err != nil {
		return nil, fmt.Errorf("decode the picture: %w", err)
	}
	bounds := image.Pt(maxWidth, maxHeight)
	if header.orientation.swapsSides() {
		bounds = image.Pt(maxHeight, maxWidth)
	}
	var out bytes.Buffer
	err = jpeg.Encode(&out, header.orientation.apply(scale(picture, bounds)), &jpeg.Options{Quality: quality})
	return out.Bytes(), err
}

// bytesPerPixel estimates the memory that decoding takes.
func bytesPerPixel(config image.Config, format string, header jpegHeader) int64 {
	switch model := config.ColorModel; {
	case format == "jpeg" && !header.isBaseline:
		return 16 // The decoder keeps all coefficients of a progressive picture.
	case format == "jpeg" && model == color.YCbCrModel:
		return 3
	case format == "jpeg", format == "webp", model == color.RGBA64Model, model == color.NRGBA64Model:
		return 8
	}
	return 4
}

// scale returns a picture on a white background, reduced to fit into bounds.
func scale(picture image.Image, bounds image.Point) *image.RGBA {
	size := picture.Bounds().Size()
	factor := min(1, float64(bounds.X)/float64(size.X), float64(bounds.Y)/float64(size.Y))
	size = image.Pt(max(1, int(float64(size.X)*factor)), max(1, int(float64(size.Y)*factor)))
	// ApproxBiLinear reads only four pixels for each one that it writes. Two steps are smoother than one, and the exact
	// scalers would need a buffer as high as the original.
	if factor < 0.5 {
		picture = resize(picture, size.Mul(2))
	}
	return resize(picture, size)
}

func resize(picture image.Image, size image.Point) *image.RGBA {
	out := image.NewRGBA(image.Rectangle{Max: size})
	draw.Draw(out, out.Bounds(), image.White, image.Point{}, draw.Src)
	draw.ApproxBiLinear.Scale(out, out.Bounds(), picture, picture.Bounds(), draw.Over, nil)
	return out
}
