// Package poll lets clients and bots that know nothing of polls take part in them. A poll is an ordinary message of this
// form, and a vote is a reaction with an answer's emoji:
//
//	📊 Poll: Where do we eat?
//	1️⃣ Pizza
//	2️⃣ Sushi
package poll

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

const (
	// Prefix starts every poll. It keeps an ordinary numbered list from becoming one.
	Prefix = "📊 Poll: "

	maxAnswers = 10
	maxBytes   = 2000 // A poll fits into one record, even as a reply.

	keycap = "\u20e3"
	// colour selects the coloured form of an emoji. Reactions are stored without it.
	colour = "\ufe0f"
)

// Poll is a question with its answers. Each is one line.
type Poll struct {
	Question string
	Answers  []string
}

// Emoji returns the reaction that votes for the answer with index i.
func Emoji(i int) string {
	if i == maxAnswers-1 {
		return "🔟"
	}
	return fmt.Sprint(i+1, keycap)
}

// colouredEmoji returns Emoji as keyboards write it.
func colouredEmoji(i int) string { return strings.Replace(Emoji(i), keycap, colour+keycap, 1) }

// Parse returns the poll that is a message's entire text. For any other text, it returns the zero Poll and false.
func Parse(text string) (p Poll, ok bool) {
	rest, ok := strings.CutPrefix(text, Prefix)
	if !ok || len(text) > maxBytes {
		return Poll{}, false
	}
	lines := strings.Split(strings.TrimRight(rest, "\n"), "\n")
	p.Question = strings.TrimSpace(lines[0])
	for i, line := range lines[1:] {
		emoji, answer, _ := strings.Cut(line, " ")
		if emoji != Emoji(i) && emoji != colouredEmoji(i) {
			return Poll{}, false
		}
		p.Answers = append(p.Answers, strings.TrimSpace(answer))
	}
	if p.Check() != nil {
		return Poll{}, false
	}
	return p, true
}

// Check returns an error for the user if the poll is incomplete or too large.
func (p Poll) Check() error {
	switch {
	case p.Question == "":
		return errors.New("a poll requires a question")
	case len(p.Answers) < 2, len(p.Answers) > maxAnswers, slices.Contains(p.Answers, ""):
		return fmt.Errorf("a poll requires 2 to %d answers", maxAnswers)
	case len(p.String()) > maxBytes:
		return fmt.Errorf("a poll can have at most %d bytes; shorten its question or answers", maxBytes)
	}
	return nil
}

// String returns the text of the poll's message.
func (p Poll) String() string {
	lines := []string{Prefix + p.Question}
	for i, answer := range p.Answers {
		lines = append(lines, colouredEmoji(i)+" "+answer)
	}
	return strings.Join(lines, "\n")
}

// AnswerFor returns the answer for which a reaction votes, or "" if the reaction is no vote.
func (p Poll) AnswerFor(emoji string) string {
	for i, answer := range p.Answers {
		if Emoji(i) == emoji {
			return answer
		}
	}
	return ""
}
