package web

import (
	"bytes"
	"fmt"
	"net/http"
	"regexp"
	"strconv"
	"strings"

	"positivity-exchange/client"
	"positivity-exchange/comms"
)

var (
	// mp4Start matches the brands of MP4 and QuickTime recordings. HEIC and AVIF pictures have other brands.
	mp4Start = regexp.MustCompile(`^ftyp(iso|mp4|M4[AV]|qt  |avc1|dash|3gp|XAVC|MSNV)`)
	// singleRange matches a Range header with one range, whose numbers fit into an int64.
	singleRange = regexp.MustCompile(`^bytes=(\d{0,18})-(\d{0,18})$`)
)

// inlineType returns the media type of a file that begins with head, or "" unless the file is safe to display.
func inlineType(head []byte) string {
	switch detected := http.DetectContentType(head); detected {
	case "image/png", "image/jpeg", "image/gif", "image/webp", "video/webm", "audio/mpeg":
		return detected
	case "audio/wave":
		return "audio/wav"
	case "application/ogg":
		return "audio/ogg"
	}
	switch {
	case len(head) < 12:
	case mp4Start.Match(head[4:]):
		return "video/mp4"
	case bytes.HasPrefix(head, []byte("fLaC")):
		return "audio/flac"
	case head[0] == 0xff && head[1]&0xf6 == 0xf0: // an ADTS frame
		return "audio/aac"
	case head[0] == 0xff && head[1]&0xe6 == 0xe2: // an MPEG layer 3 frame without a preceding ID3 tag
		return "audio/mpeg"
	}
	return ""
}

// parseRange returns the bytes of a file that a Range header selects. length is 0 if the file has none of them. ok is false
// for a header that is invalid or has several ranges.
func parseRange(header string, size int64) (offset, length int64, ok bool) {
	match := singleRange.FindStringSubmatch(strings.ToLower(header))
	if match == nil {
		return 0, 0, false
	}
	first, noFirst := strconv.ParseInt(match[1], 10, 64)
	last, noLast := strconv.ParseInt(match[2], 10, 64)
	switch {
	case noFirst != nil: // the last bytes
		return size - min(last, size), min(last, size), noLast == nil
	case noLast != nil:
		return first, max(size-first, 0), true
	}
	return first, max(min(last+1, size)-first, 0), first <= last
}

// servePart sends the part of a file that the Range header selects, or only its headers for a HEAD request. It returns
// false, without responding, if the whole file must be sent instead.
func (h *Handler) servePart(w http.ResponseWriter, r *http.Request, cluster *client.Session, part comms.GetFile) bool {
	var head bytes.Buffer
	part.Length = sniffLength
	file, err := cluster.DownloadPart(r.Context(), part, &head)
	if err != nil {
		h.failTransfer(w, err)
		return true
	}
	offset, length, ok := parseRange(r.Header.Get("Range"), file.Size)
	version := r.Header.Get("If-Range")
	switch isOtherFile := version != "" && version != strconv.Quote(file.SHA256); {
	case r.Method == http.MethodHead:
		setFileHeaders(w.Header(), file, head.Bytes())
		return true
	case !ok || isOtherFile:
		return false
	case length == 0:
		w.Header().Set("Content-Range", fmt.Sprint("bytes */", file.Size))
		w.WriteHeader(http.StatusRequestedRangeNotSatisfiable)
		return true
	}
	setFileHeaders(w.Header(), file, head.Bytes())
	w.Header().Set("Content-Length", strconv.FormatInt(length, 10))
	w.Header().Set("Content-Range", fmt.Sprintf("bytes %d-%d/%d", offset, offset+length-1, file.Size))
	w.WriteHeader(http.StatusPartialContent)
	part.Offset, part.Length = offset, length
	out := &fileResponse{w: w, started: true}
	if _, err = cluster.DownloadPart(r.Context(), part, out); err == nil {
		err = out.flush(0)
	}
	if err != nil { // The response is shorter than its Content-Length, and the browser requests the rest again.
		h.opts.Logger.Debug("cannot send a part of a file", "err", err)
	}
	return true
}
