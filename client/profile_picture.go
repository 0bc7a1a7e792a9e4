package client

import (
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"fmt"

	"positivity-exchange/comms"
)

// Picture returns a user's profile picture, which is a PNG or JPEG file.
func (s *Session) Picture(ctx context.Context, user string) ([]byte, error) {
	command := comms.GetPicture{User: user, Tag: newTag()}
	answer, err := ask[comms.Picture](ctx, s, &query{command: command, tag: command.Tag})
	if err != nil {
		return nil, err
	}
	return base64.StdEncoding.DecodeString(answer.Data)
}

// SetPicture replaces the user's profile picture with a PNG or JPEG file; see comms.MaxPictureSize. The session must
// have joined the user's comms.PersonalRoom. To remove the picture, call ChangeName with comms.SetPicture.
func (s *Session) SetPicture(ctx context.Context, picture []byte) error {
	room := comms.PersonalRoom(s.User())
	upload, err := s.Upload(ctx, Upload{Room: room, Name: "profile-picture" + pictureExtension(picture), Content: bytes.NewReader(picture)})
	if err != nil {
		return err
	}
	message, err := s.SendRecord(ctx, upload)
	if err != nil {
		return err
	}
	err = s.ChangeName(ctx, comms.ChangeName{User: s.User(), Do: comms.SetPicture, Value: fmt.Sprint(message.Seq, ":", upload.File.SHA256)})
	if refused, ok := errors.AsType[*RefusedError](err); ok && !comms.Retryable(refused.Code) && refused.Code != comms.CodeUnknownFate {
		_ = s.Delete(ctx, room, message.Seq) // After a failure, the rejected file stays until the account is deleted.
	}
	return err
}

// pictureExtension returns the extension under which a picture is exported.
func pictureExtension(picture []byte) string {
	if bytes.HasPrefix(picture, []byte("\x89PNG")) {
		return ".png"
	}
	return ".jpg"
}
