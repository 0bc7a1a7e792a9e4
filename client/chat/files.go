package chat

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/client/access"
	"positivity-exchange/client/filetransfer"
	"positivity-exchange/client/state"
	"positivity-exchange/client/state/pending"
	"positivity-exchange/comms"
)

// progressInterval is the time between updates of a transfer's progress.
const progressInterval = 200 * time.Millisecond

// uploadUsage explains /upload without a path.
const uploadUsage = "usage: /upload PATH... [-- COMMENT]; most terminals insert the path when you drag a file into the window"

// Upload runs /upload, which shares local files in the active room. A remote user's files are on another machine, and
// the path would refer to the gateway's, so that user gets instructions instead.
func (c *commands) Upload(path string, replyTo comms.Answer) bool {
	room, session := c.State().Active, c.session
	inThread := replyTo.Seq != 0 && replyTo.Seq == c.State().Current().Thread.Root
	switch {
	case c.opts.Remote && c.opts.SSH == "":
		return c.refuse("to share a file, use the attach button, or paste or drop it into the window")
	case c.opts.Remote:
		c.Tell(sshUploadHint(c.opts.SSH, c.st.User, room, replyTo.Seq, inThread))
		return true
	case path == "":
		return c.refuse(uploadUsage)
	case c.rejectIfLeft(room):
		return false
	}
	line := "/upload " + path
	if replyTo.Seq != 0 {
		line = fmt.Sprintf("/upload #%d %s", replyTo.Seq, path)
	}
	action := c.State().NewAction(room, comms.Fact{}, line)
	action.Kind = pending.ActionUpload
	c.written.Set(pending.Written{Action: action})
	var records []client.Pending
	upload := func(ctx context.Context) (err error) {
		records, err = filetransfer.UploadPaths(ctx, session, room, path, c.showProgress())
		return err
	}
	c.queue.Add(action, Job{Run: upload, Then: func(err error) {
		c.st.Notice = ""
		switch {
		case errors.Is(err, ErrTakenBack):
		case err != nil:
			c.keepFailure(action, err)
			c.printIn(room, "not uploaded: "+err.Error())
		default:
			for _, p := range records {
				if inThread {
					c.postUploaded(c.st.AsThreadReply(p, replyTo))
				} else {
					c.postUploaded(state.AsReply(p, replyTo))
				}
			}
		}
	}})
	return true
}

// postUploaded posts a record of an upload. Leaving and archiving, which have waited for the upload, wait for it too.
func (c *commands) postUploaded(p client.Pending) {
	if c.leaving.Has(p.Room) {
		p.ID = cmp.Or(p.ID, c.ids.Next())
		*c.st = c.st.QueueNew(p)
	} else if !c.Post(p) {
		return
	}
	for _, a := range c.st.Pending.ActionsIn(p.Room) {
		if a.Kind == pending.ActionFinal || a.Kind == pending.ActionUnarchive {
			a.Follows = append(a.Follows, c.st.LastQueued(p.Room))
		}
	}
}

// SaveFile runs /save, which downloads the files of a message in the active room.
func (c *commands) SaveFile(seq uint64) bool { return c.SaveThen(seq, func(string) {}) }

// SaveThen is like /save, and calls then with the path of each saved file. A remote user gets instructions instead.
func (c *Controller) SaveThen(seq uint64, then func(path string)) bool {
	room, session, files := c.st.Active, c.session, c.st.Current().FilesToSave(seq)
	switch {
	case c.opts.Remote && c.opts.SSH == "":
		return c.refuse("to save a file, click its name")
	case c.opts.Remote:
		for _, seq := range files {
			line, _ := c.st.Current().MessageOf(seq)
			c.Tell(sshSaveHint(c.opts.SSH, c.st.User, room, seq, line.Fields))
		}
		return true
	case !c.CanQuery(""):
		return c.refuse(noConnection)
	}
	progress := c.showProgress()
	c.effects.Start(func(ctx context.Context) func() {
		var results, paths []string
		for _, seq := range files {
			if path, err := filetransfer.Save(ctx, session, room, seq, progress); err != nil {
				results = append(results, "not saved: "+err.Error())
			} else {
				results, paths = append(results, "saved as "+path), append(paths, path)
			}
		}
		return func() {
			c.st.Notice = ""
			c.printIn(room, strings.Join(results, "; "))
			if len(paths) < len(files) {
				c.emit(SaveFailed{})
			}
			for _, path := range paths {
				then(path)
			}
		}
	})
	return true
}

// showProgress returns a function with which a background transfer shows its progress in the status line.
func (c *core) showProgress() func(filetransfer.Progress) {
	return filetransfer.Throttle(cmp.Or(c.opts.ProgressInterval, progressInterval), func(p filetransfer.Progress) {
		c.effects.Deliver(func() { c.Say("%s", p) })
	})
}

// sshUploadHint returns the command with which an SSH user shares a file. gateway is the host, or host:port.
// replyTo is the sequence number of the message that the file replies to, or 0.
func sshUploadHint(gateway, user, room string, replyTo uint64, inThread bool) string {
	send := access.SSHCommand(gateway, user) + " send " + room
	if replyTo != 0 {
		send += fmt.Sprint(" --reply-to ", replyTo)
	}
	if inThread {
		send += " --in-thread"
	}
	return "to share a file, run this on your own machine: " + send + " --file NAME < FILE"
}

// sshSaveHint returns the command with which an SSH user downloads the file of message seq, whose fields may be unknown.
func sshSaveHint(gateway, user, room string, seq uint64, fields comms.Fields) string {
	// The sender chose the name, so it is not suggested: the shell would replace an existing file of that name.
	target := fmt.Sprint("px-", seq)
	if file, ok := fields.File(); ok && strings.Contains(file.Name, ".") {
		if ext := file.Name[strings.LastIndex(file.Name, "."):]; comms.CheckID(ext) == nil { // has no shell syntax
			target += ext
		}
	}
	return fmt.Sprintf("to save the file, run this on your own machine: %s get %s %d > %s", access.SSHCommand(gateway, user), room, seq, target)
}
