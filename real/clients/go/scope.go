package pawl

import (
	"context"
	"errors"
	"sync"
	"time"
)

// scopeWait is how long Close, or the Unlock of a session, waits for the functions that it has told to stop.
const scopeWait = 2 * time.Second

// Run calls work, whose context ends when ctx or the lock's context does, and then unlocks. Until work has returned,
// neither [Client.Close] nor the end of the lock's session releases the lock. Run returns [ErrLockLost] if the lock was
// lost by then, and otherwise the result of work. If the lock has already ended, it returns [Lock.Err] instead.
func (l *Lock) Run(ctx context.Context, work func(context.Context, *Lock) error) error {
	_, err := l.run(ctx, work)
	return err
}

func (l *Lock) run(ctx context.Context, work func(context.Context, *Lock) error) (wasLost bool, err error) {
	if !l.enterScope() {
		return false, newError(ErrInvalidArgument, "the lock %q already runs a function", l.claim.op.Name)
	}
	working, stop := context.WithCancel(l.ctx)
	defer func() {
		stop()
		if loss := l.Unlock(l.ctx); errors.Is(loss, ErrLockLost) {
			wasLost, err = true, loss
		}
	}()
	// A release looks at the scopes after the lock has ended. So either it sees this one, or this sees the end.
	if err := l.Err(); err != nil {
		return false, err
	}
	go func() {
		select {
		case <-ctx.Done():
			stop()
		case <-working.Done():
		}
	}()
	return false, work(working, l)
}

// enterScope holds back the release of the lock, and that of its session. It returns false if it does so already.
func (l *Lock) enterScope() bool {
	if !l.hasScope.CompareAndSwap(false, true) {
		return false
	}
	l.countScopes(1)
	return true
}

func (l *Lock) leaveScope() {
	if l.hasScope.CompareAndSwap(true, false) {
		l.countScopes(-1)
	}
}

func (l *Lock) countScopes(delta int) {
	l.scopes.add(delta)
	if session := l.claim.op.Session; session != nil {
		session.scopes.add(delta)
	}
}

// scopeCount counts the running functions that need a lock.
type scopeCount struct {
	mu      sync.Mutex
	count   int
	waiters []chan struct{}
}

func (s *scopeCount) add(delta int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.count += delta; s.count <= 0 {
		for _, waiter := range s.waiters {
			close(waiter)
		}
		s.waiters = nil
	}
}

// ended returns a channel that is closed once none runs.
func (s *scopeCount) ended() <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	waiter := make(chan struct{})
	if s.count <= 0 {
		close(waiter)
	} else {
		s.waiters = append(s.waiters, waiter)
	}
	return waiter
}

// endSoon reports whether none runs within scopeWait, and before ctx ends.
func (s *scopeCount) endSoon(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, scopeWait)
	defer cancel()
	ended := s.ended()
	select {
	case <-ended:
	case <-ctx.Done():
	}
	return isClosed(ended)
}
