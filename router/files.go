package router

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"net"
	"time"

	"positivity-exchange/client"
	"positivity-exchange/comms"
	"positivity-exchange/comms/server/filestore"
	"positivity-exchange/resources/atomicfile"
)

// FileOptions configures file transfers.
type FileOptions struct {
	Store    filestore.Store // nil disables files
	Space    int64           // the Router sets this to Settings.FileSpace
	SpoolDir string          // holds uploads until they are verified; empty: the system's temporary directory
	// MayPost returns a *comms.Error if the user may not post in the room. It is required if Store is set.
	MayPost func(ctx context.Context, room string, user comms.Person) error
	// Prepare is called before each upload. It fails while the cluster has nodes that do not support files of this
	// size. It may be nil.
	Prepare func(ctx context.Context, size int64) error
}

const (
	transferBuffer = 64 << 10
	// accessTimeout limits the wait for a room's shard. It is below the time for which clients wait for a response.
	accessTimeout = 20 * time.Second
	// uploadKeepAlive is the interval at which a client is told that its upload is still arriving.
	uploadKeepAlive = 5 * time.Second
)

var (
	errHelloFirst  = &comms.Error{Code: comms.CodeHelloFirst, Message: "send hello first to log in; files are transferred only after login"}
	errGuestUpload = &comms.Error{Code: comms.CodeNotAllowed, Message: "sharing files requires an account: register your name first"}
	errUploadsOff  = &comms.Error{Code: comms.CodeNotAllowed, Message: "file uploads are off on this server; " +
		"an operator can enable them with px config set file-space SIZE"}
	errChecksum    = &comms.Error{Code: comms.CodeBadContent, Message: "the uploaded file does not match the SHA-256 checksum in the upload request; the file may have changed during the upload"}
	errFileGone    = &comms.Error{Code: comms.CodeBadRange, Message: "the file attached to this message is no longer stored"}
	errFileDamaged = &comms.Error{Code: comms.CodeBadContent, Message: "the stored file is damaged: it is shorter than its message states; an operator can restore it from a backup (px help backup)"}
)

// putFile receives and stores a file. It runs in the connection's reader, so no other command is handled meanwhile. It
// returns a reason for closing the connection if the upload broke off, because the start of the next line is then
// unknown.
func (c *conn) putFile(command comms.PutFile, tag string) (reason string) {
	head, release, err := c.admitUpload(command)
	if err != nil {
		c.rejectTransfer(err, command.Room, tag)
		return ""
	}
	finish := func(err error) {
		release(err == nil) // before the response, so that the client can start its next transfer at once
		if err != nil {
			c.rejectTransfer(err, command.Room, tag)
			return
		}
		c.reply(comms.Done{Room: command.Room}, tag)
	}
	spool, err := atomicfile.NewSpool(c.router.opts.Files.SpoolDir)
	if err != nil {
		finish(err)
		return ""
	}
	defer spool.Close()
	c.reply(comms.FileReady{Head: head}, tag)
	hash, buf := sha256.New(), make([]byte, transferBuffer)
	progress := &transferProgress{conn: c, spool: spool, reportedAt: time.Now()}
	for left := command.Size; left > 0; {
		n, readErr := c.reader.ReadRaw(buf[:min(left, transferBuffer)])
		if left -= int64(n); readErr != nil && left > 0 {
			release(false)
			return comms.CodeFrameTimeout
		}
		progress.report()
		hash.Write(buf[:n])
		if err == nil { // After a write error, keep reading, so that the client receives the response.
			_, err = spool.Write(buf[:n])
		}
	}
	if err == nil && hex.EncodeToString(hash.Sum(nil)) != command.SHA256 {
		err = errChecksum
	}
	if err == nil { // The user may have been muted during a slow upload.
		err = c.checkMayPost(command)
	}
	if err == nil {
		content := io.NewSectionReader(progress, 0, command.Size)
		err = c.router.opts.Files.Store.Put(c.ctx, c.uploadKey(command), command.Size, content)
	}
	finish(err)
	return ""
}

// transferProgress sends keep-alives while a file is being received, stored or verified.
type transferProgress struct {
	conn       *conn
	spool      io.ReaderAt
	reportedAt time.Time
}

func (u *transferProgress) report() {
	if time.Since(u.reportedAt) >= uploadKeepAlive {
		u.conn.send(comms.PongEvent{}) // A client would respond to a ping in the middle of the file.
		u.reportedAt = time.Now()
	}
}

func (u *transferProgress) ReadAt(p []byte, offset int64) (int, error) {
	u.report()
	return u.spool.ReadAt(p, offset)
}

func (c *conn) uploadKey(command comms.PutFile) filestore.Key {
	return filestore.KeyOf(command.Room, c.user, command.ID, command.SHA256)
}

