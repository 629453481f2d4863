package pawl

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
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
	cancel func(cause error)

	mu         sync.Mutex
	leaseStart time.Time
	err        *Error
	dependents map[*Lock]bool // The locks whose session this is.

	hasScope atomic.Bool // Run has begun, and Unlock has not.
	scopes   scopeCount  // Its own, and those of its dependents.

	releaseOnce sync.Once
	released    chan struct{}
	releaseErr  error
}

// valuesOf has the values of a context, but neither its deadline nor its cancellation.
type valuesOf struct{ context.Context }

func (valuesOf) Deadline() (time.Time, bool) { return time.Time{}, false }
func (valuesOf) Done() <-chan struct{}       { return nil }
func (valuesOf) Err() error                  { return nil }

// endsWith is a key in the contexts that end with a lock.
type endsWith struct{ lock *Lock }

// hold takes over the caller's share of Client.claims.
func hold(ctx context.Context, claim *claim, leaseStart time.Time) *Lock {
	c := claim.client
	l := &Lock{claim: claim, leaseStart: leaseStart, dependents: map[*Lock]bool{}, released: make(chan struct{})}
	ctx = context.WithValue(valuesOf{ctx}, endsWith{l}, true)
	if session := claim.op.Session; session != nil {
		ctx = context.WithValue(ctx, endsWith{session}, true)
	}
	l.ctx, l.cancel = withCancelCause(ctx)
	removeFromSession := l.addToSession()
	go func() {
		defer removeFromSession()
		select {
		case <-c.open.Done():
			_ = l.Err()
		case <-l.ctx.Done():
		}
	}()
	go func() {
		defer c.claims.Done()
		for claim.op.Lease > 0 && l.Err() == nil {
			l.renewOnce()
		}
		<-l.ctx.Done()
		if err := l.Err(); errors.Is(err, ErrLockLost) {
			// No release yet: the holder needs the rest of the lease to stop.
			l.logLoss(err)
		} else if l.scopes.endSoon(context.Background()) {
			l.release()
		} else {
			go l.release() // Close waits no longer.
		}
	}()
	return l
}

// addToSession lets the session cancel this lock's context before it is released.
func (l *Lock) addToSession() (remove func()) {
	session := l.claim.op.Session
	if session == nil {
		return func() {}
	}
	session.mu.Lock()
	session.dependents[l] = true
	session.mu.Unlock()
	_ = l.Err() // The session may have ended already.
	return func() {
		session.mu.Lock()
		defer session.mu.Unlock()
		delete(session.dependents, l)
	}
}

// Token returns the fencing token, which is larger than that of every earlier grant.
func (l *Lock) Token() uint64 { return l.claim.token }

// Guard identifies this grant, for [WithGuard] and as the Session of a [SetOp].
func (l *Lock) Guard() Guard { return Guard{Lock: l.claim.op.Name, Token: l.claim.token} }

// Context returns the context for the protected work. It is cancelled when the lock ends for any reason, and at the
// latest after 80% of a lease without a renewal. It has the values of the context that acquired the lock. From
// Go 1.20 on, its context.Cause matches both the code of [Lock.Err] and context.Canceled.
func (l *Lock) Context() context.Context { return l.ctx }

// Err returns nil while the lock is held, [ErrLockLost] after its loss, and [ErrClosed] after Unlock or Close. It
// reads the clock, so it is also correct immediately after the process was paused.
func (l *Lock) Err() error { return l.end(nil) }

// end returns the first reason for which the lock has ended. The given one, which may be nil, comes last.
func (l *Lock) end(reason *Error) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch op := l.claim.op; {
	case l.err != nil:
		return l.err
	case op.Lease > 0 && !time.Now().Before(l.deadline()):
		l.err = newError(ErrLockLost, "the lock %q was not renewed in time", op.Name)
	case l.claim.client.open.Err() != nil:
		l.err = errClientClosed()
	case op.Session != nil && op.Session.Err() != nil:
		l.err = l.sessionEnded()
	case reason != nil:
		l.err = reason
	default:
		return nil
	}
	for dependent := range l.dependents {
		if dependent.claim.client.open.Err() != nil {
			dependent.cancel(asCause(errClientClosed()))
		} else {
			dependent.cancel(asCause(dependent.sessionEnded()))
		}
	}
	l.cancel(asCause(l.err))
	return l.err
}

// asCause also matches context.Canceled, because some libraries return a context's cause in place of its error.
func asCause(reason *Error) error {
	cause := *reason
	cause.contextErr = context.Canceled
	return &cause
}

func (l *Lock) sessionEnded() *Error {
	return newError(ErrLockLost, "the session of the lock %q has ended", l.claim.op.Name)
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

func (l *Lock) logLoss(err error) {
	l.claim.client.config.Logger.Warn("lock lost", "name", l.claim.op.Name, "token", l.claim.token, "error", err)
}

// Unlock cancels the lock's context and releases the lock. It returns [ErrLockLost] if the lock was lost before.
// If ctx ends first, or has already ended, the release continues in the background. Of a ctx that is derived from the
// lock's, only the deadline counts. Unlock may be called repeatedly.
//
// A session is released only when the functions that [Lock.Run] or [Client.Lead] run under it have returned. Unlock
// cancels their contexts and waits up to two seconds for them; after that, the release follows in the background.
func (l *Lock) Unlock(ctx context.Context) error {
	c := l.claim.client
	if ctx.Value(endsWith{l}) != nil {
		deadline, hasDeadline := ctx.Deadline()
		if ctx = context.Background(); hasDeadline {
			var cancel context.CancelFunc
			ctx, cancel = context.WithDeadline(ctx, deadline)
			defer cancel()
		}
	}
	reason := l.end(newError(ErrClosed, "the lock %q was unlocked", l.claim.op.Name))
	l.leaveScope()
	go l.release()
	if errors.Is(reason, ErrLockLost) {
		return reason
	}
	ctx, cancel := c.withTimeout(ctx, 0)
	defer cancel()
	if !l.scopes.endSoon(ctx) && ctx.Err() == nil {
		return nil
	}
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
		<-l.scopes.ended()
		if l.releaseErr = l.claim.release(); errors.Is(l.releaseErr, ErrFenced) {
			l.releaseErr = l.lost(l.releaseErr)
			if !errors.Is(l.Err(), ErrLockLost) {
				l.logLoss(l.releaseErr)
			}
		}
	})
}
