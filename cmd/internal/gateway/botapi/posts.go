package botapi

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"positivity-exchange/client"
	"positivity-exchange/client/bot"
	"positivity-exchange/comms"
)

type post struct {
	ID        string            `json:"id"`
	ChannelID string            `json:"channel_id"`
	UserID    string            `json:"user_id"`
	RootID    string            `json:"root_id"`
	Type      string            `json:"type"`
	Message   string            `json:"message"`
	CreateAt  int64             `json:"create_at"`
	UpdateAt  int64             `json:"update_at"`
	EditAt    int64             `json:"edit_at"` // equals CreateAt if the post is edited, because px keeps no such time
	DeleteAt  int64             `json:"delete_at"`
	PendingID string            `json:"pending_post_id"`
	Replies   *int              `json:"reply_count,omitempty"` // in its thread; see countingReplies
	Props     map[string]string `json:"props"`
	FileIDs   []string          `json:"file_ids"`
	Metadata  struct {
		Files     []fileInfo `json:"files,omitempty"`
		Reactions []reaction `json:"reactions,omitempty"`
	} `json:"metadata"`
}

func (s *session) postObject(m bot.Message) post {
	p := post{
		ID: s.idOf(m), ChannelID: s.ids.channel(m.Room), UserID: s.ids.user(m.User), Message: withoutMark(m.Text),
		CreateAt: m.Time, UpdateAt: m.Time, Props: map[string]string{}, FileIDs: []string{},
	}
	if m.Thread != 0 {
		p.RootID = s.postID(m.Room, m.Thread, m.ThreadTime)
	}
	if m.Edited {
		p.EditAt = m.Time
	}
	if m.Bot {
		p.Props["from_bot"] = "true"
	}
	if !m.Own { // Anyone can use a guest's name.
		p.Props["from_guest"] = "true"
	}
	for _, file := range filesOf(m) {
		p.FileIDs = append(p.FileIDs, s.idOf(file))
		p.Metadata.Files = append(p.Metadata.Files, s.fileInfoOf(file))
	}
	for _, emoji := range slices.Sorted(maps.Keys(m.Reactions)) {
		for _, user := range m.Reactions[emoji] {
			user = strings.TrimSuffix(user, comms.GuestSign)
			p.Metadata.Reactions = append(p.Metadata.Reactions, s.reactionObject(p, user, emoji))
		}
	}
	return p
}

// countingReplies returns a function like postObject that also counts the replies, for the messages of one room. expected
// is how many neighbouring messages it will get, whose threads it then counts with few requests.
func (q *request) countingReplies(expected int) func(bot.Message) (post, error) {
	reach := uint64(min(2*expected, comms.MaxPage/2-1))
	counts := map[uint64]int{}
	return func(m bot.Message) (post, error) {
		root := cmp.Or(m.Thread, m.Seq)
		span := comms.ListThreads{Room: m.Room, From: max(root-min(root, reach), 1), To: root + reach}
		for _, isKnown := counts[root]; !isKnown; _, isKnown = counts[root] {
			list, err := q.bot.Threads(q.ctx, span)
			if err != nil {
				return post{}, err
			}
			for ; span.From <= list.To; span.From++ {
				counts[span.From] = 0
			}
			for _, thread := range list.Threads {
				counts[thread.Root] = thread.Older + len(thread.Replies)
			}
		}
		p := q.bot.postObject(m)
		p.Replies = new(counts[root])
		return p, nil
	}
}

// filesOf returns the messages of all files of m, which may be one itself.
func filesOf(m bot.Message) []bot.Message {
	if m.File.Name == "" {
		return m.Files
	}
	return append(slices.Clone(m.Files), m)
}

// message returns the message that an ID stands for.
func (q *request) message(id string) (bot.Message, error) {
	m, err := q.bot.locatePost(q.ctx, id)
	if err != nil {
		return bot.Message{}, err
	}
	return q.bot.Get(q.ctx, m.Room, m.Seq)
}

func (q *request) getPost() (any, error) {
	m, err := q.message(q.PathValue("post_id"))
	if err != nil {
		return nil, err
	}
	return q.countingReplies(0)(m)
}

