package botapi

import (
	"cmp"
	"context"
	"encoding/json"
	"iter"
	"maps"
	"slices"
	"strconv"
	"strings"

	"positivity-exchange/client/bot"
	"positivity-exchange/client/markup"
	"positivity-exchange/comms"
	"positivity-exchange/router/payload"
)

// maxListed limits the posts that a request may page through, and those that the parameter since selects.
const maxListed = 1000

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
	Props     map[string]string `json:"props"`
	FileIDs   []string          `json:"file_ids"`
	Metadata  struct {
		Files     []fileInfo `json:"files,omitempty"`
		Reactions []reaction `json:"reactions,omitempty"`
	} `json:"metadata"`
}

func (s *session) postObject(m bot.Message) post {
	p := post{
		ID: s.ids.post(m.Room, m.Seq), ChannelID: s.ids.channel(m.Room), UserID: s.ids.user(m.User), Message: m.Text,
		CreateAt: m.Time, UpdateAt: m.Time, Props: map[string]string{}, FileIDs: []string{},
	}
	if m.Thread != 0 {
		p.RootID = s.ids.post(m.Room, m.Thread)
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
	if m.File.Name != "" {
		p.FileIDs, p.Metadata.Files = []string{p.ID}, []fileInfo{s.fileInfoOf(m)}
	}
	for _, emoji := range slices.Sorted(maps.Keys(m.Reactions)) {
		for _, user := range m.Reactions[emoji] {
			user = strings.TrimSuffix(user, comms.GuestSign)
			p.Metadata.Reactions = append(p.Metadata.Reactions, s.reactionObject(m, user, emoji))
		}
	}
	return p
}

type postList struct {
	Order   []string        `json:"order"`
	Posts   map[string]post `json:"posts"`
	NextID  string          `json:"next_post_id"`
	PrevID  string          `json:"prev_post_id"`
	HasNext *bool           `json:"has_next,omitempty"` // whether a thread has another page
}

func (s *session) postListOf(ordered []bot.Message) postList {
	list := postList{Order: []string{}, Posts: map[string]post{}}
	for _, m := range ordered {
		p := s.postObject(m)
		list.Order, list.Posts[p.ID] = append(list.Order, p.ID), p
	}
	return list
}

// message returns the message that an ID stands for.
func (q *request) message(id string) (bot.Message, error) {
	room, seq, err := q.bot.locate(q.ctx, id)
	if err != nil {
		return bot.Message{}, err
	}
	return q.bot.Get(q.ctx, room, seq)
}

// seqIn returns the number of a message in a room, or 0 for the empty ID.
func (q *request) seqIn(room, id string) (uint64, error) {
	if id == "" {
		return 0, nil
	}
	_, seq, _ := parseID(id)
	if seq == 0 || id != q.bot.ids.post(room, seq) {
		return 0, badRequest("%.40q is not the ID of a post in this channel", id)
	}
	return seq, nil
}

func (q *request) getPost() (any, error) {
	m, err := q.message(q.PathValue("post_id"))
	return q.bot.postObject(m), err
}

// withAttachments appends the text of a post's message attachments, in which many bots put their whole answer.
func withAttachments(text string, props json.RawMessage) (string, error) {
	var parsed struct{ Attachments []json.RawMessage }
	if json.Unmarshal(props, &parsed) != nil || len(parsed.Attachments) == 0 { // Props can have any form.
		return text, nil
	}
	var objects [][]byte
	for _, attachment := range parsed.Attachments {
		objects = append(objects, attachment)
	}
	more, err := payload.Flatten(objects, text, func(text string) string { return text })
	if err != nil {
		return "", badRequest("cannot read the attachments: %v", err)
	}
	return strings.Trim(text+"\n"+more, "\n"), nil
}

// createPost posts the text, and then each file as a message of its own. It returns the first of these.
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
		body.Message, err = withAttachments(body.Message, body.Props)
	}
	if err == nil && body.ChannelID == "" {
		err = badRequest("the post needs a channel_id")
	}
	if err != nil {
		return nil, err
	}
	text := bot.Draft{Text: body.Message, ID: body.PendingID}
	if text.Room, err = q.bot.roomOf(q.ctx, body.ChannelID); err == nil {
		text.Thread, err = q.seqIn(text.Room, body.RootID)
	}
	if err != nil {
		return nil, err
	}
	var drafts []bot.Draft
	if !comms.IsBlank(body.Message) || len(body.FileIDs) == 0 {
		drafts = append(drafts, text)
	}
	for _, id := range body.FileIDs {
		upload, isUpload := parseUploadID(id)
		if !isUpload || upload.Room != text.Room {
			return nil, badRequest("%.40q is not the ID of a file that was uploaded to this channel", id)
		}
		drafts = append(drafts, bot.Draft{Room: text.Room, Thread: text.Thread, Upload: upload})
	}
	var first post
	for i, draft := range drafts {
		m, err := q.bot.Post(q.ctx, draft)
		if err != nil {
			return nil, err
		}
		if p := q.bot.postObject(m); i == 0 {
			first = p
		} else {
			first.FileIDs = append(first.FileIDs, p.FileIDs...)
		}
	}
	first.PendingID = body.PendingID
	return first, nil
}

