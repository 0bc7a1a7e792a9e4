package web

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"mime"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/filetransfer"
	"positivity-exchange/client/query"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
	"positivity-exchange/resources/contain"
)

// Files travel in HTTP requests beside the WebSocket, and may reach another gateway; see accessFor. The page uploads a
// file with POST /files/ROOM, and then sends its message through the outbox: the response has the fields of that
// "send" action. Both steps are idempotent for one message ID.

const (
	// maxUploadsPerUser and maxUploads limit the uploads in progress, each of which has a temporary file.
	maxUploadsPerUser = 4
	maxUploads        = 64
	// storeTimeout limits how long an upload that has arrived may wait for the cluster without progress.
	storeTimeout = 10 * time.Minute
	// sniffLength is how many bytes http.DetectContentType examines.
	sniffLength = 512
	// filePolicy keeps a file from running scripts or loading anything, even if a browser renders it. Only the browser's
	// own player, in a tab of its own, may load a recording.
	filePolicy = "default-src 'none'; media-src 'self'; frame-ancestors 'none'; sandbox allow-same-origin"
)

// uploadCounter counts the uploads in progress. It belongs to the Handler, because an upload can outlive its page.
type uploadCounter struct {
	mu    contain.Mutex
	users []string // one entry per upload
}

// begin counts an upload and returns true, unless that would exceed a limit. The caller must then call end.
func (u *uploadCounter) begin(user string) bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	own := 0
	for _, other := range u.users {
		if other == user {
			own++
		}
	}
	if own >= maxUploadsPerUser || len(u.users) >= maxUploads {
		return false
	}
	u.users = append(u.users, user)
	return true
}

// end stops counting one of the user's uploads.
func (u *uploadCounter) end(user string) {
	u.mu.Lock()
	defer u.mu.Unlock()
	i := slices.Index(u.users, user)
	u.users = slices.Delete(u.users, i, i+1)
}

// attachment is the file in a row.
type attachment struct {
	Seq             uint64
	Name, Size, URL string
	Preview         string // URL of what the conversation shows of a picture
	// The name suggests how the conversation shows the file. The content decides whether it is served as that.
	Picture, Video, Audio bool
}

// attachments returns all files of a message, or nil if it has at most its own.
func (s *session) attachments(l state.Line) (all []*attachment) {
	files := s.st.Current().Files(l)
	if files != nil && l.HasFile() {
		files = append(files, l)
	}
	for _, one := range files {
		file, isLoaded := one.Fields.File()
		a := newAttachment(s.st.Active, s.st.User, one.Seq, file)
		if !isLoaded { // The link needs only the number.
			a.Name, a.Size = "File", ""
		}
		all = append(all, a)
	}
	return all
}

func newAttachment(room, user string, seq uint64, file comms.File) *attachment {
	hasExtension := func(list string) bool {
		return slices.Contains(strings.Fields(list), strings.ToLower(path.Ext(file.Name)))
	}
	a := &attachment{
		Seq: seq, Name: file.Name, Size: comms.FormatSize(file.Size),
		URL:     fmt.Sprintf("files/%s/%d?user=%s", url.PathEscape(room), seq, url.QueryEscape(user)),
		Picture: hasExtension(".png .jpg .jpeg .gif .webp") && file.Size <= maxPreviewSource,
		Video:   hasExtension(".mp4 .m4v .mov .webm .mkv .ogv"),
		Audio:   hasExtension(".mp3 .m4a .aac .wav .flac .ogg .oga .opus .weba"),
	}
	a.Preview = a.URL
	if file.Size > previewAbove {
		a.Preview += "&preview"
	}
	return a
}