// admitUpload checks the user's permissions and quotas, and returns the sequence number of the room's newest record.
// The caller must call release when the upload has ended.
func (c *conn) admitUpload(command comms.PutFile) (head uint64, release func(stored bool), err error) {
	opts := c.router.fileOptions()
	switch {
	case !c.helloDone:
		return 0, nil, errHelloFirst
	case opts.Store == nil || opts.Space == 0:
		return 0, nil, errUploadsOff
	case c.key == "":
		return 0, nil, errGuestUpload
	}
	server := c.router.opts.Names.ServerInfo("")
	if err := server.CheckFileSize(command.Size); err != nil {
		return 0, nil, err
	}
	page, err := c.readAsUser(comms.History{Room: command.Room, Before: comms.MaxSeq, Limit: 1})
	if err != nil {
		return 0, nil, err
	}
	if err := c.checkMayPost(command); err != nil {
		return 0, nil, err
	}
	endTransfer, err := c.router.transfers.begin(c.user)
	if err != nil {
		return 0, nil, err
	}
	// The retry of a completed upload takes no space, and must succeed even if that upload exhausted a quota.
	if c.isStored(command) {
		return page.Head, func(bool) { endTransfer() }, nil
	}
	endUpload, err := c.router.uploads.reserve(c.ctx, opts, c.user, command.Size, dailyUpload*server.FileSizeLimit(), time.Now())
	if err != nil {
		endTransfer()
		return 0, nil, err
	}
	release = func(stored bool) {
		endUpload(stored)
		endTransfer()
	}
	if opts.Prepare != nil {
		if err := opts.Prepare(c.ctx, command.Size); err != nil {
			release(false)
			return 0, nil, err
		}
	}
	return page.Head, release, nil
}

// checkMayPost returns an error if the shard would reject the upload's message, whose file would then take space for
// hours. The retry of a completed upload passes, because its message may be stored already.
func (c *conn) checkMayPost(command comms.PutFile) error {
	ctx, cancel := context.WithTimeout(c.ctx, accessTimeout)
	defer cancel()
	err := c.router.opts.Files.MayPost(ctx, command.Room, comms.Person{User: c.user, Key: c.key})
	if err != nil && c.isStored(command) {
		return nil
	}
	return err
}

// isStored reports whether an upload is the retry of a completed one.
func (c *conn) isStored(command comms.PutFile) bool {
	info, err := c.router.opts.Files.Store.Stat(c.ctx, c.uploadKey(command))
	return err == nil && info.Complete && info.Size == command.Size
}

// getFile sends the file of a message that the user may read.
func (c *conn) getFile(command comms.GetFile, tag string) {
	if err := c.streamFile(command, tag); err != nil {
		c.rejectTransfer(err, command.Room, tag)
	}
}

func (c *conn) streamFile(command comms.GetFile, tag string) (err error) {
	if !c.helloDone {
		return errHelloFirst
	}
	page, err := c.readMessage(command)
	if err != nil {
		return err
	}
	message, file, err := fileMessage(page, command.Seq)
	if err != nil {
		return err
	}
	if c.router.opts.Files.Store == nil {
		return errFileGone
	}
	end, err := c.router.transfers.begin(c.transferOwner())
	if err != nil {
		return err
	}
	defer end()
	key := filestore.KeyOf(command.Room, message.User, message.ID, file.SHA256)
	defer func() { c.noteLostFile(command, key, err) }()
	stored, err := c.router.opts.Files.Store.Open(c.ctx, key)
	if err != nil {
		return err
	}
	defer stored.Close()
	content, err := c.verifyFile(stored, file)
	if err != nil {
		return err
	}
	offset := min(command.Offset, file.Size)
	if _, err := content.Seek(offset, io.SeekStart); err != nil {
		return err
	}
	c.reply(comms.FileStart{File: file, Offset: offset}, tag)
	buf := make([]byte, 0, transferBuffer+256) // with room for the chunk's line
	for left := min(file.Size-offset, cmp.Or(command.Length, file.Size)); left > 0; left -= transferBuffer {
		if err := c.router.opts.Names.CheckRequest(c.user, command); err != nil { // A demotion ends a download.
			return err
		}
		size := min(left, transferBuffer)
		line := comms.AppendAnswer(buf, comms.FileChunk{Size: size}, tag)
		chunk := line[:len(line)+int(size)]
		if _, err := io.ReadFull(content, chunk[len(line):]); err != nil {
			return err
		}
		c.out.Queue(chunk) // in one piece, so that no other event comes between the line and its bytes
		if err := c.out.WaitWritten(c.ctx); err != nil {
			return err
		}
		if err := c.ctx.Err(); err != nil { // WaitWritten also returns nil once the connection is closed.
			return err
		}
	}
	return nil
}

// noteLostFile makes a fault of a download that has failed because its file is missing or damaged.
func (c *conn) noteLostFile(command comms.GetFile, key filestore.Key, err error) {
	switch {
	case errors.Is(err, errFileDamaged), errors.Is(err, errFileAltered):
		c.router.logger.Error("a stored file is truncated or altered; restore it with px import --files DIR", "file", key.Hash)
	case errors.Is(err, filestore.ErrNotFound):
		page, _ := c.readMessage(command)                            // After a failure, the page is empty.
		if _, _, err := fileMessage(page, command.Seq); err != nil { // The message was deleted meanwhile.
			return
		}
	default:
		return
	}
	if files, ok := c.router.opts.Files.Store.(*filestore.Tiered); ok {
		if err := files.AmendLosses(c.ctx, func(p *filestore.Placement) { p.AddLost(key) }); err != nil {
			c.router.logger.Warn("cannot record a lost file for px status", "err", err)
		}
	}
}

