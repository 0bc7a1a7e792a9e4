package shard

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"positivity-exchange/comms"
	"positivity-exchange/comms/server/filestore"
	"positivity-exchange/comms/server/filestore/s3store/s3test"
	"positivity-exchange/membership"
	"positivity-exchange/resources/testkit/testlevel"
	"positivity-exchange/shard/roomlog"
	"positivity-exchange/shard/roomlog/memlog"
	"positivity-exchange/shard/roomlog/transfer"
)

// These tests run the bulk jobs on files, of which only the sweep is in this package, against a bucket that misbehaves.

// bucketLog is a log with two files in #go, and a bucket.
type bucketLog struct {
	roomlog.Log
	t      *testing.T
	s3     *s3test.Memory
	files  *filestore.Tiered
	backup filestore.Dir
	posted []roomlog.Attachment
}

func (l *bucketLog) Files() filestore.Store { return l.files }
func (l *bucketLog) PredatesFiles() bool    { return false }

func (l *bucketLog) must(err error) {
	l.t.Helper()
	if err != nil {
		l.t.Fatal(err)
	}
}

// resetFiles leaves the messages without files, like an import.
func (l *bucketLog) resetFiles() {
	l.files = &filestore.Tiered{Embedded: filestore.Dir{Path: l.t.TempDir()}, Bucket: l.s3.Bucket(), Identity: l.Identity}
	start := time.Now()
	l.files.Clock = func() time.Time { return start } // No node would end the probation that follows a pause.
}

func newBucketLog(t *testing.T) *bucketLog {
	l := &bucketLog{Log: memlog.NewStore().Open(), t: t, s3: s3test.NewMemory(t), backup: filestore.Dir{Path: t.TempDir()}}
	l.resetFiles()
	ctx, partition := t.Context(), membership.Partition("go")
	records := []roomlog.Record{{Room: "go", Kind: roomlog.KindCreated}}
	for i, text := range []string{"the first file", "the second file"} {
		file := comms.File{Name: "a.txt", Size: int64(len(text)), SHA256: fmt.Sprintf("%x", sha256.Sum256([]byte(text)))}
		id, content := fmt.Sprint("m", i), comms.JoinContent(file.Content(), file.Fields())
		records = append(records, roomlog.Record{Room: "go", Seq: uint64(i + 1), Kind: roomlog.KindAnswer, User: "ada", ID: id, Content: content})
		l.must(l.files.Put(ctx, filestore.KeyOf("go", "ada", id, file.SHA256), file.Size, strings.NewReader(text)))
	}
	owner, err := l.Acquire(ctx, partition, roomlog.Owner{}, roomlog.Owner{Epoch: 1, Name: "s1", Boot: "b"})
	l.must(cmp.Or(err, l.Append(ctx, partition, owner.Epoch, records), l.SetVersion(ctx, roomlog.Version8)))
	l.posted, err = roomlog.Attachments(ctx, l, partition, "go")
	l.must(err)
	return l
}

func allPartitions() transfer.Options { return transfer.Options{Partitions: membership.Partitions} }

func (l *bucketLog) move(target filestore.Tier) (transfer.FileReport, error) {
	move, err := l.files.BeginMove(l.t.Context(), target, func() {})
	if err != nil || move == nil {
		return transfer.FileReport{}, err
	}
	mover := transfer.FileMover{
		Log: l, Move: move, Partitions: membership.Partitions, Partition: membership.Partition, Progress: func(_, _ uint64) {},
	}
	return mover.Run(l.t.Context())
}

func (l *bucketLog) export() (transfer.FileReport, error) {
	return transfer.ExportFiles(l.t.Context(), l, l.backup, allPartitions())
}

// restore takes the steps of px import --files.
func (l *bucketLog) restore() (transfer.FileReport, error) {
	ctx := l.t.Context()
	if _, err := l.files.BeginMove(ctx, filestore.TierS3, func() {}); err != nil {
		return transfer.FileReport{}, err
	}
	report, err := transfer.ImportFiles(ctx, l, l.backup, allPartitions())
	if err != nil {
		return report, err
	}
	names, err := transfer.OtherFolders(ctx, l)
	if err == nil {
		err = report.RecoverFrom(ctx, l, names)
	}
	return report, err
}