// serveUpload stores the request's body as a file, and responds with its description.
func (h *Handler) serveUpload(w http.ResponseWriter, r *http.Request) {
	cluster := h.accessFor(w, r, r.URL.Query().Get("user"))
	if cluster == nil {
		return
	}
	upload := client.Upload{Room: r.PathValue("room"), Name: r.URL.Query().Get("name"), ID: r.URL.Query().Get("id")}
	tooLarge := cluster.Server().CheckFileSize(r.ContentLength)
	switch {
	case !cluster.Own():
		http.Error(w, "sharing files requires an account: register your name first", http.StatusForbidden)
		return
	case tooLarge != nil:
		http.Error(w, comms.AsError(tooLarge).Message, http.StatusRequestEntityTooLarge)
		return
	case comms.CheckID(upload.ID) != nil:
		http.Error(w, "the upload has no valid message ID; reload the page and try again", http.StatusBadRequest)
		return
	}
	user := cluster.User()
	if !h.uploads.begin(user) {
		http.Error(w, "too many uploads are in progress", http.StatusTooManyRequests)
		return
	}
	defer h.uploads.end(user)
	spool, err := filetransfer.Spool(progressingReader{r.Body, w}, cluster.Server())
	if err != nil {
		if _, isLocal := errors.AsType[*fs.PathError](err); isLocal {
			h.opts.Logger.Error("cannot write an upload to a temporary file; set TMPDIR to a directory with free space", "err", err)
		} else {
			h.opts.Logger.Debug("cannot receive an upload", "err", err)
		}
		http.Error(w, "the server could not receive the file", http.StatusServiceUnavailable)
		return
	}
	defer spool.Close()
	upload.Content = spool
	upload.Progress = func(int64, int64) { extendDeadlines(w, storeTimeout) }
	extendDeadlines(w, storeTimeout)
	message, err := cluster.Upload(r.Context(), upload)
	if err != nil {
		h.failTransfer(w, err)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	if err := json.NewEncoder(w).Encode(struct {
		Text string     `json:"text"`
		File comms.File `json:"file"`
	}{message.Content, message.File}); err != nil {
		h.opts.Logger.Debug("cannot send the upload confirmation to the browser", "err", err)
	}
}

// serveDownload sends the file of a message. A browser may cache it, but must ask each time whether the user can still
// read the message.
func (h *Handler) serveDownload(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Security-Policy", filePolicy)
	w.Header().Set("Cross-Origin-Resource-Policy", "same-origin")
	cluster := h.accessFor(w, r, r.URL.Query().Get("user"))
	if cluster == nil {
		return
	}
	room := r.PathValue("room")
	seq, err := strconv.ParseUint(r.PathValue("seq"), 10, 53)
	if err != nil {
		http.NotFound(w, r)
		return
	}
	if cached := r.Header.Get("If-None-Match"); cached != "" {
		message, _ := query.Record(r.Context(), cluster, room, seq) // The download below reports any error.
		if file, ok := message.Fields.File(); ok && namesVersion(cached, file) {
			w.Header().Set("ETag", strconv.Quote(file.SHA256))
			w.WriteHeader(http.StatusNotModified)
			return
		}
	}
	if r.URL.Query().Has("preview") {
		h.servePreview(w, r, cluster, room, seq)
		return
	}
	needsPart := r.Method == http.MethodHead || r.Header.Get("Range") != ""
	if needsPart && h.servePart(w, r, cluster, comms.GetFile{Room: room, Seq: seq}) {
		return
	}
	out := &fileResponse{w: w}
	_, err = cluster.Download(r.Context(), room, seq, out, func(file comms.File, _ int64) { out.file = file })
	if err == nil {
		err = out.flush(0)
	}
	if err != nil && !out.started { // Otherwise the response is shorter than its Content-Length, and the browser discards it.
		h.failTransfer(w, err)
	}
}

// namesVersion reports whether an If-None-Match header matches a file. A proxy that compresses makes the tag weak.
func namesVersion(header string, file comms.File) bool {
	return header == "*" || strings.Contains(header, strconv.Quote(file.SHA256))
}

// failTransfer responds with the reason for a failed upload or download.
func (h *Handler) failTransfer(w http.ResponseWriter, err error) {
	refused, ok := errors.AsType[*client.RefusedError](err)
	switch {
	case ok && refused.Code == comms.CodeStorage:
		http.Error(w, oneLine(refused.Message), http.StatusServiceUnavailable)
	case !ok || comms.Retryable(refused.Code):
		h.opts.Logger.Debug("a file transfer failed", "err", err)
		http.Error(w, "the transfer failed; try again", http.StatusServiceUnavailable)
	case refused.Code == comms.CodeNoRoom || refused.Code == comms.CodeBadRange:
		http.Error(w, errorText(refused), http.StatusNotFound)
	default:
		http.Error(w, errorText(refused), http.StatusForbidden)
	}
}

// fileResponse writes a download. It holds back the first bytes until they show the file's type, and the last byte until
// the hash has been verified.
type fileResponse struct {
	w       http.ResponseWriter
	file    comms.File
	held    []byte
	started bool // the headers are written
}

func (f *fileResponse) Write(p []byte) (int, error) {
	if f.held = append(f.held, p...); len(f.held) <= sniffLength {
		return len(p), nil
	}
	return len(p), f.flush(1)
}

// flush writes all held bytes except the last keep.
func (f *fileResponse) flush(keep int) error {
	if !f.started {
		f.started = true
		setFileHeaders(f.w.Header(), f.file, f.held)
	}
	extendDeadlines(f.w, comms.WriteTimeout)
	n, err := f.w.Write(f.held[:len(f.held)-keep])
	f.held = slices.Delete(f.held, 0, n)
	return err
}

// setFileHeaders describes a file that begins with head. Only raster pictures, video and audio are displayed. Anything
// else, such as HTML or SVG, could run scripts, and is always saved instead.
func setFileHeaders(header http.Header, file comms.File, head []byte) {
	contentType, disposition := inlineType(head), "inline"
	if contentType == "" {
		contentType, disposition = "application/octet-stream", "attachment"
	}
	header.Set("Content-Type", contentType)
	header.Set("Content-Disposition", mime.FormatMediaType(disposition, map[string]string{"filename": filetransfer.SafeName(file.Name)}))
	header.Set("Content-Length", strconv.FormatInt(file.Size, 10))
	header.Set("Accept-Ranges", "bytes")
	header.Set("ETag", strconv.Quote(file.SHA256))
}

// progressingReader reads a request's body, which may take any time as long as it makes progress.
type progressingReader struct {
	body io.Reader
	w    http.ResponseWriter
}

func (r progressingReader) Read(p []byte) (int, error) {
	extendDeadlines(r.w, comms.WriteTimeout)
	return r.body.Read(p)
}

// extendDeadlines replaces the server's time limits for a request. It reports whether the connection supports that. If
// not, the original limits still apply.
func extendDeadlines(w http.ResponseWriter, d time.Duration) bool {
	controller, deadline := http.NewResponseController(w), time.Now().Add(d)
	return controller.SetReadDeadline(deadline) == nil && controller.SetWriteDeadline(deadline) == nil
}
