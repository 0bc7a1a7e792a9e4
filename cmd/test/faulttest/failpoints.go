package faulttest

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
)

// stopPoints are the failpoints at which any process of a run can be stopped; see package shard/failpoint.
var stopPoints = []string{
	"roomlog.append.beforeBegin", "roomlog.append.inTx", "roomlog.append.afterCommit",
	"roomlog.acquire.inTx", "roomlog.acquire.afterCommit", "roomlog.release.inTx", "roomlog.release.afterCommit", "roomlog.beat.inWrite",
}

// migrationPoints are the failpoints at which a machine can be held during its migration. A machine is the first process
// of its PID namespace and cannot stop itself, so the stop action only prints a line, and a delay then holds it.
var migrationPoints = []string{"migration.inCopy", "migration.afterPass", "migration.beforeSwitch", "migration.afterSwitch", "migration.beforeRemoval"}

// scheduledPoints are the stages of sending a scheduled message. They are not among stopPoints, which a run chooses at
// random, because its load schedules nothing.
var scheduledPoints = []string{"scheduled.beforeSending", "scheduled.beforePost", "scheduled.afterPost", "scheduled.afterDelete"}

// failpoints returns the environment variable that configures a process's failpoints. A failpoint stops the process
// once a file with its name exists in folder.
func failpoints(folder string) (env string, err error) {
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return "", err
	}
	env = "PX_FAILPOINTS="
	for _, failpoint := range slices.Concat(stopPoints, scheduledPoints) {
		env += failpoint + "=stop@" + filepath.Join(folder, failpoint) + ";"
	}
	for _, failpoint := range migrationPoints {
		env += fmt.Sprintf("%[1]s=stop@%[2]s;%[1]s=delay:1h@%[2]s.hold;", failpoint, filepath.Join(folder, failpoint))
	}
	return env + slowLogFailpoints(folder) + appendFailpoints(folder), nil
}
