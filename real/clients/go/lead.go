package pawl

import (
	"context"
	"errors"
	"time"
)

// restartPause separates the attempts of Lead and Mirror after a failure.
const restartPause = 500 * time.Millisecond

// Lead waits for a lock and calls work, whose context ends when the lock is lost, ctx ends or the client is closed. It
// releases the lock when work has returned. If the lock was lost by then, Lead discards the result and campaigns again,
// through any outage. Otherwise it returns the result of work.
func (c *Client) Lead(ctx context.Context, op LockOp, work func(context.Context, *Lock) error) error {
	for {
		lock, err := c.Lock(ctx, op)
		if err != nil {
			if ctx.Err() != nil || !c.mayRecover(err) {
				return err
			}
			c.config.Logger.Warn("campaign failed", "name", op.Name, "error", err)
			sleep(ctx, restartPause)
		} else if wasLost, err := lock.run(ctx, work); !wasLost {
			return err
		}
	}
}

// mayRecover reports whether waiting can cure an error. Credentials that have worked may be in the middle of a change.
func (c *Client) mayRecover(err error) bool {
	var failure *Error
	return errors.As(err, &failure) &&
		(failure.Code.isTransient() || failure.Code == ErrUnauthenticated && c.hasSucceeded.Load())
}
