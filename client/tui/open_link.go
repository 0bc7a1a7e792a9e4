package tui

import (
	"context"
	"net/url"
	"os"
	"os/exec"
	"runtime"
	"strings"

	"positivity-exchange/client/filetransfer"
	"positivity-exchange/client/markup"
	"positivity-exchange/client/state"
	"positivity-exchange/client/textio"
	"positivity-exchange/comms/textformat"
)

// Another user has chosen what is opened, and the system's opener runs programs for some URL schemes and file types. It
// therefore gets only web links, and files that pass filetransfer.IsViewable.

// openSelected opens what the selected message offers: a linked message, or else its files, or else its first web link.
// Without a desktop, it only saves the files or copies the links.
func (a *app) openSelected() {
	l, isSelected := a.st.SelectedMessage()
	switch link := webLinkIn(l); {
	case !isSelected:
		a.Say("select a message first%s", a.view().Hint("; ", "choose-older", "selects"))
	case permalinkIn(l) != "":
		a.chat.FollowLink(permalinkIn(l), a.Show)
	case a.hasFiles(l):
		a.chat.SaveThen(l.Seq, a.openFile)
	case link == nil || !a.hasDesktop():
		a.copyLinks()
	default:
		a.Say("opening %s", textio.OneLine(link.host))
		a.startOpener(link.written)
	}
}

// openHint describes what openSelected does, or else how to copy the message's links.
func (a *app) openHint(l state.Line) string {
	switch link := webLinkIn(l); {
	case permalinkIn(l) != "":
		return a.view().Hint(" · ", "open-link", "follows the link")
	case a.hasFiles(l) && !a.opts.Remote:
		return a.view().Hint(" · ", "open-link", "opens the file")
	case link != nil && !a.opts.Remote:
		return a.view().Hint(" · ", "open-link", "opens "+textio.OneLine(link.host))
	case len(textformat.Parse(l.Text()).Links) > 0:
		return a.view().Hint(" · ", "copy-links", "copies links")
	}
	return ""
}

func (a *app) hasFiles(l state.Line) bool { return l.HasFile() || len(a.st.Current().Files(l)) > 0 }

// webLink is an http or https link.
type webLink struct {
	host    string
	written string // url.URL.String would decode some escapes, and so lead to another page
}

// webLinkIn returns the first http or https link in the first part of a message, or nil.
func webLinkIn(l state.Line) *webLink {
	for _, target := range textformat.Parse(l.Text()).Links {
		link, err := url.Parse(target.URL)
		if err != nil || link.Host == "" || strings.ContainsFunc(target.URL, markup.Hidden) {
			continue
		}
		if link.Scheme == "https" || link.Scheme == "http" {
			return &webLink{link.Host, target.URL}
		}
	}
	return nil
}

// hasDesktop reports whether a window that this process opens appears on the user's own screen.
func (a *app) hasDesktop() bool {
	if a.opts.Remote || os.Getenv("SSH_CONNECTION") != "" {
		return false
	}
	return runtime.GOOS == "darwin" || runtime.GOOS == "windows" || os.Getenv("DISPLAY")+os.Getenv("WAYLAND_DISPLAY") != ""
}

// openFile opens a file that has just been saved.
func (a *app) openFile(path string) {
	switch {
	case !a.hasDesktop():
	case filetransfer.IsViewable(path):
		a.startOpener(path)
	default:
		a.Say("saved, but not opened: px opens only pictures, recordings and PDF files")
	}
}

// startOpener passes a URL or an absolute path to the system's opener, as one argument. The opener may become the
// browser, so it outlives the client.
func (a *app) startOpener(target string) {
	cmd := exec.Command("xdg-open", target)
	switch runtime.GOOS {
	case "darwin":
		cmd = exec.Command("open", target)
	case "windows":
		cmd = exec.Command("rundll32", "url.dll,FileProtocolHandler", target)
	}
	cmd.SysProcAttr = withoutTerminal()
	a.effects.Start(func(ctx context.Context) func() {
		result := make(chan error, 1)
		go func() { result <- cmd.Run() }()
		select {
		case err := <-result:
			if err != nil {
				return func() { a.chat.Fail("not opened: %s failed: %v", cmd.Args[0], err) }
			}
		case <-ctx.Done():
		}
		return nil
	})
}
