// Package routercache reads and writes the file in which a session saves the routers that it has learned of.
package routercache

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"

	"positivity-exchange/resources/atomicfile"
)

// File is the content of the file client.Options.RouterCache.
type File struct {
	Cluster string   `json:"cluster"`         // empty if only sessions with the cluster secret have written the file
	Routers []string `json:"routers"`         // sorted
	Given   []string `json:"given,omitempty"` // the routers that the application named; missing in files of earlier releases
}

// Read returns the content of a file. A missing or damaged file is empty.
func Read(path string) File {
	var f File
	if b, err := os.ReadFile(path); err != nil || json.Unmarshal(b, &f) != nil {
		return File{}
	}
	return f
}

// Write replaces the file atomically. Several processes may do so at once.
func (f File) Write(path string) error {
	b, err := json.Marshal(f)
	if err != nil {
		return err
	}
	dir := filepath.Dir(path)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	tmp, err := atomicfile.WriteTemp(dir, "new-*", string(b)+"\n")
	if err != nil {
		return err
	}
	if err := os.Rename(tmp, path); err != nil {
		return errors.Join(err, os.Remove(tmp))
	}
	return nil
}
