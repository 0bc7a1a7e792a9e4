package botapi

import (
	"encoding/json"
	"strings"

	"positivity-exchange/router/payload"
)

// attachmentsMark is an invisible character that separates a post's message from the text of its message attachments,
// so that an edit can replace either. Clients remove it before they display a message.
const attachmentsMark = "\u2060"

// maxProps limits the memory that parsing message attachments takes.
const maxProps = 512 << 10

// splitText returns the two parts of a stored text.
func splitText(text string) (message, attachments string) {
	message, attachments, _ = strings.Cut("\n"+text, "\n"+attachmentsMark)
	return strings.TrimPrefix(message, "\n"), attachments
}

func joinText(message, attachments string) string {
	if message == "" || attachments == "" {
		return message + attachments
	}
	return message + "\n" + attachments
}

func withoutMark(text string) string { return joinText(splitText(text)) }

func cleanText(text string) string {
	return strings.ReplaceAll(payload.Clean(text), attachmentsMark, "")
}

// composeText returns the text to store for a post whose text was former. What the request omits remains.
func composeText(former string, newMessage *string, props json.RawMessage) (text string, err error) {
	message, attachments := splitText(former)
	replacement, hasList, err := flattenAttachments(props)
	isEcho := false
	if newMessage != nil && *newMessage != message {
		// A bot that sends back a post that it has read has the attachments' text in its message.
		hadMessage := message != ""
		message = cleanText(*newMessage)
		rest, found := cutLines(message, attachments)
		isEcho = found && (rest != "" || !hadMessage) && (hasList || message == joinText(rest, attachments))
		if isEcho {
			message = rest
		} else if strings.Contains("\n"+message, "\n"+attachments) {
			attachments = ""
		}
	}
	hasProps := len(props) > 0 && string(props) != "null"
	if hasList || (hasProps && !isEcho) {
		attachments = replacement
	}
	if attachments == "" || attachments == message {
		return message, err
	}
	return joinText(message, attachmentsMark+attachments), err
}

// cutLines removes the last occurrence of whole lines from text.
func cutLines(text, lines string) (rest string, found bool) {
	start := strings.LastIndex("\n"+text+"\n", "\n"+lines+"\n")
	if start < 0 || lines == "" {
		return text, false
	}
	return joinText(strings.TrimSuffix(text[:start], "\n"), strings.TrimPrefix(text[start+len(lines):], "\n")), true
}

// flattenAttachments returns the text of a post's message attachments, in which many bots put their whole answer.
func flattenAttachments(props json.RawMessage) (text string, hasList bool, err error) {
	if len(props) > maxProps {
		return "", false, badRequest("props can have at most %d KiB", maxProps>>10)
	}
	var parsed struct{ Attachments []json.RawMessage }
	if json.Unmarshal(props, &parsed) != nil { // Props can have any form.
		return "", false, nil
	}
	var objects [][]byte
	for _, attachment := range parsed.Attachments {
		objects = append(objects, attachment)
	}
	text, err = payload.Flatten(objects, "", func(text string) string { return text })
	if err != nil {
		return "", false, badRequest("cannot read the attachments: %v", err)
	}
	return strings.Trim(cleanText(text), "\n"), parsed.Attachments != nil, nil
}
