package command

import (
	"strings"

	"positivity-exchange/client/command/syntax"
	"positivity-exchange/client/state"
	"positivity-exchange/comms"
)

// runUpload implements /upload. The file replies to the given message, or in the open thread.
func runUpload(p Program, line syntax.Parsed) bool {
	seq, path := syntax.CutNumber(line.Args)
	if seq == 0 {
		thread, ok := threadAddress(p)
		return ok && p.Upload(path, thread)
	}
	original, refused := p.State().ReplyTarget(seq)
	if refused != "" {
		p.Say("%s", refused)
		return false
	}
	return p.Upload(path, p.State().Current().RootOf(comms.Answer{User: original.User, Seq: original.Seq}))
}

// runFiles implements /files, which is a search for the active room's files.
func runFiles(p Program, line syntax.Parsed) bool {
	return p.Search(strings.TrimSpace("has:file "+line.Args), false)
}

// runSave implements /save. It saves the file of the given message, or else of the selected one, or else the newest
// file in the view.
func runSave(p Program, line syntax.Parsed) bool {
	seq, ok := messageNumber(line.Args, defaultFileMessage(p.State()))
	if !ok {
		p.Say("usage: /save, or /save NUMBER with the number that is shown after the file's name")
		return false
	}
	if seq == 0 {
		p.Say("no file among the loaded messages; find older files with /files, then use /save NUMBER")
		return false
	}
	return p.SaveFile(seq)
}

// defaultFileMessage returns the sequence number of the selected message, or else of the newest loaded message that has
// a file, or else 0.
func defaultFileMessage(s state.State) uint64 {
	if s.Chosen != 0 {
		return s.Chosen
	}
	return s.NewestInView(func(l state.Line) bool { return l.HasFile() || len(s.Current().Files(l)) > 0 }).Seq
}
