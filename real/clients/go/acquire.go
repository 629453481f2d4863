package pawl

import (
	"context"
	"errors"
	"time"
)

const (
	renewRoute   = "POST locks/{name}:renew"
	lockLongPoll = time.Second
	// How long a failed acquire waits for its cleanup, which then continues in the background.
	cleanupWait = 500 * time.Millisecond
)

// LockOp requests a lock.
type LockOp struct {
	Name       string
	Lease      time.Duration // 100 ms to 24 hours. 0 means 30 s or, with a session, as long as the session.
	Owner      string        // Visible to other clients. In an election, the leader's announcement.
	MaxHolders int           // More than 1 makes a semaphore. Use 1000 for the readers of a read/write lock.
	Session    *Lock         // A lock with the same partition key, with which this one ends.
	InMemory   bool          // Selects the ephemeral locks, which a leader change ends. Lease is at most, and by default, 10 s.
}

// Lock waits in the lock's queue until it is granted or ctx ends; the default timeout applies only to joining the
// queue. A deadline in the queue is reported as [ErrLockHeld]. Once the lock is held, only the values of ctx matter.
func (c *Client) Lock(ctx context.Context, op LockOp) (*Lock, error) { return c.lock(ctx, op, true) }

// TryLock is like Lock, but fails with [ErrLockHeld] instead of waiting.
func (c *Client) TryLock(ctx context.Context, op LockOp) (*Lock, error) {
	ctx, cancel := c.withTimeout(ctx, 0)
	defer cancel()
	return c.lock(ctx, op, false)
}

func (c *Client) lock(ctx context.Context, op LockOp, waits bool) (*Lock, error) {
	if op.Lease == 0 && op.InMemory {
		op.Lease = 10 * time.Second
	} else if op.Lease == 0 && op.Session == nil {
		op.Lease = 30 * time.Second
	}
	if op.Session != nil && op.Session.Err() != nil && c.open.Err() == nil {
		// The cluster may still have the session, while its functions stop.
		return nil, newError(ErrFenced, "the session of the lock %q has ended", op.Name)
	}
	if !c.addClaim() {
		return nil, errClientClosed()
	}
	ctx, cancel := c.whileOpen(ctx)
	defer cancel()
	joining, stop := c.withTimeout(ctx, 0)
	defer stop()
	for {
		claim := c.newClaim(op, waits)
		leaseStart, err := claim.acquire(joining, ctx)
		if err == nil {
			return hold(ctx, claim, leaseStart), nil
		}
		if claim.token == 0 || !errors.Is(err, ErrFenced) {
			cleaning, done := context.WithCancel(context.Background())
			go func() {
				defer done()
				defer c.claims.Done()
				claim.abandon()
			}()
			sleep(cleaning, cleanupWait)
			return nil, err
		}
		joining = ctx // The position expired, so queue again.
	}
}

// claim makes the requests of one fencing token, from joining the queue to the release.
type claim struct {
	client   *Client
	op       LockOp
	position time.Duration // How long the place in the queue outlives this process; 0 if it does not wait.
	write    *write
	token    uint64
}

type lockReply struct {
	Lock   Holder
	InLine bool
}

func (c *Client) newClaim(op LockOp, waits bool) *claim {
	claim := &claim{client: c, op: op, write: c.newWrite()}
	if op.Session != nil {
		claim.write.guard = Ptr(op.Session.Guard())
	}
	if waits {
		claim.position = clamp(op.Lease, time.Second, 6*time.Second)
	}
	return claim
}

// acquire returns a time before the start of the current lease.
func (c *claim) acquire(joining, waiting context.Context) (time.Time, error) {
	leaseStart := time.Now()
	isQueued, err := c.join(joining)
	if err == nil && isQueued {
		leaseStart, err = time.Time{}, c.await(waiting)
	}
	for err == nil && c.op.Lease > 0 && time.Since(leaseStart) > c.op.Lease/2 {
		leaseStart = time.Now()
		err = c.renew(waiting, c.op.Lease)
	}
	return leaseStart, err
}

func (c *claim) join(ctx context.Context) (mayBeQueued bool, err error) {
	message := wireMessage{
		"name": c.op.Name, "owner": c.op.Owner, "holders_max": c.op.MaxHolders,
		"lease_ms": c.op.Lease, "wait_ms": c.position, "in_memory": c.op.InMemory,
	}
	var reply lockReply
	err = c.client.retry(ctx, call{route: "POST locks/{name}:acquire", message: message, write: c.write, reply: &reply})
	var failure *Error
	if errors.As(err, &failure) && failure.Code == ErrAlreadyDone {
		c.token = failure.Revision
		return c.position > 0, nil
	}
	c.token = reply.Lock.Token
	return reply.InLine, err
}

func (c *claim) await(ctx context.Context) error {
	ctx, stopRenewing := context.WithCancel(ctx)
	defer stopRenewing()
	go func() {
		for sleep(ctx, c.position/4) {
			_ = c.renew(ctx, c.position) // The poll reports a lost position.
		}
	}()
	var reply lockReply
	poll := call{route: "GET locks/{name}:await", message: c.message(), reply: &reply, longPoll: lockLongPoll}
	for {
		err := c.client.retry(ctx, poll)
		if err != nil && ctx.Err() != nil {
			return c.client.interrupted(ctx, newError(ErrLockHeld, "the wait for the lock %q timed out", c.op.Name))
		}
		if err != nil || !reply.InLine {
			return err
		}
	}
}

func (c *claim) message() wireMessage {
	return wireMessage{"name": c.op.Name, "token": c.token, "in_memory": c.op.InMemory}
}

// renew sends no idempotency key: a repeated renewal is harmless, and most then need no log write.
func (c *claim) renew(ctx context.Context, lease time.Duration) error {
	message := c.message()
	message["lease_ms"] = lease
	// A silent node must leave time to try others.
	timeout := clamp(lease/6, 100*time.Millisecond, c.client.config.AttemptTimeout)
	return c.client.retry(ctx, call{route: renewRoute, message: message, renewalTimeout: timeout})
}

// release continues through an outage, because a long lease or a session could outlast that.
func (c *claim) release() error {
	client, ctx := c.client, c.client.cleanup
	if client.open.Err() != nil {
		// A function may outlast Close, so its lock needs time of its own, and a new connection.
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(context.Background(), client.config.AttemptTimeout)
		defer cancel()
		defer client.closeAgain()
	}
	return client.retry(ctx,
		call{route: "POST locks/{name}:release", message: c.message(), write: c.client.newWrite()})
}

// abandon cleans up after a failed acquire. What it cannot release expires.
func (c *claim) abandon() {
	if c.token == 0 && c.write.isUncertain {
		_, _ = c.join(c.client.cleanup) // Only repeating the request reveals the token.
	}
	if c.token != 0 {
		_ = c.release()
	}
}
