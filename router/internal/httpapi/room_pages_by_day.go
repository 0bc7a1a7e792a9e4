package httpapi

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/router/internal/page"
)

const (
	newestShown = 150 // messages on a room's first page
	maxSkipped  = 100 // maximum history pages without any message (only reactions, say) that one request skips
)

// roomPages builds the web pages of one room.
type roomPages struct {
	read  history
	index *dayIndex
}

// linkTo returns the link to one of a day's pages. A busy day is split into several pages, called parts, which are
// numbered from 0.
func linkTo(folder string, day time.Time, part int) page.Link {
	link := page.Link{To: folder + day.Format(time.DateOnly), Text: page.DayText(day)}
	if part > 0 {
		link.To += fmt.Sprint("?part=", part+1)
		link.Text += fmt.Sprint(", part ", part+1)
	}
	return link
}

// link returns the link to this day page, relative to the room's other day pages.
func (p dayPart) link() page.Link { return linkTo("", p.day, p.number) }

// fillPage fills p with the page that the argument which selects: the newest messages if which is empty, or else a date
// or a message's sequence. If the content is on another page, fillPage returns that page's relative URL instead.
func (r roomPages) fillPage(ctx context.Context, p *page.Page, which, part string) (redirect string, err error) {
	if which == "" {
		return "", r.fillNewest(ctx, p)
	}
	parts, err := r.index.update(ctx, r.read)
	if err != nil {
		return "", err
	}
	if seq, notMessage := strconv.ParseUint(which, 10, 64); notMessage == nil {
		for _, part := range parts {
			if slices.ContainsFunc(part.ranges, func(s seqRange) bool { return s.first <= seq && seq <= s.last }) {
				return fmt.Sprint(part.link().To, "#", seq), nil
			}
		}
		return "", errNoPage
	}
	number, err := strconv.Atoi(cmp.Or(part, "1"))
	at := slices.IndexFunc(parts, func(p dayPart) bool { return p.number == number-1 && p.day.Format(time.DateOnly) == which })
	if err != nil || at < 0 {
		return "", errNoPage
	}
	return r.fillDay(ctx, p, parts, at)
}

// fillNewest fills p with the room's newest messages. It reads back past any reactions, edits and deletions that were
// stored after them.
func (r roomPages) fillNewest(ctx context.Context, p *page.Page) error {
	var shown []comms.Record // messages for the page, newest first
	q, more := comms.History{Before: comms.MaxSeq, Limit: newestShown + 1}, true
	for pages := 0; more && len(shown) <= newestShown && pages < maxSkipped; pages++ {
		older, err := r.read(ctx, q)
		if err != nil {
			return err
		}
		if more = older.More && len(older.Records) > 0; more {
			q.Before, q.Limit = older.Records[0].Seq, comms.MaxPage
			p.Before = linkTo(p.Room+"/", dayOf(older.Records[0]), 0)
		}
		for _, record := range slices.Backward(older.Records) {
			if page.Shows(record) {
				shown = append(shown, record)
			}
		}
	}
	if len(shown) > newestShown {
		shown = shown[:newestShown]
		p.Before = linkTo(p.Room+"/", dayOf(shown[newestShown-1]), 0)
	} else if !more {
		p.Before = page.Link{}
	}
	slices.Reverse(shown)
	p.Lines = page.Lines(p.Room, shown)
	return nil
}

// fillDay fills p with parts[at], and links to the nearest parts that contain messages. If the part contains none,
// fillDay returns the URL of another part of the same day that does.
func (r roomPages) fillDay(ctx context.Context, p *page.Page, parts []dayPart, at int) (redirect string, err error) {
	records, err := r.readPart(ctx, parts[at])
	if err != nil {
		return "", err
	}
	p.Day, p.Top, p.Lines = parts[at].day, "../", page.Lines(p.Room, records)
	p.After = page.Link{To: p.Top + p.Room, Text: "newest"}
	for _, side := range []struct {
		step int
		link *page.Link
	}{{1, &p.After}, {-1, &p.Before}} {
		for i := at + side.step; 0 <= i && i < len(parts); i += side.step {
			records, err := r.readPart(ctx, parts[i])
			if err != nil {
				return "", err
			}
			hasMessages := slices.ContainsFunc(records, page.Shows)
			if hasMessages && len(p.Lines) == 0 && parts[i].day.Equal(p.Day) {
				return parts[i].link().To, nil
			}
			if hasMessages || i == at+side.step*maxSkipped {
				*side.link = parts[i].link()
				break
			}
		}
	}
	return "", nil
}

// readPart returns the records of a part. One history response is reused for all ranges that it covers.
func (r roomPages) readPart(ctx context.Context, part dayPart) (records []comms.Record, err error) {
	var buffered []comms.Record
	end := part.ranges[len(part.ranges)-1].last
	for _, seqs := range part.ranges {
		for next := seqs.first; next <= seqs.last; {
			if len(buffered) == 0 {
				some, err := r.read(ctx, comms.History{From: next, Limit: int(min(end+1-next, comms.MaxPage))})
				if buffered = some.Records; err != nil || len(buffered) == 0 {
					return records, err
				}
			}
			record := buffered[0]
			if record.Seq > seqs.last { // retention has just removed the remaining records of seqs
				break
			}
			if buffered = buffered[1:]; record.Seq >= next {
				records, next = append(records, record), record.Seq+1
			}
		}
	}
	return records, nil
}
