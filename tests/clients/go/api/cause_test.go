//go:build go1.20

package api

import (
	"context"
	"net/http"
	"testing"

	"pawl"
)

func TestLockContextCarriesTheCause(t *testing.T) {
	c := connect(t)
	session := must(c.Lock(ctx, lockOp(t)))
	dependent := must(c.Lock(ctx, pawl.LockOp{Name: t.Name() + "/dependent", Session: session}))
	other := must(c.Lock(ctx, pawl.LockOp{Name: t.Name() + "/other"}))
	is(t, context.Cause(session.Context()), nil)
	is(t, session.Unlock(ctx), nil)
	is(t, context.Cause(session.Context()), pawl.ErrClosed, context.Canceled)
	is(t, context.Cause(dependent.Context()), pawl.ErrLockLost, context.Canceled)
	c.Close()
	is(t, context.Cause(other.Context()), pawl.ErrClosed)
}

// From Go 1.23 on, net/http returns the cause, which must not pass as the node's refusal of the write.
func TestCauseOfACancellationIsNoResponse(t *testing.T) {
	writing, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	c := connectTo(t, intercept(t, func(_ http.ResponseWriter, r *http.Request, _ http.Handler) {
		cancel(&pawl.Error{Code: pawl.ErrFenced, Certainty: pawl.DidNotHappen})
		<-r.Context().Done()
	}))
	is(t, errorOf(c.Set(writing, set("k", ""))), context.Canceled, pawl.ErrOutcomeUnknown)
}
