package pawl

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"fmt"
	"time"
)

// A WriteOption changes one write, or one whole transaction.
type WriteOption func(*write)

// WithIdempotencyKey identifies a write across calls and processes. Without it, or if the key is empty, each call
// gets a new one.
func WithIdempotencyKey(key string) WriteOption {
	return func(w *write) { w.key, w.isCallersKey = key, key != "" }
}

// WithGuard makes a write fail with [ErrFenced] unless the lock is still held when the write is applied.
func WithGuard(guard Guard) WriteOption {
	return func(w *write) { w.guard = &guard }
}

// write is the identity of one write. Calls that share it have one effect together.
type write struct {
	key          string
	isCallersKey bool
	guard        *Guard
	isUncertain  bool // An attempt may have taken effect.
}

func (c *Client) newWrite(options ...WriteOption) *write {
	w := &write{}
	for _, option := range options {
		option(w)
	}
	if w.key == "" {
		w.key = c.NewIdempotencyKey()
	}
	return w
}

// record accounts for a failed attempt.
func (w *write) record(result attemptResult) {
	switch failure := result.failure; {
	case !result.responded:
		w.isUncertain = w.isUncertain || result.sent
	case failure.Code.isConclusive():
		w.isUncertain = false
	// The caller may have used its key in an earlier call, whose record is gone.
	case failure.Certainty != DidNotHappen, failure.Code == ErrKeyExpired && w.isCallersKey:
		w.isUncertain = true
	}
}

// describe turns the last failure into the error of the whole call. The receiver is nil for a read.
func (w *write) describe(failure Error) *Error {
	if failure.Certainty != Happened {
		failure.Certainty = DidNotHappen
	}
	if w != nil {
		failure.IdempotencyKey = w.key
		if w.isUncertain {
			failure.Certainty = MayHaveHappened
		}
	}
	return &failure
}

// NewIdempotencyKey returns a UUIDv7, for a caller that stores its key before the write.
func (c *Client) NewIdempotencyKey() string {
	var id [16]byte
	binary.BigEndian.PutUint64(id[:], uint64(time.Now().UnixMicro()+c.clockOffset.Load())/1000<<16)
	if _, err := rand.Read(id[6:]); err != nil {
		panic("pawl: the system's random number generator failed: " + err.Error())
	}
	id[6] = 0x70 | id[6]&0x0f
	id[8] = 0x80 | id[8]&0x3f
	return fmt.Sprintf("%x-%x-%x-%x-%x", id[:4], id[4:6], id[6:8], id[8:10], id[10:])
}

// replaceKey adopts the cluster's clock if the date of our key was refused. It reports whether the write has a new
// key, which is safe only if the old one cannot have taken effect.
func (c *Client) replaceKey(ctx context.Context, w *write, refusal Code) bool {
	if w == nil || w.isCallersKey || refusal != ErrKeyFromFuture && refusal != ErrKeyExpired && refusal != ErrKeysFull {
		return false
	}
	var reply struct{ Value struct{ Integer int64 } }
	clock := ScriptOp{Source: "local now = redis.call('time') return now[1] * 1000000 + now[2]"}
	if c.retry(ctx, call{route: scriptRoute, message: clock, reply: &reply}) != nil {
		return false
	}
	offset := reply.Value.Integer - time.Now().UnixMicro()
	c.clockOffset.Store(offset)
	c.config.Logger.Warn("using the cluster's clock for idempotency keys", "offset_ms", offset/1000)
	if !w.isUncertain {
		w.key = c.NewIdempotencyKey()
	}
	return !w.isUncertain
}
