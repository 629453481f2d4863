package pawl

import (
	"context"
	"errors"
	"sync"
)

// Allocator hands out a sequence's values from blocks that it reserves ahead. Values are in order only within one
// allocator, and those that it never hands out are gaps. It is safe for concurrent use.
type Allocator struct {
	client *Client
	op     ReserveOp

	mu      sync.Mutex
	unused  Block
	pending *reservation
}

type reservation struct {
	op    ReserveOp
	write *write
	done  chan struct{} // Closed when block or err is set.
	block Block
	err   error
}

// NewAllocator returns an allocator that runs op for each block, from its first use on. A Count of 0 means 1,000.
func (c *Client) NewAllocator(op ReserveOp) *Allocator {
	if op.Count == 0 {
		op.Count = 1000
	}
	return &Allocator{client: c, op: op}
}

// Next returns the next value, at once if one is reserved. After the last value it fails with [ErrExhausted].
func (a *Allocator) Next(ctx context.Context) (int64, error) {
	value, pending := a.take()
	if pending == nil {
		return value, nil
	}
	ctx, cancel := a.client.withTimeout(ctx, 0)
	defer cancel()
	for ; pending != nil; value, pending = a.take() {
		select {
		case <-pending.done:
		case <-ctx.Done():
			return 0, a.client.interrupted(ctx, a.client.endpoints.failureOr(nil))
		}
		if pending.err != nil && !pending.timedOut() {
			return 0, pending.err
		}
	}
	return value, nil
}

// take returns a value, or the reservation to wait for.
func (a *Allocator) take() (int64, *reservation) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if last := a.pending; a.unused.Count == 0 && last != nil && isClosed(last.done) {
		a.pending = nil
		if last.err == nil {
			a.unused = last.block
		} else if last.timedOut() && last.write.isUncertain {
			a.start(last.op, last.write) // Recovers the block if it was reserved.
		}
	}
	if a.pending == nil && (a.unused.Count == 0 || a.unused.Count-1 <= a.op.Count/2) {
		a.start(a.op, a.client.newWrite())
	}
	if a.unused.Count == 0 {
		return 0, a.pending
	}
	value := a.unused.First
	a.unused.First += a.unused.Increment
	a.unused.Count--
	return value, nil
}

func (a *Allocator) start(op ReserveOp, w *write) {
	a.pending = &reservation{op: op, write: w, done: make(chan struct{})}
	go a.pending.run(a.client)
}

// run serves all callers, so none of their contexts can end it. Near the end of the sequence it takes smaller blocks.
func (r *reservation) run(c *Client) {
	defer close(r.done)
	_, route := r.op.names()
	for {
		r.err = c.invoke(c.open, call{route: route, message: r.op, write: r.write, reply: &r.block})
		if errors.Is(r.err, ErrExhausted) && r.op.Count > 1 {
			r.op.Count /= 2
		} else if !errors.Is(r.err, ErrKeyExpired) || !r.write.isUncertain {
			return
		}
		// A block that can no longer be recovered is only a gap.
		r.write = c.newWrite()
	}
}

func (r *reservation) timedOut() bool { return errors.Is(r.err, context.DeadlineExceeded) }
