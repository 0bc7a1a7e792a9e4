package jetstreamlog

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"positivity-exchange/resources/ctxtime"
	"positivity-exchange/shard/roomlog"
)

// JetStream error codes that need specific handling.
const (
	codeStale        jetstream.ErrorCode = 10071 // the expected sequence is wrong; nothing was stored
	codeInFlight     jetstream.ErrorCode = 10164 // another write with the same expectation is in progress
	codeIncomplete   jetstream.ErrorCode = 10176 // the leader received only part of a batch
	codeTooManyOpen  jetstream.ErrorCode = 10210 // too many open batches on the stream or server
	codeStoreFailed  jetstream.ErrorCode = 10077 // the server could not store the message; its description gives the cause
	codeServerFull   jetstream.ErrorCode = 10023 // max_file_store is reached
	codeAccountFull  jetstream.ErrorCode = 10002
	codeUnavailable  jetstream.ErrorCode = 10008 // there is currently no leader
	codeNoPeers      jetstream.ErrorCode = 10005 // the NATS cluster is still forming
	codeNotClustered jetstream.ErrorCode = 10074 // replicas were requested from a standalone server
	codeNotFound     jetstream.ErrorCode = 10037
	codeNoStorage    jetstream.ErrorCode = 10047 // not enough storage for a stream of that size
	codeRollup       jetstream.ErrorCode = 10111 // rollup failed; nats-server 2.12.0 returns this for every takeover
	codeNeedsSize    jetstream.ErrorCode = 10113 // the account requires a size limit on streams (max_bytes_required)
	codeSizeTooLarge jetstream.ErrorCode = 10122 // more than the account's max_stream_bytes
)

// message is one message of a stream.
type message struct {
	subject   string // NATS subject, such as px.17.<room>
	streamSeq uint64
	header    nats.Header
	data      []byte
}

// getMessageRequest is a JetStream request for messages of a stream.
type getMessageRequest struct {
	Seq       uint64   `json:"seq,omitempty"`          // stream sequence to begin at
	LastFor   string   `json:"last_by_subj,omitempty"` // the newest message of this subject
	NextFor   string   `json:"next_by_subj,omitempty"` // the first message of this subject from Seq on
	Batch     int      `json:"batch,omitempty"`        // maximum number of messages
	MaxBytes  int      `json:"max_bytes,omitempty"`    // maximum total size
	MultiLast []string `json:"multi_last,omitempty"`   // the newest message of each of these subjects
}

// errNoMessage means that the stream has no message that matches the request.
var errNoMessage = errors.New("no such message")

// errTooManySubjects means that a MultiLast request matched more than the server's limit of 1,024 subjects.
var errTooManySubjects = errors.New("more subjects than one answer may have")

// unreachableError wraps the last error of a request that was retried until its deadline.
func unreachableError(stream string, err error) error {
	return fmt.Errorf("%w: %w: stream %s: %w", roomlog.ErrRefused, roomlog.ErrNoAnswer, stream, err)
}

// getFromLeader fetches one message from the stream's leader, retrying until ctx is done. It returns errNoMessage if
// nothing matches. Only a leader replies, and a new leader has applied all acknowledged writes.
func (l *Log) getFromLeader(ctx context.Context, stream string, r getMessageRequest) (message, error) {
	body, err := json.Marshal(r)
	if err != nil {
		return message{}, err
	}
	for began := time.Now(); ; {
		m, err := l.getFromLeaderOnce(ctx, stream, body)
		if err == nil || errors.Is(err, errNoMessage) {
			return m, err
		}
		if ctxtime.Backoff(ctx, began, 20*time.Millisecond) != nil {
			return message{}, unreachableError(stream, err)
		}
	}
}

// getFromLeaderOnce sends one request to the stream's leader.
func (l *Log) getFromLeaderOnce(ctx context.Context, stream string, body []byte) (message, error) {
	ctx, cancel := l.beginRequest(ctx, stream)
	defer cancel()
	reply, err := l.request(ctx, &nats.Msg{Subject: l.apiPrefix + "STREAM.MSG.GET." + stream, Data: body})
	if err != nil {
		return message{}, err
	}
	var answer struct {
		Error   *jetstream.APIError `json:"error"`
		Message *struct {
			Subject string `json:"subject"`
			Seq     uint64 `json:"seq"`
			Header  string `json:"hdrs"`
			Data    string `json:"data"`
		} `json:"message"`
	}
	if err := json.Unmarshal(reply.Data, &answer); err != nil {
		return message{}, err
	}
	if answer.Error != nil && answer.Error.ErrorCode == codeNotFound {
		return message{}, errNoMessage
	}
	if answer.Error != nil {
		return message{}, answer.Error
	}
	if answer.Message == nil {
		return message{}, errors.New("an answer without a message")
	}
	m := message{subject: answer.Message.Subject, streamSeq: answer.Message.Seq}
	if m.data, err = base64.StdEncoding.DecodeString(answer.Message.Data); err != nil {
		return message{}, err
	}
	header, err := base64.StdEncoding.DecodeString(answer.Message.Header)
	if err != nil || len(header) == 0 {
		return m, err
	}
	m.header, err = nats.DecodeHeadersMsg(header)
	return m, err
}

