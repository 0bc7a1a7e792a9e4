package plain

import (
	"strings"

	"positivity-exchange/client/command"
	"positivity-exchange/client/textio"
	"positivity-exchange/comms"
)

// handleLine posts an input line or runs its command.
func (p *lineClient) handleLine(line textio.InputLine) {
	p.linesRead = line.Number
	isCommand := strings.HasPrefix(line.Text, "/") && !strings.HasPrefix(line.Text, "//")
	switch {
	case p.dropNextLine:
		p.dropNextLine, p.skippedLine = false, line.Number
		if !comms.IsBlank(line.Text) {
			p.Say("that line was dropped, because you may have meant it for the previous room; what you write next goes to %s", p.st.Label(p.st.Active))
		}
	case comms.IsBlank(line.Text):
	case line.Part == 0 && line.More && isCommand:
		// The rest of the command would be posted to the active room, for which it may not be meant.
		p.skippedLine, p.failed = line.Number, true
		p.Say("line %d of the input was not sent: the command exceeds the message size limit", line.Number)
	case line.Number == p.skippedLine:
	case line.Part > 0 && strings.HasPrefix(line.Text, "/"):
		command.Run(p, "/"+line.Text) // this part continues a long message; doubling its leading slash keeps it from being a command
	default:
		command.Run(p, line.Text)
	}
}
