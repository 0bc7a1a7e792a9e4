package top

import (
	"fmt"
	"slices"
	"time"

	"positivity-exchange/comms"
)

// page returns the sections of the page for the selected room, user or shard, or else for the whole cluster.
func (p *model) page(focus comms.Focus, width int) []section {
	switch {
	case focus.Room != "":
		return p.roomPage(focus, width)
	case focus.User != "":
		return p.userPage(focus, width)
	case focus.Shard != "":
		return p.shardPage(focus, width)
	}
	return []section{
		p.partitionMap("", width), p.faultSection(width), p.nodeTable("", width), p.roomTable("", width),
		p.connectionTable(focus, width), p.rebalancing(width), p.recentEvents(),
	}
}

// rebalancing explains why automatic rebalancing moves nothing.
func (p *model) rebalancing(width int) section {
	for _, m := range p.report.Members {
		if p.report.AutoRebalance && m.RebalanceWait != "" {
			return textSection("AUTOMATIC REBALANCING", width, plain("Waiting: "+m.RebalanceWait+"."))
		}
	}
	return section{}
}

// textSection returns a section of wrapped paragraphs.
func textSection(heading string, width int, paragraphs ...span) section {
	s := section{heading: line{bold(heading)}, priority: true}
	for _, paragraph := range paragraphs {
		s.rows = append(s.rows, wrapped(paragraph, width)...)
	}
	return s
}

// notFound returns the given message, or a loading indicator if the report for the selected room or user has not
// arrived yet.
func (p *model) notFound(focus comms.Focus, words string) span {
	if p.focus != focus {
		return dim("asking…")
	}
	return plain(words)
}

// roomPage explains why a room is slow, and lists its shard, that shard's rooms, and the room's client connections.
func (p *model) roomPage(focus comms.Focus, width int) []section {
	name, rooms := roomName(focus.Room), p.report.Activity.Rooms
	i := slices.IndexFunc(rooms, func(r comms.RoomActivity) bool { return r.Room == focus.Room })
	if i < 0 {
		return []section{textSection(name, width, p.notFound(focus, "There is no such room. To find a user, type @"+focus.Room+".")), p.faultSection(width)}
	}
	r := rooms[i]
	var why []span
	for _, reason := range p.slowReasons(r) {
		why = append(why, errorSpan(reason.long))
	}
	if why == nil {
		why = []span{plain(p.describeHealthy(r))}
	}
	heading := fmt.Sprintf("%s, partition %d", name, r.Partition)
	return []section{textSection(heading, width, why...), p.faultSection(width), p.nodeTable(r.Shard, width), p.roomTable(r.Shard, width), p.connectionTable(focus, width)}
}

// userPage lists a user's connections, with a row for each room.
func (p *model) userPage(focus comms.Focus, width int) []section {
	connections, behind := map[string]bool{}, uint64(0)
	for _, r := range p.report.Activity.Readers {
		if focus.Lists(&r) {
			connections[r.From+r.Through] = true
			behind += r.Behind
		}
	}
	about := plain(countNoun(len(connections), "connection") + ", up to date.")
	switch {
	case len(connections) == 0 || p.focus != focus:
		about = p.notFound(focus, "No user with this name is in a room.")
	case behind > 0:
		about = errorSpan(countNoun(len(connections), "connection") + ", " + countNoun(behind, "record") + " behind: the network or the client is not keeping up.")
	}
	return []section{textSection(focus.User, width, about), p.connectionTable(focus, width)}
}

// shardPage shows a shard's partitions in the partition map, its rooms, and its lagging client connections.
func (p *model) shardPage(focus comms.Focus, width int) []section {
	name := focus.Shard
	s := p.shards[name]
	if s == nil {
		return []section{textSection(name, width, plain("No shard has this name."))}
	}
	m, isMember := p.member(name)
	if !isMember {
		return []section{textSection(name+" is "+s.gone, width, plain("To start it:"), bold(p.restartCommand(name))), p.recentEvents()}
	}
	about := "The shard is not responding."
	if !m.Unknown {
		about = fmt.Sprintf("Since it started, it has stored %s and rejected %d.", countNoun(m.Stored, "message"), m.Refused)
	}
	if m.Version != "" {
		about += " It runs px " + m.Version + "."
	}
	return []section{textSection(name+" at "+m.Client, width, plain(about)), p.partitionMap(name, width), p.faultSection(width), p.nodeTable(name, width), p.roomTable(name, width), p.connectionTable(focus, width)}
}

// title returns the first line of every page, with the cluster's totals.
func (p *model) title(width int) line {
	shards, rooms := 0, 0
	var flow comms.Flow
	for _, m := range p.report.Members {
		if isShard(m) {
			shards, rooms = shards+1, rooms+m.Rooms
		}
	}
	for _, a := range p.report.Activity.Shards {
		flow.Add(a.Flow)
	}
	numbers := fmt.Sprintf("  %s, %s, %s messages/s, %sB/s sent", countNoun(shards, "shard"), countNoun(rooms, "open room"), perSecond(flow.Messages), formatBytes(flow.BytesOut/60))
	clock := dim(p.at.Format(" " + time.TimeOnly))
	title := line{bold(p.report.Cluster), badIf(shards == 0, numbers)}.cut(width - clock.width())
	return append(title, blanks(min(width, 160)-title.width()-clock.width()), clock)
}