// getFromReplica fetches messages from any replica, without retrying. An empty result is not an error. For MultiLast,
// upTo is the newest stream sequence that the replica had.
func (l *Log) getFromReplica(ctx context.Context, stream string, r getMessageRequest) (found []message, upTo uint64, err error) {
	ctx, cancel := l.beginRequest(ctx, stream)
	defer cancel()
	body, err := json.Marshal(r)
	if err != nil {
		return nil, 0, err
	}
	answers := l.replies.newRequest()
	defer answers.unregister()
	if err := l.nc.PublishRequest(l.apiPrefix+"DIRECT.GET."+stream, answers.subject, body); err != nil {
		return nil, 0, err
	}
	for {
		m, err := answers.next(ctx)
		if err != nil {
			return nil, 0, err
		}
		switch status := m.Header.Get("Status"); status {
		case "":
		case "404":
			return found, 0, nil
		case "204":
			upTo, _ = strconv.ParseUint(m.Header.Get("Nats-UpTo-Sequence"), 10, 64) // only replies to MultiLast requests have this header
			return found, upTo, nil
		case "413":
			return nil, 0, errTooManySubjects
		default:
			return nil, 0, fmt.Errorf("stream %s answers %s %s", stream, status, m.Header.Get("Description"))
		}
		if m.Header == nil && len(m.Data) == 0 {
			return nil, 0, nats.ErrNoResponders
		}
		at, err := strconv.ParseUint(m.Header.Get("Nats-Sequence"), 10, 64)
		if err != nil {
			return nil, 0, fmt.Errorf("stream %s: a message without its sequence: %w", stream, err)
		}
		found = append(found, message{subject: m.Header.Get("Nats-Subject"), streamSeq: at, header: m.Header, data: m.Data})
		if r.Batch == 0 && r.MultiLast == nil {
			return found, 0, nil
		}
	}
}

// streamInfo is the subset of JetStream's stream information that px uses.
type streamInfo struct {
	Error  *jetstream.APIError `json:"error"`
	Total  int                 `json:"total"` // number of matching subjects; State has one page of them
	Config struct {
		Replicas int   `json:"num_replicas"`
		MaxBytes int64 `json:"max_bytes"` // -1 or 0 means no limit

		Metadata map[string]string `json:"metadata"`
	} `json:"config"`
	State struct {
		LastSeq  uint64            `json:"last_seq"`
		LastTime string            `json:"last_ts"`
		Bytes    int64             `json:"bytes"`
		Messages uint64            `json:"messages"`
		Subjects map[string]uint64 `json:"subjects"`
	} `json:"state"`
	Cluster struct {
		Leader   string    `json:"leader"`
		Replicas []replica `json:"replicas"` // the stream's followers, without the leader
	} `json:"cluster"`
}

// replica is a follower of a stream.
type replica struct {
	Name    string        `json:"name"`
	Peer    string        `json:"peer"`    // the server's Raft ID
	Pending bool          `json:"pending"` // it is being added or removed, and does not vote
	Offline bool          `json:"offline"`
	Active  time.Duration `json:"active"` // time since the leader last heard from it
	Lag     uint64        `json:"lag"`    // operations behind the leader, or messages during a full resync
}

// fetchInfo requests the stream's information from its leader, including one page of the subjects that match filter,
// starting at offset.
func (l *Log) fetchInfo(ctx context.Context, stream, filter string, offset int) (info streamInfo, err error) {
	ctx, cancel := l.beginRequest(ctx, stream)
	defer cancel()
	body := fmt.Appendf(nil, `{"subjects_filter":%q,"offset":%d}`, filter, offset)
	reply, err := l.request(ctx, &nats.Msg{Subject: l.apiPrefix + "STREAM.INFO." + stream, Data: body})
	if err != nil {
		return info, err
	}
	if err := json.Unmarshal(reply.Data, &info); err != nil {
		return info, err
	}
	if info.Error != nil {
		return info, info.Error
	}
	l.observeEnd(stream, info.State.LastSeq)
	return info, nil
}
