package jetstreamlog

import (
	"bytes"
	"errors"
	"strconv"
	"strings"

	"positivity-exchange/comms"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/jetstreamlog/readcache"
)

// A stream holds NATS messages, and a read cache holds rooms. This file states how each subject changes a cached room.

// splitSubject splits px.17.general.m.2.1234 into 17, general and m.2.1234. ok is false unless the subject is a room's.
func splitSubject(subject string) (partition int, room, suffix string, ok bool) {
	_, rest, _ := strings.Cut(subject, ".")
	number, rest, _ := strings.Cut(rest, ".")
	room, suffix, _ = strings.Cut(rest, ".")
	partition, err := strconv.Atoi(number)
	return partition, room, suffix, err == nil && validRoom(room)
}

// partOf returns the part of a room that the subject with the given suffix holds.
func partOf(suffix string) (part readcache.Part, ok bool) {
	switch suffix {
	case "topic":
		return readcache.Topic, true
	case "facts":
		return readcache.Facts, true
	case "reads":
		return readcache.Positions, true
	case "begins":
		return readcache.Marker, true
	}
	return 0, false
}

// cacheMessage applies a stream's next message to a cache. It returns the last item that it has added, if any.
func cacheMessage(cache *readcache.Cache, m message) (last readcache.Ref) {
	partition, name, suffix, ok := splitSubject(m.subject)
	if !ok {
		return 0
	}
	room := cache.Find(partition, name)
	if room == nil {
		room = cache.Add(partition, strings.Clone(name))
	}
	var err error
	switch part, isPart := partOf(suffix); {
	case isPart:
		last, err = cachePart(room, part, m)
	case suffix == "":
		last, err = cachePack(room, m)
	case strings.HasPrefix(suffix, "m."):
		var span recordRange
		span, err = decodeRecordRange(m)
		last = room.SetSingle(span.first, readcache.Item{StreamSeq: m.streamSeq, Epoch: span.epoch, Data: m.data})
	}
	if err != nil {
		room.Condition = readcache.Undecodable
	}
	return last
}

func cachePart(room *readcache.Room, part readcache.Part, m message) (readcache.Ref, error) {
	item := readcache.Item{StreamSeq: m.streamSeq, Data: m.data}
	if part == readcache.Marker {
		span, rangeErr := decodeRecordRange(m)
		first, err := decodeMarker(m)
		if err := errors.Join(rangeErr, err); err != nil {
			return 0, err
		}
		item.Epoch = span.epoch
		room.Truncate(first)
	}
	if part == readcache.Facts && bytes.Contains(m.data, []byte(`"`+comms.FactClosed+`":`)) {
		room.DropCreation() // Erase removes a closed room's creation without storing a successor.
	}
	return room.SetPart(part, item), nil
}

func cachePack(room *readcache.Room, m message) (last readcache.Ref, err error) {
	span, err := decodeRecordRange(m)
	if err != nil {
		return 0, err
	}
	seq := span.first
	for line := range bytes.SplitSeq(m.data, []byte("\n")) {
		if seq > 0 || span.last == 0 { // A creation that shares its pack is erased with it, and has no successor.
			last = room.SetPacked(seq, readcache.Item{StreamSeq: m.streamSeq, Epoch: span.epoch, Data: line})
		}
		seq++
	}
	if seq-1 != span.last {
		return last, roomlog.ErrDamaged
	}
	room.Head = roomlog.Position{Seq: span.last, Epoch: span.epoch}
	if room.Condition == readcache.Headless {
		room.Condition = readcache.Usable
	}
	return last, nil
}
