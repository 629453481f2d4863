package pawl

import (
	"context"
	"sync/atomic"
	"time"
)

// An idle watch reports progress about every 5 s.
const watchSilenceMax = 6 * time.Second

// WatchOp selects the changes of one key, or of the keys that a scan would select.
type WatchOp struct {
	Space              string
	Key                string `wire:",bytes"`
	Prefix, Start, End string `wire:",bytes"`
	FromRevision       uint64 // Begins with the changes at this revision; 0 means from now.
	Position           string `wire:"cursor"` // Resumes at a Watcher's Position. Overrides FromRevision.
	WithPrevious       bool
	Ephemeral          bool
}

// Event is one change of a key.
type Event struct {
	Deleted  bool
	Entry    Entry  // A deletion has only the key, revision and timestamp.
	Previous *Entry // With WithPrevious, if the key existed.
	Lost     bool   // Instead of a change: all ephemeral keys of one group are gone.
}

type watchReply struct {
	Events []Event
	Cursor string
}

// Watcher is a cursor over changes. Its Next waits for one.
type Watcher struct {
	Cursor[Event]

	client    *Client
	op        WatchOp // Its position follows the current page.
	pageStart string
	stream    eventStream
	pauses    backoff
	cancel    context.CancelFunc
	isClosed  atomic.Bool
}

// Watch returns when a node has confirmed the watch; the default timeout applies only to that. The watch then resumes
// on any node until ctx ends or it is closed. It fails with [ErrCompacted] if its position has left the history.
func (c *Client) Watch(ctx context.Context, op WatchOp) (*Watcher, error) {
	w := &Watcher{client: c, op: op}
	w.fetch = w.nextPage
	w.stream.ctx, w.cancel = c.whileOpen(ctx)
	start, stop := c.withTimeout(w.stream.ctx, 0)
	defer stop()
	reply, err := w.open(start)
	if err != nil {
		w.cancel()
		return nil, err
	}
	w.page, w.pageStart, w.op.Position = reply.Events, op.Position, reply.Cursor
	return w, nil
}

// Position returns a token with which another watch of the same keys misses no event after the current one. Events
// arrive in batches, and a position from the middle of a batch repeats that batch.
func (w *Watcher) Position() string {
	if len(w.page) > 0 {
		return w.pageStart
	}
	return w.op.Position
}

// Close ends the watch without an error. Any goroutine may call it.
func (w *Watcher) Close() {
	w.isClosed.Store(true)
	w.cancel()
}

func (w *Watcher) open(ctx context.Context) (reply watchReply, err error) {
	err = w.client.retry(ctx, call{route: "GET watch", message: w.op, reply: &reply, events: &w.stream})
	return reply, err
}

func (w *Watcher) nextPage() ([]Event, bool, error) {
	reply, err := w.receive()
	if w.isClosed.Load() {
		return nil, false, nil
	}
	if err != nil {
		w.cancel()
		return nil, false, err
	}
	w.pageStart, w.op.Position = w.op.Position, reply.Cursor
	return reply.Events, true, nil
}

func (w *Watcher) receive() (reply watchReply, err error) {
	c, ctx, target := w.client, w.stream.ctx, w.stream.target
	limit, stop := context.WithTimeout(ctx, watchSilenceMax+c.config.AttemptTimeout)
	defer stop()
	err = w.stream.next(limit, &reply)
	switch refusal, responded := err.(*Error); {
	case ctx.Err() != nil:
		return reply, c.interrupted(ctx, nil)
	case err == nil:
		w.pauses = backoff{}
		return reply, nil
	case !responded:
		c.endpoints.failed(target, connectionFailure(target, err, limit.Err() != nil))
	case refusal.Code.isTransient():
		c.endpoints.leave(target)
	case refusal.Code != ErrUnauthenticated || !c.endpoints.reload(target):
		return reply, err
	}
	sleep(ctx, w.pauses.next())
	return w.open(ctx)
}
