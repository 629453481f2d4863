package pawl

import (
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
	changed chan struct{} // Closed and replaced at each change.
}

// Mirror returns when it has listed the keys. The copy then follows them until ctx ends or it is closed.
func (c *Client) Mirror(ctx context.Context, op MirrorOp) (*Mirror, error) {
	m := &Mirror{client: c, op: op, changed: make(chan struct{})}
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
		page[0], changed, err = m.snapshot()
		return page, true, err
	}}
}

// Close ends the mirror with [ErrClosed].
func (m *Mirror) Close() { m.end(newError(ErrClosed, "the mirror is closed")) }

func (m *Mirror) snapshot() (map[string]Entry, <-chan struct{}, error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	if m.err != nil {
		return nil, nil, m.err
	}
	entries := make(map[string]Entry, len(m.entries))
	for key, entry := range m.entries {
		entries[key] = entry
	}
	return entries, m.changed, nil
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
	scan := m.client.Scan(m.ctx, ScanOp{Space: m.op.Space, Prefix: m.op.Prefix, PageSize: 1000})
	for scan.Next() {
		entries[scan.Value().Key] = scan.Value()
	}
	if scan.Err() == nil {
		m.change(func() { m.entries = entries })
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
		m.change(func() {
			for _, event := range events {
				if event.Deleted {
					delete(m.entries, event.Entry.Key)
				} else {
					m.entries[event.Entry.Key] = event.Entry
				}
			}
		})
	}
	return err
}

func (m *Mirror) end(err error) {
	m.change(func() { m.entries, m.err = nil, err })
	m.cancel()
}

// change does nothing after the end.
func (m *Mirror) change(apply func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.err == nil {
		apply()
		close(m.changed)
		m.changed = make(chan struct{})
	}
}
