package api

import (
	"context"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"pawl"
)

func lockOp(t *testing.T) pawl.LockOp { return pawl.LockOp{Name: t.Name() + "/lock", Lease: time.Hour} }

func TestLockOutlivesItsAcquireContext(t *testing.T) {
	c := connect(t)
	acquiring, cancel := context.WithCancel(ctx)
	lock := must(c.Lock(acquiring, lockOp(t)))
	cancel()
	is(t, lock.Context().Err(), nil)
	_ = lock.Unlock(acquiring) // Releases in the background.
	is(t, lock.Context().Err(), context.Canceled)
	is(t, lock.Err(), pawl.ErrClosed)
	successor := must(c.Lock(ctx, lockOp(t)))
	is(t, lock.Unlock(ctx), nil)
	is(t, successor.Unlock(successor.Context()), nil)
}

func TestUnlockWithAContextDerivedFromTheLocks(t *testing.T) {
	c := connect(t)
	lock := must(c.Lock(ctx, lockOp(t)))
	derived, cancel := context.WithTimeout(lock.Context(), time.Hour)
	defer cancel()
	is(t, lock.Unlock(derived), nil)
	equal(t, must(c.GetLock(ctx, lockOp(t).Name)), nil)
}

func TestLockContextKeepsOnlyTheValues(t *testing.T) {
	type key struct{}
	acquiring, cancel := context.WithTimeout(context.WithValue(ctx, key{}, "trace"), time.Hour)
	defer cancel()
	held := must(connect(t).Lock(acquiring, lockOp(t))).Context()
	_, hasDeadline := held.Deadline()
	equal(t, []any{held.Value(key{}), hasDeadline}, []any{"trace", false})
}

func TestLeadReleasesAfterAnErrorOrPanic(t *testing.T) {
	c := connect(t)
	is(t, c.Lead(ctx, lockOp(t), func(context.Context, *pawl.Lock) error { return io.EOF }), io.EOF)
	defer func() {
		equal(t, recover(), "from the work")
		equal(t, must(c.GetLock(ctx, lockOp(t).Name)), nil)
	}()
	_ = c.Lead(ctx, lockOp(t), func(context.Context, *pawl.Lock) error { panic("from the work") })
}

func TestSemaphore(t *testing.T) {
	c, op := connect(t), lockOp(t)
	op.MaxHolders = 2
	must(c.TryLock(ctx, op))
	must(c.TryLock(ctx, op))
	is(t, errorOf(c.TryLock(ctx, op)), pawl.ErrLockHeld)
}

// The grant overtakes a renewal of the queue position, which must not give the lock a lease of its own.
func TestQueuedLockEndsWithItsSession(t *testing.T) {
	holder := must(connect(t).Lock(ctx, lockOp(t)))
	renewed, signal := context.WithCancel(ctx)
	defer signal()
	c := connectTo(t, intercept(t, func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		if strings.HasSuffix(r.URL.Path, ":renew") {
			defer signal()
			is(t, holder.Unlock(ctx), nil)
		} else if strings.HasSuffix(r.URL.Path, ":await") {
			<-renewed.Done()
		}
		node.ServeHTTP(w, r)
	}))
	session := must(c.Lock(ctx, pawl.LockOp{Name: t.Name() + "/session", Lease: time.Hour}))
	op := pawl.LockOp{Name: lockOp(t).Name, Session: session}
	lock := must(c.Lock(ctx, op))
	is(t, lock.Proclaim(ctx, "new"), nil)
	equal(t, must(c.GetLock(ctx, op.Name)),
		&pawl.Holder{Name: op.Name, Owner: "new", Token: lock.Token(), Session: pawl.Ptr(session.Guard())})
	is(t, session.Unlock(ctx), nil)
	<-lock.Context().Done()
	is(t, lock.Unlock(ctx), pawl.ErrLockLost)
	is(t, errorOf(c.Lock(ctx, op)), pawl.ErrFenced)
}

func TestObserveSeesProclamations(t *testing.T) {
	c := connect(t)
	leaders := c.Observe(ctx, lockOp(t).Name)
	equal(t, next(t, leaders), nil)
	lock := must(c.Lock(ctx, lockOp(t)))
	for _, owner := range []string{"a&b", ""} {
		is(t, lock.Proclaim(ctx, owner), nil)
		equal(t, next(t, leaders).Owner, owner)
	}
}
