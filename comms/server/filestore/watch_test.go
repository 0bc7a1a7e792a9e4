package filestore_test

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"positivity-exchange/comms/server/filestore"
	"positivity-exchange/comms/server/filestore/s3store/s3test"
	"positivity-exchange/resources/testkit/testlevel"
)

// machine is a process with a router and two shards.
type machine struct {
	*filestore.Tiered
	health atomic.Pointer[filestore.Health]
	stop   func()
}

// watchedCluster has machines that share their embedded store, and count their requests.
type watchedCluster struct {
	t                *testing.T
	s3               *s3test.Memory
	machines         []*machine
	requests, writes atomic.Int64
	refuses          atomic.Pointer[func(*http.Request) bool]
}

func startWatchedCluster(t *testing.T) *watchedCluster {
	c := &watchedCluster{t: t, s3: s3test.NewMemory(t)}
	intercept := func(r *http.Request, serve func() *http.Response) *http.Response {
		c.requests.Add(1)
		if r.Method == http.MethodPut {
			c.writes.Add(1)
		}
		if refuses := c.refuses.Load(); refuses != nil && (*refuses)(r) {
			return s3test.Refuse(r, http.StatusForbidden, "AccessDenied")
		}
		return serve()
	}
	c.s3.Intercept.Store(&intercept)
	command := newTiered(t)
	command.Bucket = c.s3.Bucket()
	beginMove(t, command, filestore.TierS3)
	for _, place := range []string{"", "second", "third"} {
		c.machines = append(c.machines, c.start(restarted(command, place), c.s3))
		time.Sleep(4 * time.Second)
	}
	time.Sleep(5 * time.Minute)
	return c
}

func (c *watchedCluster) start(s *filestore.Tiered, s3 *s3test.Memory) *machine {
	bucket := s3.Bucket()
	s.Bucket, s.Clock = bucket, bucket.Clock
	return c.resume(s)
}

func (c *watchedCluster) resume(s *filestore.Tiered) *machine {
	ctx, cancel := context.WithCancel(c.t.Context())
	var running sync.WaitGroup
	m := &machine{Tiered: s, stop: func() {
		cancel()
		running.Wait()
	}}
	for range 3 {
		running.Go(func() { s.Watch(ctx, func(h filestore.Health) { m.health.Store(&h) }) })
	}
	running.Go(func() { s.KeepMeasuring(ctx) })
	c.t.Cleanup(m.stop)
	return m
}

func (c *watchedCluster) expectHealthy() {
	c.t.Helper()
	for i, m := range c.machines {
		if h := m.health.Load(); h.Claim != nil || h.IsSplit || len(h.Refusals) > 0 {
			c.t.Errorf("machine %d reports %+v", i, *h)
		}
	}
}

func (c *watchedCluster) countFor(d time.Duration) (requests, writes int64) {
	requests, writes = c.requests.Load(), c.writes.Load()
	time.Sleep(d)
	return c.requests.Load() - requests, c.writes.Load() - writes
}

func TestIdleClusterRarelyWritesOrLists(t *testing.T) {
	hours := testlevel.Size[int64](t, 2, 24)
	synctest.Test(t, func(t *testing.T) {
		c := startWatchedCluster(t)
		requests, writes := c.countFor(time.Duration(hours) * time.Hour)
		requests, writes = requests*24/hours, writes*24/hours
		t.Logf("%d requests and %d writes in a day", requests, writes)
		if requests >= 20_000 || requests < 3*5760 || writes >= 100 {
			t.Errorf("got %d requests and %d writes, want a read every 15 s, and under 20,000 and 100", requests, writes)
		}
		c.expectHealthy()
	})
}

func TestUploadReachesOtherRoutersAndOutdatesSnapshots(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startWatchedCluster(t)
		snapshot := cloneOf(t, c.machines[0].Tiered, "production")
		key := upload(t, c.machines[0])
		time.Sleep(2*filestore.ClaimInterval + time.Second)
		if u, err := c.machines[1].Usage(t.Context()); u.Bytes != 5 {
			t.Errorf("Usage = %+v, %v; want 5 bytes", u, err)
		}
		expect(t, snapshot.Delete(t.Context(), key), filestore.ErrStaleClaim)
	})
}

func TestCloneOfAnIdleRunningClusterDeletesNothing(t *testing.T) {
	for name, startClone := range map[string]func(*watchedCluster) *machine{
		"disks": func(c *watchedCluster) *machine {
			return c.start(cloneOf(c.t, c.machines[0].Tiered, "production"), c.s3)
		},
		"disks in the same place": func(c *watchedCluster) *machine {
			return c.start(restarted(cloneOf(c.t, c.machines[0].Tiered, "production"), "second"), c.s3)
		},
		"memory": func(c *watchedCluster) *machine { // The process continues after a pause, with a copy of the storage.
			m := c.machines[2]
			m.stop()
			m.Embedded, c.machines = cloneOf(c.t, m.Tiered, "production").Embedded, c.machines[:2]
			time.Sleep(30 * time.Second)
			return c.resume(m.Tiered)
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := startWatchedCluster(t)
				key := upload(t, c.machines[0])
				time.Sleep(5 * time.Minute)
				clone := startClone(c)
				for range 60 {
					if clone.Delete(t.Context(), key) == nil {
						t.Fatal("the clone has deleted a file")
					}
					time.Sleep(5 * time.Second)
				}
				expect(t, clone.health.Load().Claim, filestore.ErrStaleClaim)
				c.expectHealthy()
				expect(t, c.machines[0].Delete(t.Context(), key), nil)
			})
		})
	}
}

