package client

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/resources/contain"
)

// Upload describes a file for [Session.Upload].
type Upload struct {
	Room string
	Name string // the name that recipients see; see comms.CheckFileName
	// ID is the ID of the file's message. Set it to retry an upload from an earlier session idempotently. If it is
	// empty, the session generates one.
	ID string
	// Content provides at most comms.ServerInfo.FileSizeLimit bytes. It is read from its start, at least twice.
	Content io.ReadSeeker
	// Progress is called as bytes are sent, and starts again at 0 if the transfer is retried. It may be nil.
	Progress func(done, total int64)
}

// transferBuffer is the number of bytes of a file that are read or written at once.
const transferBuffer = 64 << 10

// Upload stores a file in the cluster and returns the message that shares it. Nobody can download the file until that
// message is posted, which must happen within a few hours:
//
//	p, err := session.Upload(ctx, client.Upload{Room: "general", Name: "shot.png", Content: f})
//	if err != nil {
//		return err
//	}
//	_, err = session.PostRecord(p)
//
// To send files and a comment as one message, upload all files first. Then post them and the comment, in that order, each
// with the ID of the record before it in AfterFile.
//
// Uploading requires an account. The transfer has its own connection, so it does not delay messages. If it is
// interrupted, Upload retries for a minute. A *RefusedError reports a missing permission or an exceeded quota.
func (s *Session) Upload(ctx context.Context, u Upload) (Pending, error) {
	file, err := describeFile(u.Name, u.Content, s.Server())
	if err != nil {
		return Pending{}, err
	}
	p := Pending{Room: u.Room, ID: u.ID, Kind: comms.KindMessage, Content: file.Content(), File: file}
	if u.ID == "" {
		s.inspect(func() { p.ID = s.ids.Next() })
	}
	if err := asRefusal(comms.CheckCommand(p.command(false))); err != nil {
		return Pending{}, err
	}
	err = s.transfer(ctx, func(t *transferConn) error {
		ready, err := exchange[comms.FileReady](t, comms.PutFile{Room: p.Room, ID: p.ID, Size: file.Size, SHA256: file.SHA256})
		if err != nil {
			return err
		}
		if u.ID == "" { // A new ID cannot be among the room's earlier records, so the shard need not search them.
			p.Seen = ready.Head
		}
		return t.upload(u, file.Size)
	})
	if err != nil {
		return Pending{}, err
	}
	return p, nil
}

// describeFile measures and hashes content. It stops just beyond the server's size limit.
func describeFile(name string, content io.ReadSeeker, server comms.ServerInfo) (comms.File, error) {
	if _, err := content.Seek(0, io.SeekStart); err != nil {
		return comms.File{}, err
	}
	hash := sha256.New()
	size, err := io.Copy(hash, io.LimitReader(content, server.FileSizeLimit()+1))
	if err == nil {
		err = asRefusal(server.CheckFileSize(size))
	}
	return comms.File{Name: name, Size: size, SHA256: hex.EncodeToString(hash.Sum(nil))}, err
}

// upload sends the bytes of a file, waits for the router's response, and closes the connection. Socket buffers can hold
// minutes of a slow upload, so neither a blocked write nor a late response means that the upload has stalled. It has
// stalled only if the router's keep-alives stop too.
func (t *transferConn) upload(u Upload, size int64) error {
	t.SetIdle(0)
	if err := t.nc.SetWriteDeadline(time.Time{}); err != nil {
		return err
	}
	var once sync.Once
	var result error
	end := func(err error) {
		once.Do(func() {
			result = err
			t.Close()
		})
	}
	stall := time.AfterFunc(comms.WriteTimeout, func() {
		end(fmt.Errorf("the upload made no progress for %s", comms.InWords(comms.WriteTimeout)))
	})
	defer stall.Stop()
	progressed := func() { stall.Reset(comms.WriteTimeout) }
	t.onEvent = progressed
	var reader sync.WaitGroup
	reader.Go(func() {
		defer contain.Recover(func() { end(permanentError{contain.ErrPanic}) })
		_, err := await[comms.Done](t)
		end(err)
	})
	if err := sendContent(t.nc, u, size, progressed); err != nil {
		end(err)
	}
	reader.Wait()
	return result
}