func (l *bucketLog) succeed(report transfer.FileReport, err error) {
	l.t.Helper()
	if err != nil || len(report.Lost) > 0 {
		l.t.Fatalf("got %v and the losses %v, want success", err, report.Lost)
	}
}

func (l *bucketLog) placement() filestore.Placement {
	p, _, err := l.files.Embedded.Placement(l.t.Context())
	l.must(err)
	return p
}

func (l *bucketLog) folder() filestore.Store { return l.files.Bucket.Folder(l.placement().Folder) }

// lacking returns the messages whose file a store does not serve intact.
func (l *bucketLog) lacking(store filestore.Store) []roomlog.Attachment {
	return slices.DeleteFunc(slices.Clone(l.posted), func(a roomlog.Attachment) bool {
		return filestore.CopyVerified(l.t.Context(), io.Discard, store, a.Key, a.File) == nil
	})
}

// badAnswer replaces a response, or returns nil if it does not apply to the request.
type badAnswer func(r *http.Request, serve func() *http.Response) *http.Response

func refusing(status int, code string) badAnswer {
	return func(r *http.Request, _ func() *http.Response) *http.Response { return s3test.Refuse(r, status, code) }
}

// omitting removes the entries that match from a listing.
func omitting(pattern string) badAnswer {
	entry, unwanted := regexp.MustCompile(`(?s)<Contents>.*?</Contents>|<CommonPrefixes>.*?</CommonPrefixes>`), regexp.MustCompile(pattern)
	return func(r *http.Request, serve func() *http.Response) *http.Response {
		if !r.URL.Query().Has("list-type") {
			return nil
		}
		body, _ := io.ReadAll(serve().Body)
		return s3test.Respond(r, http.StatusOK, entry.ReplaceAllStringFunc(string(body), func(text string) string {
			if unwanted.MatchString(text) {
				return ""
			}
			return text
		}))
	}
}

func badAnswers() map[string]badAnswer {
	return map[string]badAnswer{
		"empty listing":         omitting(`.`),
		"listing without files": omitting(`/go/`),
		"partial listing":       omitting(`<Size>14</Size>`),
		"403":                   refusing(http.StatusForbidden, "AccessDenied"),
		"500":                   refusing(http.StatusInternalServerError, "InternalError"),
		"foreign 404": func(r *http.Request, _ func() *http.Response) *http.Response {
			return s3test.Respond(r, http.StatusNotFound, "404 page not found\n")
		},
		"truncated body": func(r *http.Request, serve func() *http.Response) *http.Response {
			if r.Method != http.MethodGet {
				return nil
			}
			response := serve()
			body, _ := io.ReadAll(response.Body)
			response.Body = io.NopCloser(io.MultiReader(bytes.NewReader(body[:len(body)/2]), iotest.ErrReader(io.ErrUnexpectedEOF)))
			return response
		},
	}
}

// bulkJob is an operation on all files.
type bulkJob struct {
	prepare     func(*bucketLog)
	run         func(*bucketLog) (transfer.FileReport, error)
	destination func(*bucketLog) filestore.Store // which has all files after a success
	mayMiss     bool                             // a bad listing can hide the only copy from the job
}

func bulkJobs() map[string]bulkJob {
	inS3 := func(l *bucketLog) { l.succeed(l.move(filestore.TierS3)) }
	return map[string]bulkJob{
		"move s3": {
			prepare:     func(*bucketLog) {},
			run:         func(l *bucketLog) (transfer.FileReport, error) { return l.move(filestore.TierS3) },
			destination: (*bucketLog).folder,
		},
		"move embedded": {
			prepare:     inS3,
			run:         func(l *bucketLog) (transfer.FileReport, error) { return l.move(filestore.TierEmbedded) },
			destination: func(l *bucketLog) filestore.Store { return l.files.Embedded },
		},
		"backup": {prepare: inS3, run: (*bucketLog).export, destination: func(l *bucketLog) filestore.Store { return l.backup }},
		"restore": {
			prepare: func(l *bucketLog) { // One file is only in the old folder.
				l.succeed(l.export())
				l.must(l.backup.Delete(l.t.Context(), l.posted[0].Key))
				inS3(l)
				l.resetFiles()
			},
			run: (*bucketLog).restore, destination: (*bucketLog).folder, mayMiss: true,
		},
		"sweep": {
			prepare: func(l *bucketLog) {
				inS3(l)
				l.must(l.files.Put(l.t.Context(), filestore.KeyOf("go", "ada", "orphan", ""), 1, strings.NewReader("x")))
			},
			run: func(l *bucketLog) (transfer.FileReport, error) {
				return transfer.FileReport{}, sweepFiles(l.t.Context(), l, -time.Minute, roomlog.Files(l).Delete, func(int) bool { return true })
			},
			destination: (*bucketLog).folder,
		},
	}
}