func TestRefusalsAreReportedUntilTheyEnd(t *testing.T) {
	isFile := func(r *http.Request, method string) bool {
		return r.Method == method && strings.Contains(r.URL.Path, "/go/")
	}
	for kind, refuses := range map[filestore.Requests]func(*http.Request) bool{
		filestore.Uploads:   func(r *http.Request) bool { return isFile(r, http.MethodPut) },
		filestore.Downloads: func(r *http.Request) bool { return isFile(r, http.MethodGet) },
		filestore.Deletions: func(r *http.Request) bool { return isFile(r, http.MethodDelete) },
		filestore.Listings:  func(r *http.Request) bool { return r.URL.Query().Has("list-type") },
		"all writes":        func(r *http.Request) bool { return r.Method == http.MethodPut },
	} {
		t.Run(string(kind), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, c := t.Context(), startWatchedCluster(t)
				m, key := c.machines[0], filestore.KeyOf("go", "ada", "1", "")
				use := func() error {
					defer time.Sleep(3 * filestore.ClaimInterval)
					err := m.Put(ctx, key, 5, strings.NewReader("hello"))
					if content, err := m.Open(ctx, key); err == nil {
						content.Read(make([]byte, 5)) //nolint:errcheck // the health has the result
						content.Close()
					}
					return errors.Join(err, m.Delete(ctx, key))
				}
				c.refuses.Store(&refuses)
				t.Log(use())
				if h := m.health.Load(); h.Refusals[kind].Err == nil && (kind != "all writes" || !filestore.IsOutage(h.Claim)) {
					t.Errorf("the machine reports %+v", *h)
				}
				c.refuses.Store(nil)
				expect(t, use(), nil)
				c.expectHealthy()
			})
		})
	}
}

func TestMachineWithACopyOfTheBucketIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, c, other := t.Context(), startWatchedCluster(t), s3test.NewMemory(t)
		p, _, err := c.machines[0].Embedded.Placement(ctx)
		expect(t, errors.Join(err, other.Bucket().Folder(p.Folder).SetClaim(ctx, p.Written)), nil)
		c.machines[2].stop()
		c.machines[2] = c.start(restarted(c.machines[2].Tiered, "third"), other)
		time.Sleep(filestore.ClaimInterval)
		for range 60 {
			time.Sleep(10 * time.Second)
			if !c.machines[0].health.Load().IsSplit && !c.machines[1].health.Load().IsSplit && !c.machines[2].health.Load().IsSplit {
				t.Fatal("no machine reports the two buckets")
			}
		}
		c.machines[2].stop()
		c.machines[2] = c.start(restarted(c.machines[2].Tiered, "third"), c.s3)
		time.Sleep(2 * time.Minute)
		c.expectHealthy()
	})
}

func TestRefusalsEndWithTheFolder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startWatchedCluster(t)
		m := c.machines[0]
		isListing := func(r *http.Request) bool { return r.URL.Query().Has("list-type") }
		c.refuses.Store(&isListing)
		if _, err := m.MeasureBucket(t.Context()); err == nil {
			t.Fatal("the listing has succeeded")
		}
		c.refuses.Store(nil)
		if err := beginMove(t, m.Tiered, filestore.TierEmbedded).Finish(t.Context()); err != nil {
			t.Fatal(err)
		}
		time.Sleep(2 * filestore.ClaimInterval)
		c.expectHealthy()
	})
}

// A machine that stops during a renewal leaves the claim's text uncertain.
func TestOtherBucketIsNoticedAfterAnInterruptedRenewal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, c, other := t.Context(), startWatchedCluster(t), s3test.NewMemory(t)
		old := c.machines[2]
		old.stop()
		p, _, err := old.Embedded.Placement(ctx)
		interrupt := func(p *filestore.Placement) { p.Claims, p.Written = append(p.Claims, "unwritten"), "" }
		if err := errors.Join(err, other.Bucket().Folder(p.Folder).SetClaim(ctx, p.Written), old.Amend(ctx, interrupt)); err != nil {
			t.Fatal(err)
		}
		moved := c.start(restarted(old.Tiered, "third"), other)
		time.Sleep(2*filestore.ClaimInterval + time.Second)
		if h := moved.health.Load(); !h.IsSplit {
			t.Errorf("the machine reports %+v, want different buckets", *h)
		}
	})
}
