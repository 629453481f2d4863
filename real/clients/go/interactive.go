package pawl

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"sync"
	"time"
)

const (
	bufferBytesMax    = 1 << 20
	stepOverheadBytes = 64
	pinLifetime       = time.Second
)

// Tx is one run of an interactive transaction. Reads see one snapshot and the transaction's own writes. Concurrent
// calls take turns. Once a write has failed, the commit fails with that error.
//
// A Set with only Space, Key, Value, TTL and Session is sent with the next request. Its result has only Applied, and
// if it is invalid, all later requests and the commit fail.
type Tx struct {
	Operations
	client *Client

	mu          sync.Mutex
	token       txToken
	buffer      []Step
	bufferBytes int
	err         error // A conflict, or the end of the run.
	failedWrite error
}

// RunTx calls body and commits its writes. After a conflict it calls body again, so body must have no other effects.
// If body fails without a conflict, nothing is written and RunTx returns that error. The deadline covers all runs.
func (c *Client) RunTx(ctx context.Context, body func(context.Context, *Tx) error, options ...WriteOption) error {
	ctx, cancel := c.withTimeout(ctx, 0)
	defer cancel()
	commit := c.newWrite(options...)
	var retry string
	var pauses backoff
	for {
		tx := &Tx{client: c, token: txToken{client: c}}
		tx.Operations = Operations{tx}
		// With the last token of a run that met a conflict, the node pins what that run used.
		if retry != "" {
			token, err := c.begin(ctx, retry)
			if errors.Is(err, ErrConflict) {
				sleep(ctx, pauses.next())
				continue
			}
			if err != nil {
				return err
			}
			tx.token.parts = []string{token}
		}
		hasConflict, err := tx.run(ctx, body, commit, retry != "")
		if !hasConflict {
			return err
		}
		if retry = tx.token.whole(); retry == "" {
			sleep(ctx, pauses.next())
		}
	}
}

// run reports a conflict even if body hid it.
func (t *Tx) run(
	ctx context.Context, body func(context.Context, *Tx) error, commit *write, hasPins bool,
) (hasConflict bool, err error) {
	defer func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		if hasConflict = errors.Is(t.err, ErrConflict); !hasConflict && hasPins && err != nil {
			go t.client.releasePins(t.token.whole())
		}
		t.err = errTxEnded()
	}()
	if err := body(ctx, t); err != nil {
		return false, err
	}
	return false, t.commit(ctx, commit)
}

func errTxEnded() *Error { return newError(ErrClosed, "the transaction has ended") }

// releasePins can ignore a failure, because pins expire.
func (c *Client) releasePins(token string) {
	ctx, cancel := context.WithTimeout(c.open, pinLifetime)
	defer cancel()
	_ = c.retry(ctx, call{route: "POST transactions:rollback", message: wireMessage{"transaction": token}})
}

func (t *Tx) commit(ctx context.Context, w *write) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.failedWrite != nil {
		return fmt.Errorf("nothing was committed, because a write failed: %w", t.failedWrite)
	}
	if t.err != nil || !t.token.isInParts && (len(t.buffer) > 0 || len(t.token.parts) == 0) {
		if _, err := t.flush(ctx); err != nil {
			return err
		}
	}
	message := wireMessage{"transaction": t.token.whole()}
	if len(t.buffer) > 0 {
		message["steps"] = encodeSteps(t.buffer)
	}
	err := t.client.invoke(ctx, call{route: "POST transactions:commit", message: message, write: w})
	if t.err = err; err == nil {
		t.err = errTxEnded()
	}
	return err
}

// ExecuteBatch runs steps on keys and sequences in one request, and returns one result for each.
func (t *Tx) ExecuteBatch(ctx context.Context, steps ...Step) ([]StepResult, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(steps) == 0 && len(t.buffer) == 0 {
		return nil, t.err
	}
	encoded, err := t.flush(ctx, steps...)
	if err != nil {
		return nil, t.noteFailure(err, steps...)
	}
	results := make([]StepResult, len(encoded))
	for i := range results {
		if wireUnmarshal(encoded[i], &results[i]) != nil {
			return nil, t.noteFailure(errMalformedResult(), steps...)
		}
	}
	return results, nil
}

// noteFailure returns err. The body can ignore it, and the commit would then lack the writes among the steps.
func (t *Tx) noteFailure(err error, steps ...Step) error {
	for _, step := range steps {
		if err == nil || t.failedWrite != nil || step == nil {
			continue
		}
		if _, route := step.names(); !strings.HasPrefix(route, "GET ") {
			t.failedWrite = err
		}
	}
	return err
}

func (t *Tx) execute(ctx context.Context, step Step, options []WriteOption, reply any) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(options) > 0 {
		err := newError(ErrInvalidArgument, "a step takes no guard or idempotency key; pass them to RunTx")
		return t.noteFailure(err, step)
	}
	if set, ok := step.(SetOp); ok && t.err == nil && t.tryBuffer(set) {
		*reply.(*WriteResult) = WriteResult{Applied: true}
		return nil
	}
	results, err := t.flush(ctx, step)
	if err != nil {
		return t.noteFailure(err, step)
	}
	return decodeOnlyResult(results, reply)
}

// tryBuffer delays a blind write, to send it with the next request.
func (t *Tx) tryBuffer(set SetOp) bool {
	blind := SetOp{Space: set.Space, Key: set.Key, Value: set.Value, TTL: set.TTL, Session: set.Session}
	total := t.bufferBytes + len(set.Key) + len(set.Value) + stepOverheadBytes
	if total > bufferBytesMax || set.Key == "" || len(set.Key) > keyBytesMax || !reflect.DeepEqual(set, blind) {
		return false
	}
	set.Value = append([]byte(nil), set.Value...)
	t.buffer, t.bufferBytes = append(t.buffer, set), total
	return true
}

// flush sends the buffer and the steps, and returns the results of the steps. A failure keeps the buffer.
func (t *Tx) flush(ctx context.Context, steps ...Step) ([]wireRaw, error) {
	if t.err != nil {
		return nil, t.err
	}
	results, err := t.token.execute(ctx, append(t.buffer, steps...))
	if errors.Is(err, ErrConflict) {
		t.err = err
	}
	if err != nil {
		return nil, err
	}
	t.buffer, t.bufferBytes = nil, 0
	return results[len(results)-len(steps):], nil
}