func (q *request) createPost() (any, error) {
	body, err := decode[struct {
		ChannelID string          `json:"channel_id"`
		RootID    string          `json:"root_id"`
		PendingID string          `json:"pending_post_id"`
		Message   string          `json:"message"`
		FileIDs   []string        `json:"file_ids"`
		Props     json.RawMessage `json:"props"`
	}](q)
	if err == nil {
		body.Message, err = composeText("", &body.Message, body.Props)
	}
	if err == nil && body.ChannelID == "" {
		err = badRequest("the post needs a channel_id")
	}
	if err != nil {
		return nil, err
	}
	room, err := q.bot.roomOf(q.ctx, body.ChannelID)
	if err != nil {
		return nil, err
	}
	root, err := q.bot.locateIn(q.ctx, room, body.RootID)
	if err != nil {
		return nil, err
	}
	if len(body.FileIDs) > comms.MaxFiles {
		return nil, badRequest("a post can have at most %d files", comms.MaxFiles)
	}
	var uploads []client.Pending
	for _, id := range body.FileIDs {
		upload, isUpload := parseUploadID(id)
		if !isUpload || upload.Room != room {
			return nil, badRequest("%.40q is not the ID of a file that was uploaded to this channel", id)
		}
		uploads = append(uploads, upload)
	}
	draft := bot.Draft{Room: room, Text: body.Message, ID: body.PendingID, Thread: root.Seq, ThreadTime: root.Time, NoWait: true}
	m, err := q.bot.PostFiles(q.ctx, draft, uploads)
	p := q.bot.postObject(m)
	p.PendingID = body.PendingID
	return p, err
}

func (q *request) editPost() (any, error) {
	body, err := decode[struct {
		Message  *string
		Props    json.RawMessage
		FileIDs  []string `json:"file_ids"`
		IsPinned bool     `json:"is_pinned"`
	}](q)
	if err != nil {
		return nil, err
	}
	m, err := q.message(q.PathValue("post_id"))
	if err != nil {
		return nil, err
	}
	keepsFiles := body.FileIDs == nil || slices.EqualFunc(body.FileIDs, filesOf(m), func(id string, file bot.Message) bool {
		upload, _ := parseUploadID(id)
		return id == q.bot.idOf(file) || upload.File == file.File
	})
	if !keepsFiles || body.IsPinned {
		return nil, badRequest("an edit cannot change file_ids or is_pinned")
	}
	text, err := composeText(m.Text, body.Message, body.Props)
	switch {
	case err != nil, body.Message == nil && text == m.Text:
		return q.bot.postObject(m), err
	case comms.IsBlank(text): // Rewrite would delete the message.
		return nil, badRequest("a post cannot be empty; delete it instead")
	}
	if err := q.bot.Rewrite(q.ctx, m.Room, m.Seq, text); err != nil {
		return nil, err
	}
	m, err = q.bot.Get(q.ctx, m.Room, m.Seq)
	return q.bot.postObject(m), err
}

func (q *request) deletePost() (any, error) {
	m, err := q.message(q.PathValue("post_id"))
	if err != nil {
		return nil, err
	}
	if m.File.Name == "" { // The shard deletes a comment's files.
		return statusOK(), q.bot.Rewrite(q.ctx, m.Room, m.Seq, "")
	}
	var seqs []uint64
	for _, file := range filesOf(m) {
		seqs = append(seqs, file.Seq)
	}
	return statusOK(), q.bot.Delete(q.ctx, m.Room, seqs...)
}

type reaction struct {
	UserID    string `json:"user_id"`
	PostID    string `json:"post_id"`
	ChannelID string `json:"channel_id"`
	EmojiName string `json:"emoji_name"`
}

func (s *session) reactionObject(to post, user, emoji string) reaction {
	return reaction{s.ids.user(user), to.ID, to.ChannelID, emojiName(emoji)}
}

func (q *request) setReaction(r reaction, on bool) (reaction, error) {
	m, err := q.message(r.PostID)
	if err = cmp.Or(err, q.requireSelf(cmp.Or(r.UserID, "me"))); err != nil {
		return r, err
	}
	r.EmojiName = strings.ToLower(r.EmojiName)
	r.UserID, r.ChannelID = q.bot.ids.user(q.bot.User()), q.bot.ids.channel(m.Room)
	return r, q.bot.SetReaction(q.ctx, m.Room, m.Seq, emojiOf(r.EmojiName), on)
}

func (q *request) addReaction() (any, error) {
	body, err := decode[reaction](q)
	if err != nil {
		return nil, err
	}
	return q.setReaction(body, true)
}

func (q *request) removeReaction() (any, error) {
	r := reaction{UserID: q.PathValue("user_id"), PostID: q.PathValue("post_id"), EmojiName: q.PathValue("emoji_name")}
	_, err := q.setReaction(r, false)
	return statusOK(), err
}

func (q *request) listReactions() (any, error) {
	m, err := q.message(q.PathValue("post_id"))
	return append([]reaction{}, q.bot.postObject(m).Metadata.Reactions...), err
}
