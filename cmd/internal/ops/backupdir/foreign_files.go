package backupdir

import (
	"bytes"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"

	"positivity-exchange/cmd/internal/machine"
)

// checkNoForeignFile returns an error if the backup would replace a file that no backup has written.
func (b *backup) checkNoForeignFile() error {
	var foreign []string
	today := "rooms-" + time.Now().Format("Mon")
	for _, name := range []string{today + ".jsonl", today + firstSuffix, incompleteExport, newExport, newExport + ".part"} {
		if exists(b.path(name)) && !startsLikeExport(b.path(name)) && !exists(b.path(name+secretSuffix)) {
			foreign = append(foreign, name)
		}
	}
	hasBackups := len(b.exports(weekdayExports, incompleteExport)) > 0
	for _, name := range []string{"px.conf", machine.FileName, unusedFiles} {
		isReplaced := name != "px.conf" || b.Config != nil
		if isReplaced && !hasBackups && exists(b.path(name)) && !b.isOwnSecret() {
			foreign = append(foreign, name)
		}
	}
	if len(foreign) > 0 {
		return fmt.Errorf("the backup would replace %s, which px has not written: move that file, or use another directory", b.path(foreign[0]))
	}
	return nil
}

// startsLikeExport reports whether a file is an export, or the beginning of one.
func startsLikeExport(path string) bool {
	const start = `{"px_export":`
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	found, err := io.ReadAll(io.LimitReader(f, int64(len(start))))
	return err == nil && strings.HasPrefix(start, string(found))
}

// isOwnSecret reports whether the file "secret" has the secret of the cluster, or that of an export.
func (b *backup) isOwnSecret() bool {
	found, err := os.ReadFile(b.path("secret"))
	if err != nil {
		return false
	}
	if current, _ := b.Secret(); strings.TrimSpace(current) == string(bytes.TrimSpace(found)) {
		return true
	}
	isCopy := func(secret fs.FileInfo) bool {
		own, err := os.ReadFile(b.path(secret.Name()))
		return err == nil && bytes.Equal(own, found)
	}
	return slices.ContainsFunc(b.exports("*"+secretSuffix), isCopy)
}

// saveSecret writes an export's secret, and the file "secret" unless that is another program's.
func (b *backup) saveSecret(export, secret string, isForeign bool) error {
	if err := machine.WriteFile(b.home, export+secretSuffix, secret); err != nil {
		return err
	}
	if isForeign {
		b.note("px leaves %s as it is, because no export there has that secret; this export's is in %s", b.path("secret"), export+secretSuffix)
		return nil
	}
	return machine.WriteFile(b.home, "secret", secret)
}
