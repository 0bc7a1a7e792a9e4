package botapi

import (
	"bufio"
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"mime"
	"mime/multipart"
	"net/http"
	"path"
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/bot"
	"positivity-exchange/comms"
	"positivity-exchange/resources/atomicfile"
)

// transferTimeout limits how long an upload or a download may make no progress.
const transferTimeout = 10 * time.Minute

// uploadBuffer is how much of an upload is received or spooled at once. A multipart.Reader handles only 4 KB at a time.
const uploadBuffer = 256 << 10

// Limits on the memory that a multipart form takes.
const (
	maxFormParts  = 1000
	maxFieldBytes = 4 << 10
)

type fileInfo struct {
	ID        string `json:"id"`
	PostID    string `json:"post_id"`
	UserID    string `json:"user_id"`
	CreateAt  int64  `json:"create_at"`
	Name      string `json:"name"`
	Extension string `json:"extension"`
	Size      int64  `json:"size"`
	MimeType  string `json:"mime_type"`
}

func newFileInfo(id string, file comms.File) fileInfo {
	extension := strings.ToLower(path.Ext(file.Name))
	mimeType, _, _ := strings.Cut(cmp.Or(mime.TypeByExtension(extension), "application/octet-stream"), ";")
	return fileInfo{ID: id, Name: file.Name, Extension: strings.TrimPrefix(extension, "."), Size: file.Size, MimeType: mimeType}
}

// fileInfoOf describes the file of a message, whose ID it shares.
func (s *session) fileInfoOf(m bot.Message) fileInfo {
	info := newFileInfo(s.idOf(m), m.File)
	info.PostID, info.UserID, info.CreateAt = info.ID, s.ids.user(m.User), m.Time
	return info
}

// upload is what any gateway needs to post a file that the cluster has stored. Its encoding is the file's ID until then.
// It needs no signature, because the shard checks that this user has uploaded this file.
type upload struct {
	Room, ID string
	Seen     uint64
	File     comms.File
}

func uploadID(p client.Pending) string {
	text, _ := json.Marshal(upload{p.Room, p.ID, p.Seen, p.File}) // These types cannot fail.
	return base64.RawURLEncoding.EncodeToString(text)
}

func parseUploadID(id string) (p client.Pending, ok bool) {
	var u upload
	text, err := base64.RawURLEncoding.DecodeString(id)
	ok = err == nil && json.Unmarshal(text, &u) == nil && u.ID != ""
	return client.Pending{Room: u.Room, ID: u.ID, Seen: u.Seen, File: u.File, Content: u.File.Content()}, ok
}

// allowTransfer replaces the server's time limits.
func (q *request) allowTransfer() {
	control, deadline := http.NewResponseController(q.w), time.Now().Add(transferTimeout)
	control.SetReadDeadline(deadline)
	control.SetWriteDeadline(deadline)
}

// transferBody is a request's body that may take any time as long as it makes progress.
type transferBody struct {
	body    io.Reader
	request *request
}

func (b transferBody) Read(p []byte) (int, error) {
	b.request.allowTransfer()
	return b.body.Read(p)
}

// readUploads returns the files of a multipart form, or the body as one file. It writes their content to spool, and the
// other fields to q.Form.
func (q *request) readUploads(spool *atomicfile.Spool) (files []client.Upload, err error) {
	q.Body = io.NopCloser(bufio.NewReaderSize(transferBody{q.Body, q}, uploadBuffer))
	q.Form = q.URL.Query() // Otherwise FormValue would parse a file as a form.
	var spooled int64
	buffered := bufio.NewWriterSize(struct{ io.Writer }{spool}, uploadBuffer) // A file's ReadFrom would bypass the buffer.
	add := func(name string, content io.Reader) error {
		size, err := buffered.ReadFrom(content)
		files = append(files, client.Upload{Name: name, Content: io.NewSectionReader(spool, spooled, size)})
		spooled += size
		return cmp.Or(err, buffered.Flush())
	}
	if !strings.HasPrefix(q.Header.Get("Content-Type"), "multipart/") {
		err := add(q.FormValue("filename"), q.Body)
		return files, err
	}
	form, err := q.MultipartReader()
	for parts := 0; err == nil; parts++ {
		var part *multipart.Part
		switch part, err = form.NextPart(); {
		case err == io.EOF: // A wrapped EOF is a truncated form.
			return files, nil
		case err != nil:
		case parts == maxFormParts:
			err = fmt.Errorf("it has more than %d parts", maxFormParts)
		case part.FormName() == "files" && part.FileName() != "":
			err = add(part.FileName(), part)
		default:
			var value []byte
			value, err = io.ReadAll(io.LimitReader(part, maxFieldBytes))
			q.Form.Add(part.FormName(), string(value))
		}
	}
	return nil, err
}

