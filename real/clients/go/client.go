// Package pawl is a client for the pawl coordination service: sequences, locks, keys, watches, streams and
// transactions. It uses the nodes' REST port.
//
// Calls fail over between nodes and retry until their context ends. All attempts of a write carry one idempotency
// key, so the write takes effect at most once. See [Error] for failures, and docs/clients/go.md for examples.
package pawl

import (
	"context"
	"sync"
	"sync/atomic"
	"time"
)

// Client is a client of one cluster. It is safe for concurrent use.
type Client struct {
	Operations

	config       Config
	endpoints    *endpoints
	slots        chan struct{} // Limits concurrent calls, each of which needs a connection.
	clockOffset  atomic.Int64  // The cluster's wall clock minus ours, in microseconds.
	hasSucceeded atomic.Bool   // A node has accepted a call, and so the credentials.

	// open ends when Close begins, and cleanup when it stops waiting for locks to be released.
	open, cleanup       context.Context
	endOpen, endCleanup context.CancelFunc
	mu                  sync.Mutex // Orders additions to claims before Close.
	claims              sync.WaitGroup
}

// New checks the settings and reads the credentials. The client connects at its first call.
func New(config Config) (*Client, error) {
	config.applyDefaults()
	c := &Client{config: config, slots: make(chan struct{}, concurrentCallsMax)}
	var err error
	if c.endpoints, err = newEndpoints(&c.config); err != nil {
		return nil, newError(ErrInvalidArgument, "%w", err)
	}
	c.Operations = Operations{c}
	c.open, c.endOpen = context.WithCancel(context.Background())
	c.cleanup, c.endCleanup = context.WithCancel(context.Background())
	return c, nil
}

// Close ends running calls with [ErrClosed], cancels the contexts of all locks and releases them. It waits for at most
// one AttemptTimeout; a lock that it could not release expires. The error is always nil.
//
// A lock under [Client.Lead] or [Lock.Run] is released only when its function has returned, for which Close waits up
// to two seconds more. Close cannot see other work under a lock, so stop that first.
func (c *Client) Close() error {
	c.mu.Lock()
	c.endOpen()
	c.mu.Unlock()
	defer time.AfterFunc(c.config.AttemptTimeout, c.endCleanup).Stop()
	c.claims.Wait()
	c.endCleanup()
	c.endpoints.close()
	return nil
}

// closeAgain drops the connections that were made after Close had ended.
func (c *Client) closeAgain() {
	if c.cleanup.Err() != nil {
		c.endpoints.close()
	}
}

// addClaim makes Close wait for claims.Done. It returns false if the client is closed.
func (c *Client) addClaim() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.open.Err() != nil {
		return false
	}
	c.claims.Add(1)
	return true
}

// withTimeout applies the default timeout, plus the time that the caller has asked to wait.
func (c *Client) withTimeout(ctx context.Context, wait time.Duration) (context.Context, context.CancelFunc) {
	if _, ok := ctx.Deadline(); ok {
		return context.WithCancel(ctx)
	}
	return context.WithDeadline(ctx, time.Now().Add(c.config.Timeout).Add(wait))
}

// whileOpen returns a context that also ends at Close.
func (c *Client) whileOpen(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	if c.open.Err() != nil {
		cancel()
	}
	go func() {
		select {
		case <-c.open.Done():
			cancel()
		case <-ctx.Done():
		}
	}()
	return ctx, cancel
}

// Ptr returns a pointer to a value, for fields in which zero differs from unset.
func Ptr[T any](value T) *T { return &value }
