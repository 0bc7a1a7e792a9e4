package pipe

import (
	"context"
	"errors"
	"fmt"
	"io"

	"positivity-exchange/client"
	"positivity-exchange/client/filetransfer"
	"positivity-exchange/client/state"
	"positivity-exchange/cmd/internal/service"
	"positivity-exchange/comms"
	"positivity-exchange/resources/contain"
)

// File is a file for Send to share.
type File struct {
	Name string
	// CaptionInInput makes Send post the lines of SendOptions.Input after the file.
	CaptionInInput bool
	// Open returns the content. It is called after the room is joined, because it may read a long stream.
	Open func(comms.ServerInfo) (io.ReadSeekCloser, error)
	// Progress is called during the upload, and Uploaded after it, whether or not it succeeded.
	Progress func(filetransfer.Progress)
	Uploaded func()
}

// sendFile uploads and posts opts.File, and then sends the caption, if there is one.
func (s *sender) sendFile(acks <-chan client.Message, refusals <-chan client.SendFailed) error {
	p, err := s.upload()
	if err != nil {
		return s.fileError(err, "was not sent")
	}
	p.InThread, p.AnswersTime = s.opts.InThread, s.opts.ReplyTime
	if _, err := s.session.PostRecord(state.AsReply(p, s.replyTo)); err != nil {
		return s.fileError(err, "was not sent")
	}
	select {
	case m := <-acks:
		s.messages, s.newest, s.fileID = 1, m.Seq, m.ID
		if err := s.opts.Stored(m); err != nil || s.text == "" && !s.opts.File.CaptionInInput {
			return err
		}
		return s.run(acks, refusals)
	case failure := <-refusals:
		return s.fileError(failure.Err, "was not sent")
	case <-s.ctx.Done():
		outcome := "may have been sent (to retry without a duplicate, repeat the command with --id " + p.ID + ")"
		return s.fileError(context.Cause(s.ctx), outcome+s.slowModeNote())
	}
}

func (s *sender) upload() (client.Pending, error) {
	file := s.opts.File
	defer file.Uploaded()
	content, err := s.openFile()
	if err != nil {
		return client.Pending{}, err
	}
	defer content.Close()
	return s.session.Upload(s.ctx, client.Upload{Room: s.opts.Room, Name: file.Name, ID: s.opts.ID, Content: content, Progress: func(done, total int64) {
		file.Progress(filetransfer.Progress{Verb: "uploading", Name: file.Name, Done: done, Total: total})
	}})
}

// openFile calls File.Open, but returns early if the run is cancelled, because a read cannot be.
func (s *sender) openFile() (io.ReadSeekCloser, error) {
	type result struct {
		content io.ReadSeekCloser
		err     error
	}
	opened := make(chan result)
	go func() {
		defer contain.Guard(s.ctx)
		content, err := s.opts.File.Open(s.session.Server())
		select {
		case opened <- result{content, err}:
		case <-s.ctx.Done():
			if err == nil {
				content.Close()
			}
		}
	}()
	select {
	case r := <-opened:
		return r.content, r.err
	case <-s.ctx.Done():
		return nil, context.Cause(s.ctx)
	}
}

// fileError reports why the file was not, or may not have been, sent.
func (s *sender) fileError(err error, outcome string) error {
	switch name := s.opts.File.Name; {
	case s.parent.Err() != nil:
		fmt.Fprintf(s.opts.Notices, "px: interrupted: %q %s\n", name, outcome)
		return service.ErrInterrupted
	case errors.Is(s.ctx.Err(), context.DeadlineExceeded):
		return fmt.Errorf("timed out after %s: %q %s", s.opts.Timeout, name, outcome)
	default:
		return fmt.Errorf("%q %s: %w", name, outcome, err)
	}
}
