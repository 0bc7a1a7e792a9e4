package plain

import (
	"cmp"
	"context"
	"time"

	"positivity-exchange/client/chat"
	"positivity-exchange/client/filetransfer"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// progressInterval is the time between progress lines. It is long, because a screen reader speaks each of them.
const progressInterval = 3 * time.Second

// Upload shares local files in the active room.
func (p *lineClient) Upload(path string, replyTo comms.Answer) bool {
	room := p.st.Active
	switch {
	case !p.LocalFiles:
		p.Tell(chat.SSHUploadHint(cmp.Or(p.SSH, "HOST"), p.st.User, room, replyTo.Seq, false))
		return true
	case path == "":
		p.Say(chat.UploadUsage)
		return false
	}
	p.transfer(func(ctx context.Context, progress func(filetransfer.Progress)) func() {
		records, err := filetransfer.UploadPaths(ctx, p.Session, room, path, progress)
		return func() {
			if err != nil {
				p.failed = p.failed || p.Script
				p.Say("not uploaded: %v", err)
				return
			}
			for _, record := range records {
				p.Post(state.AsReply(record, replyTo))
			}
		}
	})
	return true
}

// SaveFile downloads the file of a message in the active room.
func (p *lineClient) SaveFile(seq uint64) bool {
	room, files := p.st.Active, p.st.Current().FilesToSave(seq)
	if !p.LocalFiles {
		for _, seq := range files {
			line, _ := p.st.Current().MessageOf(seq)
			p.Tell(chat.SSHSaveHint(cmp.Or(p.SSH, "HOST"), p.st.User, room, seq, line.Fields))
		}
		return true
	}
	p.transfer(func(ctx context.Context, progress func(filetransfer.Progress)) func() {
		text, saved := chat.SaveFiles(ctx, p.Session, room, files, progress)
		return func() {
			p.failed = p.failed || (p.Script && len(saved) < len(files))
			p.Tell(text)
		}
	})
	return true
}

// transfer is like request, but has no timeout, and prints the progress of a slow transfer.
func (p *lineClient) transfer(run func(context.Context, func(filetransfer.Progress)) (then func())) {
	p.busy = true
	p.effects.Start(func(ctx context.Context) func() {
		then := run(ctx, filetransfer.Throttle(progressInterval, func(progress filetransfer.Progress) {
			p.effects.Deliver(func() { p.Say("%s", progress) })
		}))
		return func() { p.busy = false; then() }
	})
}
