package pawl

import (
	"context"
	"errors"
	"fmt"
)

// Code is the cause of an [Error]. Test for one with errors.Is.
type Code string

func (c Code) Error() string { return "pawl: " + string(c) }

// The codes that nodes send. docs/reference/errors.md gives their causes and remedies.
const (
	ErrInvalidArgument  Code = "INVALID_ARGUMENT"
	ErrNotFound         Code = "NOT_FOUND"
	ErrAlreadyExists    Code = "ALREADY_EXISTS"
	ErrExhausted        Code = "EXHAUSTED"
	ErrKeyReused        Code = "KEY_REUSED"
	ErrKeyExpired       Code = "KEY_EXPIRED"
	ErrKeyFromFuture    Code = "KEY_FROM_FUTURE"
	ErrKeysFull         Code = "KEYS_FULL"
	ErrNotLeader        Code = "NOT_LEADER"
	ErrOverloaded       Code = "OVERLOADED"
	ErrShuttingDown     Code = "SHUTTING_DOWN"
	ErrLeadershipLost   Code = "LEADERSHIP_LOST"
	ErrTimedOut         Code = "TIMED_OUT"
	ErrConflict         Code = "CONFLICT"
	ErrLockHeld         Code = "LOCK_HELD"
	ErrFenced           Code = "FENCED"
	ErrAlreadyDone      Code = "ALREADY_DONE"
	ErrCompacted        Code = "COMPACTED"
	ErrFutureRevision   Code = "FUTURE_REVISION"
	ErrWrongType        Code = "WRONG_TYPE"
	ErrQuotaExceeded    Code = "QUOTA_EXCEEDED"
	ErrUnsupported      Code = "UNSUPPORTED"
	ErrUnauthenticated  Code = "UNAUTHENTICATED"
	ErrPermissionDenied Code = "PERMISSION_DENIED"
	ErrScriptFailed     Code = "SCRIPT_FAILED"
)

// The codes that the library adds.
const (
	ErrUnreachable Code = "UNREACHABLE" // The connection failed, or the response was not pawl's.
	ErrCancelled   Code = "CANCELLED"   // The context was cancelled.
	ErrClosed      Code = "CLOSED"      // The client was closed, the lock unlocked, or the transaction ended.
	ErrLockLost    Code = "LOCK_LOST"   // The lock was broken, was not renewed in time, or lost its session.
)

// ErrOutcomeUnknown matches every [Error] whose certainty is [MayHaveHappened].
var ErrOutcomeUnknown = errors.New("pawl: the write may have happened")

// Certainty says whether a failed call took effect, over all its attempts.
type Certainty string

// The certainties.
const (
	DidNotHappen    Certainty = "DID_NOT_HAPPEN"
	MayHaveHappened Certainty = "MAY_HAVE_HAPPENED" // Repeat the call only with the error's idempotency key.
	Happened        Certainty = "HAPPENED"
)

// Error describes a failed call. With errors.Is it matches its code and, if a context ended the call, that context's
// error.
type Error struct {
	Code           Code
	Certainty      Certainty
	Detail         string
	IdempotencyKey string // The key with which to repeat a write.
	Revision       uint64 // With ErrAlreadyDone, the write's revision. With ErrCompacted, the earliest usable one.
	TookElse       bool   // With ErrAlreadyDone: the transaction ran its else branch.

	cause      error
	contextErr error
}

func (e *Error) Error() string {
	text := fmt.Sprintf("%v: %s", e.Code, e.Detail)
	if e.Certainty == MayHaveHappened {
		text += " (the write may have happened)"
	}
	return text
}

// Is supports errors.Is.
func (e *Error) Is(target error) bool {
	return target == e.Code || target == ErrOutcomeUnknown && e.Certainty == MayHaveHappened ||
		e.contextErr != nil && target == e.contextErr
}

// Unwrap returns the underlying error, such as that of the network or of a file.
func (e *Error) Unwrap() error { return e.cause }

// newError formats the detail like fmt.Errorf.
func newError(code Code, format string, args ...any) *Error {
	detail := fmt.Errorf(format, args...)
	return &Error{Code: code, Certainty: DidNotHappen, Detail: detail.Error(), cause: errors.Unwrap(detail)}
}

// interrupted explains why ctx has ended. At a deadline the last failure, if any, is the more useful cause.
func (c *Client) interrupted(ctx context.Context, last *Error) *Error {
	var failure Error
	switch {
	case c.open.Err() != nil:
		return errClientClosed()
	case ctx.Err() == context.Canceled:
		failure = *newError(ErrCancelled, "the call was cancelled")
	case last == nil:
		failure = *newError(ErrTimedOut, "the deadline passed")
	default:
		failure = *last
	}
	failure.contextErr = ctx.Err()
	return &failure
}

func errClientClosed() *Error { return newError(ErrClosed, "the client is closed") }

// isTransient reports whether another attempt can succeed.
func (c Code) isTransient() bool {
	switch c {
	case ErrUnreachable, ErrNotLeader, ErrOverloaded, ErrShuttingDown, ErrLeadershipLost, ErrTimedOut:
		return true
	}
	return false
}

// isConclusive reports whether the cluster checked the idempotency record, so that the error covers earlier attempts.
func (c Code) isConclusive() bool {
	switch c {
	case ErrNotFound, ErrAlreadyExists, ErrExhausted, ErrConflict, ErrLockHeld, ErrFenced, ErrAlreadyDone,
		ErrCompacted, ErrFutureRevision, ErrWrongType:
		return true
	}
	return false
}
