package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"sync"
	"time"

	"positivity-exchange/client/state"
	"positivity-exchange/comms"
	"positivity-exchange/comms/wordsearch"
)

// rareWord occurs only in the oldest message of each searched room.
const rareWord = "yardstick"

// rareWords matches only the same message. Its first two words are frequent, which is the slowest order.
const rareWords = "anyone has " + rareWord

// smallRooms returns the names of 50 rooms that together hold as many messages as the large room.
func smallRooms() (names []string) {
	for i := range 50 {
		names = append(names, fmt.Sprintf("small-%d", i))
	}
	return names
}

// realisticText returns the text of a stored message, with a typical length for chat.
func realisticText(seq int) string {
	if seq == 1 {
		return "has anyone seen my " + rareWord + "?"
	}
	return [...]string{
		"yes", "on it", "has anyone tried the new table builder?", "lunch?", "back in five minutes",
		"13 of 271 partitions move on a join, and that is nearly the least there can be",
		"I think the build is red since this morning, somebody has changed the flags of the linker again and nobody has told the others",
		"ok", "https://example.org/issues/1234 says the same, with a picture", "thanks! that was it",
	}[seq*7%10]
}

// searchRooms searches one room of 1,000,000 messages, and 50 rooms that hold as many together: first on an idle
// server, then continuously while users post in the large room.
func searchRooms(b *bench, f *metrics) error {
	store := filepath.Join(b.dir, "searched")
	if b.turn == 0 {
		err := fillStore(b.Context.Context, store, []string{"stress-0"}, storedMessages, realisticText)
		if err == nil {
			err = fillStore(b.Context.Context, store, smallRooms(), storedMessages/len(smallRooms()), realisticText)
		}
		if err != nil {
			return err
		}
	}
	r, err := b.pxCluster(1, store).start(b.Context.Context)
	if err != nil {
		return err
	}
	defer r.stop()
	conn, err := connectReader(b, r)
	if err != nil {
		return err
	}
	defer conn.Close()
	for _, room := range smallRooms() { // users search the rooms that they have joined
		if _, err := request[comms.UserJoinedRoom](conn, comms.JoinRoom{Room: room}); err != nil {
			return err
		}
	}
	if _, err := searchFor(conn, "lunch"); err != nil { // This warm-up search makes the shard acquire the large room's partition, too.
		return err
	}
	for _, text := range []string{"lunch", rareWord, rareWords} {
		took, err := searchFor(conn, text)
		if err != nil {
			return err
		}
		f.add(fmt.Sprintf("ms to find %q, without other load", text), ms(took))
	}
	if path := b.String("against"); path != "" {
		if err := compareSearch(b, path, conn, f); err != nil {
			return err
		}
	}
	took := map[bool]time.Duration{} // true: all small rooms; false: the large room
	for _, all := range alternate(b, false, true) {
		var first time.Duration
		if all {
			first, took[all], err = searchAll(conn, rareWord)
		} else {
			took[all], err = searchFor(conn, rareWord)
		}
		if err != nil {
			return err
		}
		if all {
			f.add("ms to search 50 rooms, without other load", ms(took[all]))
			f.add("search of 50 rooms, time to first match / total time", float64(first)/float64(took[all]))
		}
	}
	f.add("search time, 50 rooms / one room with as many messages", float64(took[true])/float64(took[false]))
	return searchUnderLoad(b, r, conn, f)
}

// connectReader connects a user to the target's shard.
func connectReader(b *bench, r runningTarget) (*comms.Conn, error) {
	ticket, err := r.dialect.Login(b.Context.Context, "reader")
	if err != nil {
		return nil, err
	}
	nc, err := r.dialect.Connect(b.Context.Context, r.shardAddr, "reader", ticket)
	if err != nil {
		return nil, err
	}
	return comms.NewClientConn(nc), nil
}