// sendContent writes the bytes of an upload, and calls written after each write.
func sendContent(w io.Writer, u Upload, size int64, written func()) error {
	if _, err := u.Content.Seek(0, io.SeekStart); err != nil {
		return permanentError{err}
	}
	buf := make([]byte, transferBuffer)
	for done := int64(0); done < size; {
		chunk := buf[:min(size-done, transferBuffer)]
		if _, err := io.ReadFull(u.Content, chunk); err != nil {
			return permanentError{fmt.Errorf("read %s: %w", u.Name, err)}
		}
		if _, err := w.Write(chunk); err != nil {
			return err
		}
		written()
		if done += int64(len(chunk)); u.Progress != nil {
			u.Progress(done, size)
		}
	}
	return nil
}

// Download writes the file of a room's message to w. The room need not be joined. If the transfer is interrupted,
// Download retries for a minute, and writes each byte only once. It verifies the file's hash at the end, so after an
// error the caller must discard what was written.
//
// Unless progress is nil, it is called with done 0 before the first write, and then after each write.
func (s *Session) Download(ctx context.Context, room string, seq uint64, w io.Writer, progress func(file comms.File, done int64)) (comms.File, error) {
	hash := sha256.New()
	d := download{request: comms.GetFile{Room: room, Seq: seq}, out: io.MultiWriter(w, hash), progress: progress}
	if err := d.run(ctx, s); err != nil {
		return d.file, err
	}
	if hex.EncodeToString(hash.Sum(nil)) != d.file.SHA256 {
		return d.file, errors.New("the downloaded file is damaged: its SHA-256 differs from the one in the message")
	}
	return d.file, nil
}

// DownloadPart is like Download for the bytes that a request selects, or as many of them as the file has. It cannot
// verify the file's hash.
func (s *Session) DownloadPart(ctx context.Context, request comms.GetFile, w io.Writer) (comms.File, error) {
	d := download{request: request, out: w}
	err := d.run(ctx, s)
	return d.file, err
}

// download is the state of a Download across its attempts.
type download struct {
	request  comms.GetFile
	out      io.Writer
	progress func(comms.File, int64) // may be nil
	file     comms.File              // zero until a router has responded
	written  int64
}

func (d *download) run(ctx context.Context, s *Session) error {
	if err := asRefusal(comms.CheckCommand(d.request)); err != nil {
		return err
	}
	if d.progress == nil {
		d.progress = func(comms.File, int64) {}
	}
	return s.transfer(ctx, d.attempt)
}

// attempt requests and writes the bytes that earlier attempts did not receive.
func (d *download) attempt(t *transferConn) error {
	request := d.request
	request.Offset += d.written
	request.Length = max(request.Length-d.written, 0)
	start, err := exchange[comms.FileStart](t, request)
	if err != nil {
		return err
	}
	if _, valid := start.File.Fields().File(); !valid || start.Offset < 0 || start.Offset > request.Offset {
		return permanentError{errors.New("the router sent invalid metadata for the file")}
	}
	if d.file == (comms.File{}) {
		d.file = start.File
		d.progress(d.file, 0)
	}
	last := request.Offset + min(d.file.Size-request.Offset, cmp.Or(request.Length, d.file.Size))
	buf := make([]byte, transferBuffer)
	for at := start.Offset; at < last; {
		chunk, err := await[comms.FileChunk](t)
		if err != nil {
			return err
		}
		for end := min(at+chunk.Size, last); at < end; {
			n, err := t.ReadRaw(buf[:min(end-at, transferBuffer)])
			at += int64(n)
			if wanted := min(int64(n), at-request.Offset); wanted > 0 {
				if _, err := d.out.Write(buf[int64(n)-wanted : n]); err != nil {
					return permanentError{err}
				}
				d.written += wanted
				t.advanced = true
				d.progress(d.file, d.written)
			}
			if err != nil && at < end {
				return err
			}
		}
	}
	return nil
}
