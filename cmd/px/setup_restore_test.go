package main

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/urfave/cli/v2"

	"positivity-exchange/cmd/internal/cmdline"
	"positivity-exchange/cmd/internal/machine"
)

func dirWith(t *testing.T, files map[string]string) string {
	dir := t.TempDir()
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestRestoreChoosesTheNewestUsableExport(t *testing.T) {
	t.Parallel()
	truncated := func(time int) string {
		return fmt.Sprintf(`{"px_export":1,"log":"a","partitions":271}`+"\n"+`{"seq":1,"time":%d}`+"\n", time)
	}
	const end = `{"total":true}`
	dir := dirWith(t, map[string]string{
		"rooms-Mon.jsonl": truncated(2) + end, "rooms-Mon.jsonl.secret": "", "rooms-Sun.jsonl": truncated(1) + end,
		"rooms-Tue.jsonl": truncated(3), "incomplete.jsonl": truncated(4) + end, "secret": "",
	})
	tied := dirWith(t, map[string]string{
		"rooms-Fri.jsonl": truncated(9) + end, "rooms-Sat.jsonl": truncated(9) + end, "secret": "",
	})
	if err := os.Chtimes(tied+"/rooms-Fri.jsonl", time.Time{}, time.Now().AddDate(0, 0, -1)); err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]string{
		tied:                      "rooms-Sat.jsonl secret",
		dir:                       "rooms-Mon.jsonl rooms-Mon.jsonl.secret",
		dir + "/incomplete.jsonl": "incomplete.jsonl secret",
		dir + "/rooms-Tue.jsonl":  "--restore",
		dir + "/typo":             "no such file",
		t.TempDir():               "no usable export",
		dirWith(t, map[string]string{"rooms.jsonl": truncated(1) + end}): "lacks the cluster secret",
	} {
		found, err := findBackup(path, io.Discard)
		if got := fmt.Sprintln(filepath.Base(found.export), filepath.Base(found.secret), err); !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", path, got, want)
		}
	}
}

func TestRestoreRejectsRoomsOtherThanItsOwn(t *testing.T) {
	t.Parallel()
	from := backup{export: "rooms.jsonl"}
	for _, c := range []struct {
		files                map[string]string
		isImported, rejected bool
	}{
		{files: map[string]string{"secret": ""}},
		{files: map[string]string{"cluster.json": "", restoreMarker: ""}},
		{files: map[string]string{"cluster.json": "", restoreMarker: from.String()}, isImported: true},
		{files: map[string]string{"cluster.json": "", restoreMarker: "another export"}, rejected: true},
		{files: map[string]string{"cluster.json": ""}, rejected: true},
		{files: map[string]string{"machine.json": ""}, rejected: true},
	} {
		isImported, err := checkRestoreTarget(dirWith(t, c.files), from)
		if isImported != c.isImported || (err != nil) != c.rejected {
			t.Errorf("%+v: got %t, %v", c, isImported, err)
		}
	}
}

func TestRestoreAdoptsThePortableSettings(t *testing.T) {
	const web = "PX_WEB_URL=http://a.example\nWEB_OPTIONS=--listen=:1\n"
	url, options, single := setting{"PX_WEB_URL", "http://a.example"}, setting{"WEB_OPTIONS", "--listen=:1"}, singleShardSetting()
	for _, c := range []struct {
		saved, flags, problem string
		own                   unitConfig
		inherited             machine.Settings
		want                  []setting
	}{
		{saved: web + "TZ=UTC\nPX_DATA=/a\nPX_SECRET=a\nPX_STORE=a\nNATS_CA=/a", want: []setting{url, {"TZ", "UTC"}, options, single}},
		{saved: web + "TZ=UTC", own: unitConfig{"TZ": "CET"}, want: []setting{url, options, single}},
		{saved: web + "ROUTER_OPTIONS=--listen :2", want: []setting{url, {"ROUTER_OPTIONS", "--listen :2"}, options}},
		{saved: web + "PX_JOIN=pxjoin_a", want: []setting{single, url, options}},
		{saved: web + "MACHINE_OPTIONS=--machine 10.0.0.1 --retention 9d",
			want: []setting{{"MACHINE_OPTIONS", "--retention=9d"}, url, options}},
		{saved: web, flags: "--url http://b.example", want: []setting{options, {url.name, "http://b.example"}, single}},
		{saved: web + "PX_OLD_URL=http://b.example", flags: "--url http://b.example",
			want: []setting{options, {url.name, "http://b.example"}, single}},
		{saved: web + "PX_OLD_URL=http://b.example", flags: "--url http://a.example/",
			want: []setting{{"PX_OLD_URL", "http://b.example"}, options, url, single}},
		{saved: web, inherited: machine.Settings{"retention": "9d", "rooms": "[]"},
			want: []setting{{"PX_RETENTION", "9d"}, url, options, single}},
		{saved: web + "PX_RETENTION=off", inherited: machine.Settings{"retention": "9d"},
			want: []setting{{"PX_RETENTION", "off"}, url, options, single}},
		{saved: web, flags: "--listen :2", want: []setting{url, {options.name, "--listen :2"}, single}},
		{flags: "--url http://a.example", want: []setting{url, {options.name, "--listen :80"}, single}},
		{problem: "as in --url"},
		{saved: web + "PX_TLS_KEY=/no/key\nSHARD_OPTIONS=--rooms /no/rooms", problem: "/no/key (--tls-key), /no/rooms (--rooms)."},
		{saved: web, own: unitConfig{"PX_JOIN": "pxjoin_a"}, problem: "remove the join token"},
	} {
		config, err := cmdline.ReadEnvFile("../../resources/package/px.conf")
		if err != nil {
			t.Fatal(err)
		}
		for name, value := range c.own {
			config[name] = value
		}
		path := filepath.Join(t.TempDir(), "missing")
		if c.saved != "" {
			path = writeEnvFile(t, c.saved)
		}
		if c.inherited != nil {
			state := machine.State{Name: "a", Roster: machine.NewRoster("a", "10.0.0.1:8080"), Settings: c.inherited}
			if err := state.Save(filepath.Dir(path)); err != nil {
				t.Fatal(err)
			}
		}
		got, err := runSetupStep(t, c.flags, func(ctx *cli.Context) ([]setting, error) {
			ctx.App.ErrWriter = io.Discard
			return restoreSettings(ctx, config, path)
		})
		if (err == nil) != (c.problem == "") || err != nil && !strings.Contains(err.Error(), c.problem) {
			t.Errorf("%+v: got the error %v", c, err)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