// compareSearch compares a search for three words on conn with a search for one word by another build of px.
func compareSearch(b *bench, path string, conn *comms.Conn, f *metrics) error {
	other := b.pxCluster(1, filepath.Join(b.dir, "against"))
	other.label, other.path = "against", path
	if b.turn == 0 {
		if err := fillStore(b.Context.Context, other.store, []string{"stress-0"}, storedMessages, realisticText); err != nil {
			return err
		}
	}
	r, err := other.start(b.Context.Context)
	if err != nil {
		return err
	}
	defer r.stop()
	otherConn, err := connectReader(b, r)
	if err != nil {
		return err
	}
	defer otherConn.Close()
	if _, err := searchFor(otherConn, rareWord); err != nil { // warm-up
		return err
	}
	conns, took := map[string]*comms.Conn{rareWord: otherConn, rareWords: conn}, map[string]time.Duration{}
	for _, text := range alternate(b, rareWord, rareWords) {
		if took[text], err = searchFor(conns[text], text); err != nil {
			return err
		}
	}
	f.add("ms until the other build finds one word", ms(took[rareWord]))
	f.add("search time, three words in this build / one word in the other", float64(took[rareWords])/float64(took[rareWord]))
	return nil
}

// searchUnderLoad measures message latency without searches, and while one user searches continuously.
func searchUnderLoad(b *bench, r runningTarget, conn *comms.Conn, f *metrics) error {
	searches := []struct {
		name   string
		search func() error // nil for no search
	}{
		{"p99 message latency in us, without searches", nil},
		{"p99 message latency in us, during searches of one room", func() error { _, err := searchFor(conn, rareWords); return err }},
		{"p99 message latency in us, during searches of 50 rooms", func() error { _, _, err := searchAll(conn, rareWord); return err }},
	}
	p99 := make([]float64, len(searches))
	for i := range searches {
		i = (i + b.turn) % len(searches) // rotate which case is measured first
		var searching sync.WaitGroup
		var failed error
		talking, talked := context.WithCancel(b.Context.Context)
		if search := searches[i].search; search != nil {
			searching.Go(func() {
				for talking.Err() == nil && failed == nil {
					failed = search()
				}
			})
		}
		result, err := b.load(r, mustProfile("latency", 3*b.Duration("duration")))
		talked()
		searching.Wait()
		if err = errors.Join(err, failed); err != nil {
			return err
		}
		p99[i] = float64(result.Latency.P99)
	}
	for i, s := range searches {
		f.add(s.name, p99[i])
	}
	f.add("p99 message latency, with searches of one room / without", p99[1]/p99[0])
	f.add("p99 message latency, with searches of 50 rooms / without", p99[2]/p99[0])
	return nil
}

// searchFor returns how long it takes to find the newest match in the large room. A release without word search
// looks for the longest word only.
func searchFor(conn *comms.Conn, text string) (time.Duration, error) {
	began := time.Now()
	q := wordsearch.Parse(text, began).Request()
	for q.Room, q.Limit = "stress-0", 50; q.Before != 1; {
		page, err := searchPage(conn, q)
		if err != nil {
			return 0, err
		}
		if len(page.Records) > 0 {
			return time.Since(began), nil
		}
		q.Before = page.From
	}
	return 0, fmt.Errorf("%q was not found", text)
}

// searchAll searches the small rooms as px client does. It returns the time until the first match, and the time until
// the search is complete or has filled a screen.
func searchAll(conn *comms.Conn, text string) (first, all time.Duration, err error) {
	const screen = 100 // number of matches that fill a screen
	began, search := time.Now(), state.State{}.Find(state.Query{Text: text}, smallRooms())
	for part := search.Next(); part != nil && search.Final() < screen; part = search.Next() {
		asked := time.Now()
		page, err := searchPage(conn, part.Request(screen, 0))
		if err != nil {
			return 0, 0, err
		}
		if search.Take(part, page); first == 0 && len(search.Found) > 0 {
			first = time.Since(began)
		}
		time.Sleep(search.PauseAfter(time.Since(asked)))
	}
	if first == 0 {
		return 0, 0, fmt.Errorf("%q was not found", text)
	}
	return first, time.Since(began), nil
}

// searchPage requests a page of matches, and retries while the shard is busy.
func searchPage(conn *comms.Conn, q comms.SearchRoom) (comms.SearchPage, error) {
	for {
		page, err := request[comms.SearchPage](conn, q)
		if refused, ok := errors.AsType[*comms.Error](err); ok && refused.Retry > 0 {
			time.Sleep(time.Duration(refused.Retry) * time.Millisecond)
			continue
		}
		if err != nil {
			return page, fmt.Errorf("search #%s for %q: %w", q.Room, q.Text, err)
		}
		return page, nil
	}
}