// explainUploadError gives an error of readUploads its status. Only a failure of the spool is the server's fault.
func explainUploadError(err error) error {
	_, isTooLarge := errors.AsType[*http.MaxBytesError](err)
	if _, isLocal := errors.AsType[*fs.PathError](err); isLocal || isTooLarge {
		return err
	}
	return badRequest("cannot read the upload: %v", err)
}

func (q *request) uploadFiles() (any, error) {
	if err := q.limitBody(q.bot.Server().FileSizeLimit() + maxFormBytes); err != nil {
		return nil, err
	}
	q.allowTransfer()
	if err := q.bot.uploading.enter(q.ctx); err != nil {
		return nil, err
	}
	defer q.bot.uploading.leave()
	spool, err := atomicfile.NewSpool("")
	if err != nil {
		return nil, err
	}
	defer spool.Close()
	files, err := q.readUploads(spool)
	if err != nil {
		return nil, explainUploadError(err)
	}
	if len(files) == 0 || q.FormValue("channel_id") == "" {
		return nil, badRequest("an upload needs the fields channel_id and files")
	}
	ctx, cancel := context.WithTimeout(q.ctx, transferTimeout)
	defer cancel()
	room, err := q.bot.roomOf(ctx, q.FormValue("channel_id"))
	if err != nil {
		return nil, err
	}
	result := struct {
		Infos     []fileInfo `json:"file_infos"`
		ClientIDs []string   `json:"client_ids"`
	}{ClientIDs: append([]string{}, q.Form["client_ids"]...)}
	for i, file := range files {
		q.allowTransfer()
		file.Room = room
		if i < len(result.ClientIDs) {
			file.ID = result.ClientIDs[i]
		}
		p, err := q.bot.UploadFile(ctx, file)
		if err != nil {
			return nil, err
		}
		result.Infos = append(result.Infos, newFileInfo(uploadID(p), p.File))
	}
	return result, nil
}

// fileMessage returns the message with the file that the path names.
func (q *request) fileMessage() (bot.Message, error) {
	m, err := q.message(q.PathValue("file_id"))
	if err == nil && m.File.Name == "" {
		err = errNotFound
	}
	return m, err
}

func (q *request) getFileInfo() (any, error) {
	if p, isUpload := parseUploadID(q.PathValue("file_id")); isUpload {
		return newFileInfo(q.PathValue("file_id"), p.File), nil
	}
	m, err := q.fileMessage()
	return q.bot.fileInfoOf(m), err
}

func (q *request) downloadFile() (any, error) {
	q.allowTransfer()
	transfer := q.ctx
	var cancel func()
	q.ctx, cancel = context.WithTimeout(q.ctx, requestTimeout)
	defer cancel()
	m, err := q.fileMessage()
	if err != nil {
		return nil, err
	}
	hasBegun := false
	_, err = q.bot.Download(transfer, m.Room, m.Seq, q.w, func(file comms.File, _ int64) {
		q.allowTransfer()
		if hasBegun {
			return
		}
		hasBegun = true
		q.w.Header().Set("Content-Type", newFileInfo("", file).MimeType)
		q.w.Header().Set("Content-Length", fmt.Sprint(file.Size))
		q.w.Header().Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": file.Name}))
	})
	if err != nil && hasBegun {
		panic(http.ErrAbortHandler) // The client must not take what it has for the whole file.
	}
	return nil, err
}
