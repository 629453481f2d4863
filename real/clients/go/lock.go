package pawl

import (
	"context"
	"errors"
	"sync"
	"time"
)

// Guard identifies one grant of a lock.
type Guard struct {
	Lock  string
	Token uint64
}

// Lock is a granted lock. It renews itself until it is unlocked or lost, or its client is closed. It is safe for
// concurrent use.
type Lock struct {
	claim  *claim
	ctx    context.Context
	cancel context.CancelFunc

	mu         sync.Mutex
	leaseStart time.Time
	err        error

	releaseOnce sync.Once
	released    chan struct{}
	releaseErr  error
}

// hold takes over the caller's share of Client.claims.
func hold(claim *claim, leaseStart time.Time) *Lock {
	c := claim.client
	l := &Lock{claim: claim, leaseStart: leaseStart, released: make(chan struct{})}
	if session := claim.op.Session; session != nil {
		l.ctx, l.cancel = c.whileOpen(session.ctx)
	} else {
		l.ctx, l.cancel = context.WithCancel(c.open)
	}
	go func() {
		defer c.claims.Done()
		for claim.op.Lease > 0 && l.Err() == nil {
			l.renewOnce()
		}
		<-l.ctx.Done()
		if err := l.Err(); errors.Is(err, ErrLockLost) {
			// No release yet: the holder needs the rest of the lease to stop.
			c.config.Logger.Warn("lock lost", "name", claim.op.Name, "token", claim.token, "error", err)
		} else {
			l.release()
		}
	}()
	return l
}

// Token returns the fencing token, which is larger than that of every earlier grant.
func (l *Lock) Token() uint64 { return l.claim.token }

// Guard identifies this grant, for [WithGuard] and as the Session of a [SetOp].
func (l *Lock) Guard() Guard { return Guard{Lock: l.claim.op.Name, Token: l.claim.token} }

// Context returns the context for the protected work. It is cancelled when the lock ends for any reason, and at the
// latest after 80% of a lease without a renewal.
func (l *Lock) Context() context.Context { return l.ctx }

// Err returns nil while the lock is held, [ErrLockLost] after its loss, and [ErrClosed] after Unlock or Close. It
// reads the clock, so it is also correct immediately after the process was paused.
func (l *Lock) Err() error { return l.end(nil) }

// end returns the first reason for which the lock has ended. The given one, which may be nil, comes last.
func (l *Lock) end(reason error) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch op := l.claim.op; {
	case l.err != nil:
	case op.Lease > 0 && !time.Now().Before(l.deadline()):
		l.err = newError(ErrLockLost, "the lock %q was not renewed in time", op.Name)
	case l.claim.client.open.Err() != nil:
		l.err = errClientClosed()
	case op.Session != nil && op.Session.Err() != nil:
		l.err = newError(ErrLockLost, "the session of the lock %q has ended", op.Name)
	default:
		l.err = reason
	}
	if l.err != nil {
		l.cancel()
	}
	return l.err
}

func (l *Lock) deadline() time.Time { return l.leaseStart.Add(l.claim.op.Lease / 5 * 4) }

// renewOnce returns when it has extended the lease, or the lock has ended.
func (l *Lock) renewOnce() {
	defer time.AfterFunc(time.Until(l.deadline()), func() { _ = l.Err() }).Stop()
	op := l.claim.op
	// Refusals other than a fenced token can pass, as when credentials are being replaced.
	for pause := op.Lease/4 - time.Since(l.leaseStart); sleep(l.ctx, pause); pause = op.Lease / 16 {
		start := time.Now()
		err := l.claim.renew(l.ctx, op.Lease)
		if errors.Is(err, ErrFenced) {
			_ = l.end(l.lost(err))
		} else if err == nil && l.Err() == nil {
			l.mu.Lock()
			l.leaseStart = start
			l.mu.Unlock()
			return
		}
	}
}

func (l *Lock) lost(cause error) *Error {
	failure := newError(ErrLockLost, "the lock %q has expired or was released by another client", l.claim.op.Name)
	failure.cause = cause
	return failure
}

// Unlock cancels the lock's context and releases the lock. It returns [ErrLockLost] if the lock was lost before.
// If ctx ends first, or has already ended, the release continues in the background. Unlock may be called repeatedly.
func (l *Lock) Unlock(ctx context.Context) error {
	c := l.claim.client
	if ctx == l.ctx {
		ctx = context.Background()
	}
	reason := l.end(newError(ErrClosed, "the lock %q was unlocked", l.claim.op.Name))
	go l.release()
	if errors.Is(reason, ErrLockLost) {
		return reason
	}
	ctx, cancel := c.withTimeout(ctx, 0)
	defer cancel()
	select {
	case <-l.released:
	case <-ctx.Done():
	}
	if isClosed(l.released) {
		return l.releaseErr
	}
	failure := c.interrupted(ctx, nil)
	failure.Certainty = MayHaveHappened
	return failure
}

func (l *Lock) release() {
	l.releaseOnce.Do(func() {
		defer close(l.released)
		if l.releaseErr = l.claim.release(); errors.Is(l.releaseErr, ErrFenced) {
			l.releaseErr = l.lost(l.releaseErr)
		}
	})
}