func (q *request) editPost() (any, error) {
	body, err := decode[struct {
		Message *string
		Props   json.RawMessage
	}](q)
	if err == nil && body.Message != nil {
		*body.Message, err = withAttachments(*body.Message, body.Props)
	}
	if err != nil {
		return nil, err
	}
	m, err := q.message(q.PathValue("post_id"))
	switch {
	case err != nil || body.Message == nil:
		return q.bot.postObject(m), err
	case comms.IsBlank(*body.Message): // Rewrite would delete the message.
		return nil, badRequest("a post cannot be empty; delete it instead")
	}
	if err := q.bot.Rewrite(q.ctx, m.Room, m.Seq, *body.Message); err != nil {
		return nil, err
	}
	return q.getPost()
}

func (q *request) deletePost() (any, error) {
	m, err := q.message(q.PathValue("post_id"))
	if err != nil {
		return nil, err
	}
	return statusOK(), q.bot.Rewrite(q.ctx, m.Room, m.Seq, "")
}

// getThread returns the requested post, followed by a page of the others in its thread.
func (q *request) getThread() (any, error) {
	query := q.URL.Query()
	size, sizeErr := strconv.ParseUint(cmp.Or(query.Get("perPage"), "0"), 10, 31)
	fromTime, timeErr := strconv.ParseInt(cmp.Or(query.Get("fromCreateAt"), "0"), 10, 64)
	sign, isDirection := map[string]int{"": -1, "up": -1, "down": 1}[query.Get("direction")]
	if sizeErr != nil || timeErr != nil || !isDirection {
		return nil, badRequest("perPage and fromCreateAt must be numbers, and direction must be up or down")
	}
	room, seq, err := q.bot.locate(q.ctx, q.PathValue("post_id"))
	if err != nil {
		return nil, err
	}
	fromSeq, err := q.seqIn(room, query.Get("fromPost"))
	if err != nil {
		return nil, err
	}
	thread, err := q.bot.Thread(q.ctx, room, seq)
	if sign < 0 {
		slices.Reverse(thread)
	}
	var requested, others []bot.Message
	for _, m := range thread {
		isAhead := fromTime == 0 || cmp.Compare(m.Time, fromTime) == sign
		if fromSeq != 0 {
			isAhead = cmp.Compare(m.Seq, fromSeq) == sign
		}
		if m.Seq == seq {
			requested = append(requested, m)
		} else if isAhead {
			others = append(others, m)
		}
	}
	shown := pageOf(others, page{size: cmp.Or(int(size), len(others))})
	list := q.bot.postListOf(append(requested, shown...))
	list.HasNext = new(len(shown) < len(others))
	return list, err
}

