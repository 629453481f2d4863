package pawl

import (
	"context"
	"errors"
	"time"
)

const getLockRoute = "GET locks/{name}"

// Holder is a holder of a lock, or the leader of an election.
type Holder struct {
	Name    string
	Owner   string
	Token   uint64
	Lease   time.Duration `wire:"lease_ms"` // 0 means as long as the session.
	Session *Guard
}

// GetLock returns the first holder of a lock, or nil if the lock is free.
func (c *Client) GetLock(ctx context.Context, name string) (*Holder, error) {
	return holderOf(request[lockReply](ctx, c, getLockRoute, wireMessage{"name": name}, nil))
}

func holderOf(reply lockReply, err error) (*Holder, error) {
	switch {
	case errors.Is(err, ErrNotFound):
		return nil, nil
	case err != nil:
		return nil, err
	}
	return &reply.Lock, nil
}

type holderSeen struct {
	Token uint64 `wire:",always"`
	Owner string
}

// Observe follows an election until ctx ends. It yields the current leader, or nil if there is none, and then each
// change of the token or owner. It can skip a short-lived leader. The default timeout applies only to the first value.
func (c *Client) Observe(ctx context.Context, name string) *Cursor[*Holder] {
	var seen *holderSeen
	return &Cursor[*Holder]{fetch: func() ([]*Holder, bool, error) {
		holder, err := c.pollHolder(ctx, name, seen)
		var current holderSeen
		if holder != nil {
			current = holderSeen{holder.Token, holder.Owner}
		}
		if err != nil || seen != nil && *seen == current {
			return nil, true, err
		}
		seen = &current
		return []*Holder{holder}, true, nil
	}}
}

// pollHolder uses a long poll instead of the event stream, so that it soon detects a silent node.
func (c *Client) pollHolder(ctx context.Context, name string, seen *holderSeen) (*Holder, error) {
	if seen == nil {
		return c.GetLock(ctx, name)
	}
	var reply lockReply
	message := wireMessage{"name": name, "seen": seen}
	err := c.invokeWithoutTimeout(ctx,
		call{route: getLockRoute, message: message, reply: &reply, longPoll: lockLongPoll})
	return holderOf(reply, err)
}

// Proclaim changes the owner that observers see, without a new election.
func (l *Lock) Proclaim(ctx context.Context, owner string) error {
	if err := l.Err(); err != nil {
		return err
	}
	message := l.claim.message()
	message["owner"], message["lease_ms"] = owner, l.claim.op.Lease
	if l.claim.op.Lease == 0 {
		message["lease_ms"] = time.Second // Required, although the lock still lasts as long as its session.
	}
	switch err := l.claim.client.callRoute(ctx, renewRoute, message, nil, nil); {
	case errors.Is(err, ErrFenced):
		return l.end(l.lost(err))
	case errors.Is(err, ErrAlreadyDone):
		return nil
	default:
		return err
	}
}