// spread decides which requests after the first bad answer get it too.
type spread func(first, later *http.Request) bool

func spreads() map[string]spread {
	return map[string]spread{
		"once":       func(_, _ *http.Request) bool { return false },
		"one object": func(first, later *http.Request) bool { return first.URL.Path == later.URL.Path },
		"outage":     func(_, _ *http.Request) bool { return true },
	}
}

// spoil gives a bad answer to the request with this index among those to which it applies. end stops that, and reports
// whether there was such a request.
func (l *bucketLog) spoil(answer badAnswer, index int, spreads spread) (end func() bool) {
	var mu sync.Mutex
	var first *http.Request
	intercept := func(r *http.Request, serve func() *http.Response) *http.Response {
		bad := answer(r, serve) // Only reads reach the server here.
		if bad == nil {
			return serve()
		}
		mu.Lock()
		index--
		if index == -1 {
			first = r
		}
		isSpoiled := first == r || (first != nil && spreads(first, r))
		mu.Unlock()
		if !isSpoiled {
			return serve()
		}
		return bad
	}
	l.s3.Intercept.Store(&intercept)
	return func() bool {
		l.s3.Intercept.Store(nil)
		return first != nil
	}
}

func TestLongBulkJobsSurviveEveryBadAnswer(t *testing.T) {
	testlevel.Long(t)
	t.Parallel()
	tryBulkJobs(t, 0, math.MaxInt)
}

func TestBulkJobsSurviveSomeBadAnswers(t *testing.T) {
	t.Parallel()
	tryBulkJobs(t, 1, 2)
}

// tryBulkJobs gives each job each bad answer at the requests from index start up to, but excluding, end.
func tryBulkJobs(t *testing.T, start, end int) {
	for jobName, job := range bulkJobs() {
		for answerName, answer := range badAnswers() {
			t.Run(jobName+"/"+answerName, func(t *testing.T) {
				t.Parallel()
				runs := 0
				for spreadName, spread := range spreads() {
					for index, hasMore := start, true; hasMore && index < end; index++ {
						synctest.Test(t, func(t *testing.T) {
							defer func() {
								if t.Failed() {
									t.Logf("at request %d, %s", index, spreadName)
								}
							}()
							hasMore = tryBulkJob(newBucketLog(t), job, answer, index, spread)
						})
						runs++
					}
				}
				t.Log(runs, "runs")
			})
		}
	}
}

// tryBulkJob reports whether the job has made enough requests to get the bad answer.
func tryBulkJob(l *bucketLog, job bulkJob, answer badAnswer, index int, spread spread) bool {
	job.prepare(l)
	end := l.spoil(answer, index, spread)
	report, err := job.run(l)
	wasSpoiled := end()
	for _, f := range report.Lost {
		if !errors.Is(f.Err, filestore.ErrUnreadable) && !job.mayMiss {
			l.t.Errorf("an intact file is reported as lost: %v", f)
		}
	}
	if err == nil {
		for _, a := range l.lacking(job.destination(l)) {
			if !slices.ContainsFunc(report.Lost, func(f transfer.FileFault) bool { return f.Key == a.Key }) {
				l.t.Errorf("the job has succeeded without the file of message %d, and does not name it", a.Seq)
			}
		}
	}
	if lacking := l.lacking(l.files); len(lacking) > 0 && !job.mayMiss {
		l.t.Errorf("%d files are not served after the bucket has recovered", len(lacking))
	}
	l.succeed(job.run(l)) // px advises a repeat.
	if n := len(l.lacking(job.destination(l))) + len(l.lacking(l.files)); n > 0 {
		l.t.Errorf("%d files are missing after a repeat", n)
	}
	if keys, err := l.files.List(l.t.Context(), ""); err != nil || len(keys) != len(l.posted) {
		l.t.Errorf("the cluster has %d files, %v; want %d", len(keys), err, len(l.posted))
	}
	return wasSpoiled
}

