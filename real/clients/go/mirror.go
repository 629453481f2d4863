package pawl

import (
	"bytes"
	"context"
	"errors"
	"sync"
)

// MirrorOp selects the keys of a [Mirror].
type MirrorOp struct {
	Space, Prefix string
}

// Mirror is a local copy of the keys under a prefix. It follows a watch, and lists the keys again if the watch has
// left the history. In an outage it keeps its last content. It is safe for concurrent use; do not modify its values.
type Mirror struct {
	client *Client
	op     MirrorOp
	ctx    context.Context
	cancel context.CancelFunc

	mu      sync.RWMutex
	entries map[string]Entry
	err     error
	version *mirrorVersion
}

// mirrorVersion is one state of a mirror. Only readers refer to those before the latest.
type mirrorVersion struct {
	outdated  chan struct{} // Closed once the other fields are set.
	changes   map[string]*Entry
	successor *mirrorVersion
}

func newMirrorVersion() *mirrorVersion { return &mirrorVersion{outdated: make(chan struct{})} }

// Mirror returns when it has listed the keys. The copy then follows them until ctx ends or it is closed.
func (c *Client) Mirror(ctx context.Context, op MirrorOp) (*Mirror, error) {
	m := &Mirror{client: c, op: op, version: newMirrorVersion()}
	m.ctx, m.cancel = c.whileOpen(ctx)
	revision, err := m.list()
	if err != nil {
		m.cancel()
		return nil, err
	}
	go m.keepCurrent(revision)
	return m, nil
}

// Get returns a key's entry, or nil if it does not exist. It fails once the mirror has ended.
func (m *Mirror) Get(key string) (*Entry, error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	if entry, ok := m.entries[key]; ok {
		return &entry, nil
	}
	return nil, m.err
}

// Snapshot returns a copy of all entries, by key. It fails once the mirror has ended.
func (m *Mirror) Snapshot() (map[string]Entry, error) {
	entries, _, err := m.snapshot()
	return entries, err
}

// Snapshots yields a snapshot at once, and another after each change. A slow reader skips to the latest.
func (m *Mirror) Snapshots(ctx context.Context) *Cursor[map[string]Entry] {
	var changed <-chan struct{}
	return &Cursor[map[string]Entry]{fetch: func() (page []map[string]Entry, more bool, err error) {
		if changed != nil {
			select {
			case <-changed:
			case <-ctx.Done():
				return nil, false, m.client.interrupted(ctx, nil)
			}
		}
		page = make([]map[string]Entry, 1)
		var version *mirrorVersion
		if page[0], version, err = m.snapshot(); err == nil {
			changed = version.outdated
		}
		return page, true, err
	}}
}

// Changes yields all entries at once, and then those that have changed, with nil for a deleted key. A slow reader gets
// several changes together.
func (m *Mirror) Changes(ctx context.Context) *Cursor[map[string]*Entry] {
	var seen *mirrorVersion
	return &Cursor[map[string]*Entry]{fetch: func() ([]map[string]*Entry, bool, error) {
		if seen == nil {
			entries, version, err := m.snapshot()
			seen = version
			return []map[string]*Entry{differences(nil, entries)}, true, err
		}
		changes := map[string]*Entry{}
		for len(changes) == 0 {
			select {
			case <-seen.outdated:
			case <-ctx.Done():
				return nil, false, m.client.interrupted(ctx, nil)
			}
			m.mu.RLock()
			latest, err := m.version, m.err
			m.mu.RUnlock()
			if err != nil {
				return nil, false, err
			}
			for ; seen != latest; seen = seen.successor {
				for key, entry := range seen.changes {
					changes[key] = entry
				}
			}
		}
		return []map[string]*Entry{changes}, true, nil
	}}
}

func differences(before, after map[string]Entry) map[string]*Entry {
	changes := map[string]*Entry{}
	for key := range before {
		if _, ok := after[key]; !ok {
			changes[key] = nil
		}
	}
	for key, entry := range after {
		// In another cluster, the same revision can have another value.
		if old, ok := before[key]; !ok || old.Revision != entry.Revision || !bytes.Equal(old.Value, entry.Value) {
			changed := entry
			changes[key] = &changed
		}
	}
	return changes
}

// Close ends the mirror with [ErrClosed].
func (m *Mirror) Close() { m.end(newError(ErrClosed, "the mirror is closed")) }

func (m *Mirror) snapshot() (map[string]Entry, *mirrorVersion, error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	if m.err != nil {
		return nil, nil, m.err
	}
	entries := make(map[string]Entry, len(m.entries))
	for key, entry := range m.entries {
		entries[key] = entry
	}
	return entries, m.version, nil
}

func (m *Mirror) keepCurrent(revision uint64) {
	err := m.follow(revision)
	for errors.Is(err, ErrCompacted) || errors.Is(err, ErrFutureRevision) || m.client.mayRecover(err) {
		if m.ctx.Err() != nil {
			break
		}
		m.client.config.Logger.Warn("mirror interrupted", "prefix", m.op.Prefix, "error", err)
		sleep(m.ctx, restartPause)
		if revision, err = m.list(); err == nil {
			err = m.follow(revision)
		}
	}
	m.end(err)
}

// list replaces the whole content, because deletions may have been missed.
func (m *Mirror) list() (revision uint64, err error) {
	entries := map[string]Entry{}
	scan := m.client.Scan(m.ctx, ScanOp{Space: m.op.Space, Prefix: m.op.Prefix})
	for scan.Next() {
		entries[scan.Value().Key] = scan.Value()
	}
	if scan.Err() == nil {
		m.change(func() (changes map[string]*Entry) {
			changes, m.entries = differences(m.entries, entries), entries
			return changes
		})
	}
	return scan.Revision(), scan.Err()
}

// follow applies each batch of events at once, until the watch fails.
func (m *Mirror) follow(revision uint64) error {
	watcher, err := m.client.Watch(m.ctx, WatchOp{Space: m.op.Space, Prefix: m.op.Prefix, FromRevision: revision + 1})
	if err != nil {
		return err
	}
	defer watcher.Close()
	for events := watcher.page; err == nil; events, _, err = watcher.nextPage() {
		if len(events) == 0 {
			continue
		}
		m.change(func() map[string]*Entry {
			changes := map[string]*Entry{}
			for i, event := range events {
				if event.Deleted {
					delete(m.entries, event.Entry.Key)
					changes[event.Entry.Key] = nil
				} else {
					m.entries[event.Entry.Key] = event.Entry
					changes[event.Entry.Key] = &events[i].Entry
				}
			}
			return changes
		})
	}
	return err
}

func (m *Mirror) end(err error) {
	m.change(func() map[string]*Entry {
		m.entries, m.err = nil, err
		return nil
	})
	m.cancel()
}

// change does nothing after the end.
func (m *Mirror) change(apply func() map[string]*Entry) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.err == nil {
		previous := m.version
		m.version = newMirrorVersion()
		previous.changes, previous.successor = apply(), m.version
		close(previous.outdated)
	}
}