// readMessage reads the page with the message of a download. A user who has lost access to a room can still read their own
// messages with files, as with px user export.
func (c *conn) readMessage(command comms.GetFile) (comms.HistoryPage, error) {
	query := comms.History{Room: command.Room, From: command.Seq, Limit: 1}
	page, err := c.readAsUser(query)
	if err == nil || c.key == "" || comms.Retryable(comms.AsError(err).Code) {
		return page, err
	}
	if c.router.opts.Names.CheckLogin(c.user, c.key) != nil || comms.IsHookKey(c.key) {
		return page, err
	}
	if c.router.opts.Names.RecentlyRecovered(c.user, time.Now()) { // The room would store no notice of the recovery.
		return page, err
	}
	unchecked, _ := c.readAs(comms.Person{}, query) // After a failure, the page is empty.
	if message, _, noFile := fileMessage(unchecked, command.Seq); noFile == nil && message.User == c.user && message.Own {
		return unchecked, nil
	}
	return page, err
}

// fileMessage finds message seq in a history page, and returns it with its file.
func fileMessage(page comms.HistoryPage, seq uint64) (comms.Record, comms.File, error) {
	why := "there is no such message in this room"
	if len(page.Records) > 0 && page.Records[0].Seq == seq {
		message := page.Records[0]
		if file, ok := message.Fields.File(); ok {
			return message, file, nil
		}
		if why = "this message has no file"; message.Fields.Change() == comms.ChangeDeleted {
			why = "this message was deleted"
		}
	}
	return comms.Record{}, comms.File{}, &comms.Error{Code: comms.CodeBadRange, Message: why}
}

// transferOwner returns the name under which the connection's transfers are counted. Guests can choose any number of
// names, so they are counted by address, like connections: an IPv6 /64 is one address.
func (c *conn) transferOwner() string {
	if c.key != "" {
		return c.user
	}
	if addr := c.router.limiter.CountedAddr(c.userAddr); addr.IsValid() {
		return "guest at " + addr.String()
	}
	// The address is exempt from connection limits. Count it separately, so that exempt guests do not all share one limit.
	host, _, err := net.SplitHostPort(c.userAddr.String())
	if err != nil {
		host = c.userAddr.String()
	}
	return "guest at " + host
}

// readAsUser reads a page of history with the user's permissions. The shard thereby decides who has access to a room's
// files.
func (c *conn) readAsUser(query comms.History) (comms.HistoryPage, error) {
	return c.readAs(comms.Person{User: c.user, Key: c.key}, query)
}

// readAs reads a page of history for a user, or with the router's own permissions if reader is zero.
func (c *conn) readAs(reader comms.Person, query comms.History) (comms.HistoryPage, error) {
	ctx, cancel := context.WithTimeout(c.ctx, accessTimeout)
	defer cancel()
	page, err := c.router.relay().Session().History(ctx, reader, query)
	if refused, ok := errors.AsType[*client.RefusedError](err); ok {
		return page, &comms.Error{Code: refused.Code, Message: refused.Message, Retry: refused.Retry.Milliseconds()}
	}
	if err != nil {
		return page, &comms.Error{Code: comms.CodeNotReady, Message: "the room's server is not responding; try again", Retry: 500}
	}
	return page, nil
}

// rejectTransfer responds with an error, unless the connection has ended.
func (c *conn) rejectTransfer(err error, room, tag string) {
	response := c.transferError(err)
	response.Room = room
	if c.ctx.Err() == nil {
		c.reply(response, tag)
	}
}

// transferError returns the response for an error. Storage errors are logged, and their details are not sent to the client.
func (c *conn) transferError(err error) comms.Error {
	refusal, ok := errors.AsType[*comms.Error](err)
	switch {
	case ok:
	case c.ctx.Err() != nil:
		refusal = &comms.Error{Code: comms.CodeShutdown, Message: "the connection is closing"}
	case errors.Is(err, filestore.ErrNotFound):
		refusal = errFileGone
	case errors.Is(err, filestore.ErrNoFolder): // Clients would retry CodeStorage. px status has the fault.
		refusal = &comms.Error{Code: comms.CodeNotAllowed, Message: "the chat server " + err.Error()}
	case errors.Is(err, filestore.ErrBucket):
		c.router.logger.Warn("a file transfer failed", "err", err)
		refusal = &comms.Error{Code: comms.CodeStorage, Message: "the chat server " + err.Error() + "; try again later", Retry: 2000}
	default:
		c.router.logger.Warn("a file transfer failed", "err", err)
		refusal = &comms.Error{Code: comms.CodeStorage, Message: "the file store is unavailable (the router's log shows why); try again", Retry: 2000}
	}
	return *refusal
}