// breakObject makes reads of a file fail until it is written again.
func (l *bucketLog) breakObject(key filestore.Key) {
	intercept := func(r *http.Request, serve func() *http.Response) *http.Response {
		if !strings.HasSuffix(r.URL.Path, key.Hash) {
			return serve()
		}
		if r.Method == http.MethodPut {
			l.s3.Intercept.Store(nil)
			return serve()
		}
		return s3test.Refuse(r, http.StatusForbidden, "InvalidObjectState")
	}
	l.s3.Intercept.Store(&intercept)
}

func TestUnreadableObjectIsSkippedAndReplaced(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l := newBucketLog(t)
		l.succeed(l.export())
		complete := l.backup
		l.backup = filestore.Dir{Path: t.TempDir()}
		l.succeed(l.move(filestore.TierS3))
		l.breakObject(l.posted[0].Key)
		if report, err := l.export(); err != nil || len(report.Lost) != 1 || len(l.lacking(l.backup)) != 1 {
			t.Errorf("the backup returned %+v, %v; want one file and one loss", report, err)
		}
		l.succeed(transfer.ImportFiles(t.Context(), l, complete, allPartitions()))
		if lacking := l.lacking(l.files); len(lacking) > 0 {
			t.Errorf("the import has not replaced %v", lacking)
		}
	})
}

func TestFolderIsKeptUntilItsLossesAreAccepted(t *testing.T) {
	t.Parallel()
	for name, lose := range map[string]func(context.Context, *bucketLog){
		"unreadable": func(_ context.Context, l *bucketLog) { l.breakObject(l.posted[0].Key) },
		"missing":    func(ctx context.Context, l *bucketLog) { l.must(l.folder().Delete(ctx, l.posted[0].Key)) },
		"damaged": func(ctx context.Context, l *bucketLog) {
			l.must(l.folder().Put(ctx, l.posted[0].Key, 1, strings.NewReader("x")))
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, l := t.Context(), newBucketLog(t)
				l.succeed(l.move(filestore.TierS3))
				lose(ctx, l)
				if report, err := l.move(filestore.TierEmbedded); err != nil || len(report.Lost) != 1 {
					t.Fatalf("the move returned %+v, %v; want one loss", report, err)
				}
				if target, err := l.files.UnfinishedMove(ctx); target != filestore.TierEmbedded {
					t.Fatalf("the unfinished move is %q, %v", target, err)
				}
				report, err := transfer.CheckFiles(ctx, l, allPartitions(), transfer.CheckContent)
				l.must(cmp.Or(err, transfer.AcceptLosses(ctx, l, report)))
				l.succeed(l.move(filestore.TierEmbedded))
				if folder := l.placement().Folder; folder != "" {
					t.Errorf("the cluster still uses %s", folder)
				}
				l.succeed(l.export())
			})
		})
	}
}

func TestAcceptedLossCoversNoOtherFailure(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		ctx, l := t.Context(), newBucketLog(t)
		l.succeed(l.export())
		complete, key := l.backup, l.posted[0].Key
		l.backup = filestore.Dir{Path: t.TempDir()}
		l.succeed(l.move(filestore.TierS3))
		loseAndAccept := func() {
			l.must(l.folder().Delete(ctx, key))
			report, err := transfer.CheckFiles(ctx, l, allPartitions(), transfer.CheckContent)
			l.must(cmp.Or(err, transfer.AcceptLosses(ctx, l, report)))
		}
		loseAndAccept()
		l.succeed(transfer.ImportFiles(ctx, l, complete, allPartitions()))
		if accepted := l.placement().Accepted; len(accepted) > 0 {
			t.Errorf("after the import, the accepted losses are %v", accepted)
		}
		loseAndAccept()
		content, err := complete.Open(ctx, key)
		l.must(err)
		defer content.Close()
		l.must(l.folder().Put(ctx, key, l.posted[0].File.Size, content))
		l.succeed(l.export())
		if accepted := l.placement().Accepted; len(accepted) > 0 {
			t.Errorf("after a backup has read the file, the accepted losses are %v", accepted)
		}
		l.backup = filestore.Dir{Path: t.TempDir()}
		loseAndAccept()
		l.breakObject(key)
		if report, err := l.export(); err != nil || len(report.Lost) != 1 {
			t.Errorf("the backup returned %+v, %v; want the unreadable file as a loss", report, err)
		}
	})
}
