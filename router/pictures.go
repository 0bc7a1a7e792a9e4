package router

import (
	"bytes"
	"context"
	"encoding/base64"
	"fmt"
	"image/jpeg"
	"image/png"
	"io"
	"strings"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/accounts"
	"positivity-exchange/comms/server/filestore"
)

// A profile picture is the file of a message in the user's personal room, and the account names that message. Backups,
// quotas, file cleanup and account deletion therefore treat it like any other file.

var (
	errNoPicture  = &comms.Error{Code: comms.CodeBadRange, Message: "the user has no profile picture"}
	errBadPicture = &comms.Error{Code: comms.CodeBadContent, Message: fmt.Sprintf(
		"a profile picture must be a PNG or JPEG file of at most %d by %[1]d pixels and %s",
		comms.MaxPicturePixels, comms.FormatSize(comms.MaxPictureSize),
	)}
)

// getPicture sends a user's profile picture. It returns when the response is written, so that a client that does not
// read cannot make the router hold many pictures.
func (c *conn) getPicture(command comms.GetPicture, tag string) {
	names := c.router.opts.Names
	if !c.helloDone {
		c.rejectTransfer(errHelloFirst, "", tag)
		return
	}
	var data []byte
	err := c.router.recheck(c.ctx, c.key, func() (err error) {
		profile := names.Profile(command.User)
		if profile.Picture == "" || names.IsBlocked(command.User) {
			return errNoPicture
		}
		data, err = c.readPicture(command.User, profile.PictureSeq, profile.Picture)
		return err
	})
	if err != nil {
		c.rejectTransfer(err, "", tag)
		return
	}
	c.reply(comms.Picture{Data: base64.StdEncoding.EncodeToString(data)}, tag)
	if err := c.out.WaitWritten(c.ctx); err != nil {
		c.router.logger.Debug("cannot send a profile picture", "err", err)
	}
}

// readPicture returns the file of a message in a user's personal room, provided that its hash begins with hash.
func (c *conn) readPicture(user string, seq uint64, hash string) ([]byte, error) {
	room := comms.PersonalRoom(user)
	page, err := c.readAs(comms.Person{}, comms.History{Room: room, From: seq, Limit: 1})
	if err != nil {
		return nil, err
	}
	message, file, err := fileMessage(page, seq)
	switch {
	case err != nil || !strings.HasPrefix(file.SHA256, hash) || c.router.opts.Files.Store == nil:
		return nil, errNoPicture
	case file.Size > comms.MaxPictureSize:
		return nil, errBadPicture
	}
	content, err := c.router.opts.Files.Store.Open(c.ctx, filestore.KeyOf(room, message.User, message.ID, file.SHA256))
	if err != nil {
		return nil, err
	}
	defer content.Close()
	return io.ReadAll(io.LimitReader(content, file.Size))
}

// setPicture checks the picture that the user has uploaded, stores it in the account, and deletes the previous one.
func (c *conn) setPicture(command comms.ChangeName) comms.Event {
	seq, hash, err := accounts.ParsePicture(command.Value)
	if err == nil && seq != 0 {
		var data []byte
		if data, err = c.readPicture(command.User, seq, hash); err == nil && !isPicture(data) {
			err = errBadPicture
		}
	}
	if err != nil {
		return c.transferError(err)
	}
	c.router.refreshAccounts(c.ctx) // the previous picture may have been set just now
	previous := c.router.opts.Names.Profile(command.User).PictureSeq
	if err := c.router.changeAccount(c.ctx, command); err != nil {
		return *comms.AsError(err)
	}
	if previous != 0 && previous != seq {
		ctx, cancel := context.WithTimeout(c.ctx, accessTimeout)
		defer cancel()
		deletion := comms.SetFact{Room: comms.PersonalRoom(command.User), Key: comms.DeletionOf(previous).Key}
		if _, err := c.router.relay().Session().SetFact(ctx, comms.Person{User: command.User, Key: command.Key}, deletion); err != nil {
			c.router.logger.Warn("cannot delete a replaced profile picture; it stays stored until its account is deleted", "err", err)
		}
	}
	return comms.Done{}
}

// isPicture reports whether data is a PNG or JPEG file of an allowed width and height.
func isPicture(data []byte) bool {
	config, err := png.DecodeConfig(bytes.NewReader(data))
	if err != nil {
		config, err = jpeg.DecodeConfig(bytes.NewReader(data))
	}
	return err == nil && min(config.Width, config.Height) > 0 && max(config.Width, config.Height) <= comms.MaxPicturePixels
}
