package people

import "hash/maphash"

// maxDependencies limits the memory of a Dependencies. With more lookups, every change counts.
const maxDependencies = 300

// Dependencies records the lookups from which something was rendered. A shared Cache changes at every login, and most
// changes concern other users. It is not safe for concurrent use.
type Dependencies struct {
	cache   *Cache
	view    Cache
	seed    maphash.Seed
	results map[lookup]uint64 // the hash of each lookup's first result
	version uint64            // of cache, when results were last known to be current
}

// lookup holds the arguments of Cache.entry.
type lookup struct {
	user   string
	isUser bool
}

// NewDependencies returns an empty record of lookups in a cache.
func NewDependencies(cache *Cache) *Dependencies {
	d := &Dependencies{cache: cache, seed: maphash.MakeSeed(), results: map[lookup]uint64{}, version: cache.Version()}
	d.view.recorder = d
	return d
}

// View returns a Cache that records its lookups. It supports only Get and the methods that return names.
func (d *Dependencies) View() *Cache { return &d.view }

// HaveChanged reports whether a recorded lookup would now have another result.
func (d *Dependencies) HaveChanged() bool {
	version := d.cache.Version()
	if version == d.version {
		return false
	}
	if len(d.results) == maxDependencies {
		return true
	}
	for l, result := range d.results {
		if d.resultOf(l) != result {
			return true
		}
	}
	d.version = version
	return false
}

// AreLoading reports whether the profile of a recorded lookup has yet to be fetched.
func (d *Dependencies) AreLoading() bool {
	if d.cache == nil {
		return false
	}
	d.cache.mu.RLock()
	defer d.cache.mu.RUnlock()
	for l := range d.results {
		if d.cache.wanted[l.user] {
			return true
		}
	}
	return false
}

// record must precede the lookup itself, so that a concurrent change is noticed later.
func (d *Dependencies) record(l lookup) {
	if _, isKnown := d.results[l]; !isKnown && len(d.results) < maxDependencies {
		d.results[l] = d.resultOf(l)
	}
}

func (d *Dependencies) resultOf(l lookup) uint64 {
	var result struct {
		Profile
		name, short string
	}
	result.Profile = d.cache.Get(l.user)
	if l.isUser {
		result.name, result.short = d.cache.names(l.user)
	}
	return maphash.Comparable(d.seed, result)
}
