package pawl

import (
	"context"
	"strconv"
	"time"
)

const (
	concurrentCallsMax = 64
	attemptGrowthMax   = 8
)

// call describes a request with all its attempts.
type call struct {
	route   string // See newWireRequest.
	message any
	reply   any    // Receives the response, unless it is nil.
	write   *write // Nil if the request is harmless to repeat.

	longPoll       time.Duration // How long the node may delay its response.
	renewalTimeout time.Duration // Replaces the attempt timeout, and exempts the call from the concurrency limit.
	events         *eventStream  // Takes over the response after its first event.
}

// invoke is retry with the default timeout, ended by Close.
func (c *Client) invoke(ctx context.Context, call call) error {
	ctx, stop := c.withTimeout(ctx, call.longPoll)
	defer stop()
	return c.invokeWithoutTimeout(ctx, call)
}

func (c *Client) invokeWithoutTimeout(ctx context.Context, call call) error {
	ctx, cancel := c.whileOpen(ctx)
	defer cancel()
	return c.retry(ctx, call)
}

// retry makes attempts until one has a final result or ctx ends.
func (c *Client) retry(ctx context.Context, call call) error {
	request, err := newWireRequest(call.route, call.message)
	if err != nil {
		return newError(ErrInvalidArgument, "%w", err)
	}
	timeout := c.config.AttemptTimeout
	if call.renewalTimeout > 0 {
		timeout = call.renewalTimeout
	}
	var (
		timeoutMax = attemptGrowthMax * timeout
		timeouts   int
		pauses     backoff
		hasNewKey  bool
		last       *Error
	)
	for {
		addWriteOptions(request, call.write)
		target, result := c.attemptInTurn(ctx, call, request, timeout)
		if target == nil {
			return call.write.describe(*c.interrupted(ctx, c.endpoints.failureOr(last)))
		}
		if last = result.failure; last == nil {
			c.hasSucceeded.Store(true)
			block, _ := call.reply.(*Block)
			c.warnOfReplay(call.message, block)
			return nil
		}
		if call.write != nil {
			call.write.record(result)
		}
		switch {
		case !result.responded && result.sent && ctx.Err() != nil:
			return call.write.describe(*c.interrupted(ctx, last))
		case !result.responded && last.Code == ErrUnsupported && c.endpoints.areAllWrongPorts():
			return call.write.describe(*last)
		case !result.responded:
			if last.Code == ErrTimedOut {
				if timeouts++; timeouts%c.endpoints.nodeCount() == 0 {
					timeout = clamp(2*timeout, 0, timeoutMax)
				}
			}
			if result.sent {
				// If only this request keeps failing, other responses reset the client's backoff.
				sleep(ctx, pauses.next())
			}
		case last.Code.isTransient():
			c.endpoints.leave(target)
			sleep(ctx, pauses.next())
		case last.Code == ErrUnauthenticated && c.endpoints.reload(target):
		case !hasNewKey && c.replaceKey(ctx, call.write, last.Code):
			hasNewKey = true
		default:
			return call.write.describe(*last)
		}
	}
}

// addWriteOptions avoids the Idempotency-Key header, with which net/http would repeat a write unnoticed.
func addWriteOptions(request wireRequest, w *write) {
	if w == nil {
		return
	}
	request.Query.Set("idempotency_key", w.key)
	if w.guard != nil {
		request.Query.Set("guard.lock", w.guard.Lock)
		request.Query.Set("guard.token", strconv.FormatUint(w.guard.Token, 10))
	}
}

// attemptInTurn waits for a free slot and a node, and makes one attempt. The target is nil if ctx ended before.
func (c *Client) attemptInTurn(
	ctx context.Context, next call, request wireRequest, timeout time.Duration,
) (*target, attemptResult) {
	if next.longPoll == 0 && next.renewalTimeout == 0 {
		select {
		case c.slots <- struct{}{}:
			defer func() { <-c.slots }()
		case <-ctx.Done():
		}
	}
	target := c.endpoints.pick(ctx, timeout)
	if target == nil {
		return nil, attemptResult{}
	}
	defer c.endpoints.release(target)
	if target.isProbe && next.longPoll > 0 {
		// Other calls wait for the probe, so it must be a request that the node serves at once.
		result := c.attempt(ctx, target, call{}, wireRequest{Method: "GET", Path: "/v1/cluster"}, timeout)
		if !result.responded {
			return target, attemptResult{failure: result.failure}
		}
	}
	return target, c.attempt(ctx, target, next, request, timeout+next.longPoll)
}
