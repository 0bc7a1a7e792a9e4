package main

// mutation is a defect to inject into the source.
type mutation struct {
	name    string
	edits   []edit
	nemeses string // comma-separated faults of package faulttest that expose the defect
}

// edit replaces old with new in a file. old must occur in the file exactly once.
type edit struct{ file, old, new string }

// mutations are the defects that a fault test of a chat cluster must catch.
var mutations = []mutation{
	{
		name: "ack before append",
		edits: []edit{{
			"shard/commit.go",
			"err = p.append(context.Background(), epoch, records)",
			"defer p.append(context.Background(), epoch, slices.Clone(records))",
		}},
		nemeses: "kill-before,zombie-before",
	},
	{
		name: "a sender's second message accepted after its first was refused",
		edits: []edit{{
			"shard/room/resend_ordering.go",
			`if s.rejections == nil {
		return true`,
			`if true {
		return true`,
		}, {
			"shard/room/commit_batch.go",
			"if len(unstored) > 0 {",
			"if len(unstored) < 0 {",
		}},
		nemeses: "refuse,refuse,refuse,refuse", // One injection of the fault exposes the defect only about half the time.
	},
	{
		name: "dedup off",
		edits: []edit{{
			"shard/room/submit_message.go",
			"status, known := r.dedup.lookup(&rec)",
			"status, known := r.dedup.lookup(&rec)\nstatus = dedupUnknown",
		}},
		nemeses: "kill-after",
	},
	{
		name: "dedup lost at take-over",
		edits: []edit{{
			"shard/room/room.go",
			"for _, m := range past.Tail {",
			"for _, m := range past.Tail[:0] {",
		}},
		nemeses: "kill-after",
	},
	{
		name: "fence check skipped",
		edits: []edit{{
			"shard/roomlog/sqlitelog/writer_connection.go",
			"now != epoch || released {",
			"now < epoch && !released {",
		}, { // Otherwise the next owner's records would conflict with a late append.
			"shard/roomlog/sqlitelog/writer_connection.go",
			`"INSERT INTO records `,
			`"INSERT OR REPLACE INTO records `,
		}, {
			"shard/roomlog/memlog/write.go",
			"if p == nil || p.owner.Epoch != epoch || p.owner.Released {\n\t\treturn roomlog.ErrFenced\n\t}\n\t//",
			"if p == nil || p.owner.Epoch < epoch {\n\t\treturn roomlog.ErrFenced\n\t}\n\t//",
		}},
		nemeses: "zombie-before",
	},
	{
		name: "epoch not increased",
		edits: []edit{{
			"shard/roomlog/sqlitelog/partition_owner.go",
			"= max(from.Epoch+1, to.Epoch), false,",
			"= max(from.Epoch, 1), false,",
		}, {
			"shard/roomlog/memlog/partition_owner.go",
			"Epoch: max(now.Epoch+1, to.Epoch),",
			"Epoch: max(now.Epoch, 1),",
		}},
		nemeses: "kill",
	},
	{
		name: "history read off by one",
		edits: []edit{{
			"shard/history.go",
			"c.Room, max(c.From, 1), c.Limit",
			"c.Room, max(c.From, 1)+1, c.Limit",
		}},
		nemeses: "join",
	},
	{
		name: "redirect without resume",
		edits: []edit{{
			"shard/join_leave.go",
			"after = min(from.after, head.Seq)",
			"after = max(from.after, head.Seq)",
		}},
		nemeses: "kill",
	},
	{
		name: "two rooms swapped",
		edits: []edit{{
			"shard/send.go",
			"\tp := s.joined[name]\n",
			"\tp := s.joined[name]\n\tfor other, q := range s.joined {\n\t\tif other != name {\n\t\t\tname, p = other, q\n\t\t}\n\t}\n",
		}},
		nemeses: "join",
	},
	{
		name: "sequence reused after an error",
		edits: []edit{{
			"shard/commit.go",
			"if errors.Is(err, roomlog.ErrUnknown) {\n\t\t\tstored = p.resolveOutcome(records, epoch)\n\t\t}",
			"stored, _ = nil, errors.Is(err, roomlog.ErrUnknown)", // keeps the file's imports in use
		}},
		nemeses: "lose-answer",
	},
}