func (q *request) listPosts() (any, error) {
	room, err := q.room()
	if err != nil {
		return nil, err
	}
	query, p := q.URL.Query(), q.page()
	before, beforeErr := q.seqIn(room, query.Get("before"))
	after, afterErr := q.seqIn(room, query.Get("after"))
	since, sinceErr := strconv.ParseInt(cmp.Or(query.Get("since"), "0"), 10, 64)
	messages := q.bot.Before(q.ctx, room, before)
	switch {
	case beforeErr != nil || afterErr != nil:
		return nil, cmp.Or(beforeErr, afterErr)
	case sinceErr != nil:
		return nil, badRequest("since must be a Unix time in milliseconds")
	case since > 0:
		p, after = page{size: maxListed}, 0
	case p.skip > 10*maxListed:
		return nil, badRequest("page reaches only %d posts; continue with before or after", 10*maxListed)
	case after != 0:
		messages = q.bot.After(q.ctx, room, after)
	}
	all, err := readThroughPage(messages, p, since)
	shown := slices.Clone(pageOf(all, p))
	neighbour := func(i int) string {
		if i < 0 || i >= len(all) {
			return ""
		}
		return q.bot.ids.post(room, all[i].Seq)
	}
	newer, older := cmp.Or(neighbour(p.skip-1), query.Get("before"), query.Get("after")), neighbour(p.skip+p.size)
	if after != 0 {
		slices.Reverse(shown)
		newer, older = older, newer
	}
	list := q.bot.postListOf(shown)
	list.NextID, list.PrevID = newer, older
	return list, err
}

// readThroughPage reads messages up to the first after a page, or until one is no newer than a positive since. Skipped
// messages have only their numbers, because their texts could take gigabytes.
func readThroughPage(messages iter.Seq2[bot.Message, error], p page, since int64) (all []bot.Message, err error) {
	for m, err := range messages {
		if isTooOld := since > 0 && m.Time <= since; err != nil || isTooOld {
			return all, err
		}
		if len(all) < p.skip {
			m = bot.Message{Seq: m.Seq}
		}
		all = append(all, m)
		if len(all) > p.skip+p.size {
			break
		}
	}
	return all, nil
}

func (q *request) searchPosts() (any, error) {
	body, err := decode[struct {
		Terms   string `json:"terms"`
		Page    int    `json:"page"`
		PerPage int    `json:"per_page"`
	}](q)
	p := newPage(body.Page, body.PerPage)
	if err == nil && p.skip+p.size > maxListed {
		err = badRequest("a search returns only its newest %d posts", maxListed)
	}
	if err != nil {
		return nil, err
	}
	found, err := q.bot.search(q.ctx, body.Terms, p.skip+p.size)
	return q.bot.postListOf(pageOf(found, p)), err
}

// search searches all rooms that the bot can read, or those that the query names with in:ROOM.
func (s *session) search(ctx context.Context, query string, limit int) (found []bot.Message, err error) {
	var rooms, words []string
	for word := range strings.FieldsSeq(query) {
		name, isRoom := strings.CutPrefix(word, "in:")
		if !isRoom {
			words = append(words, word)
			continue
		}
		room, err := s.roomOf(ctx, name)
		if err != nil {
			return nil, err
		}
		rooms = append(rooms, room)
	}
	if len(words) == 0 {
		return nil, badRequest("the search needs a word or a filter")
	}
	if rooms == nil {
		if rooms, err = s.ReadableRooms(ctx); err != nil {
			return nil, err
		}
	}
	return s.Find(ctx, rooms, strings.Join(words, " "), limit)
}

type reaction struct {
	UserID    string `json:"user_id"`
	PostID    string `json:"post_id"`
	ChannelID string `json:"channel_id"`
	EmojiName string `json:"emoji_name"`
}

func (s *session) reactionObject(to bot.Message, user, emoji string) reaction {
	return reaction{s.ids.user(user), s.ids.post(to.Room, to.Seq), s.ids.channel(to.Room), markup.EmojiName(emoji)}
}

func (q *request) setReaction(r reaction, on bool) (reaction, error) {
	m, err := q.message(r.PostID)
	if err = cmp.Or(err, q.requireSelf(cmp.Or(r.UserID, "me"))); err != nil {
		return r, err
	}
	r.EmojiName = strings.ToLower(r.EmojiName)
	r.UserID, r.ChannelID = q.bot.ids.user(q.bot.User()), q.bot.ids.channel(m.Room)
	return r, q.bot.SetReaction(q.ctx, m.Room, m.Seq, r.EmojiName, on)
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
