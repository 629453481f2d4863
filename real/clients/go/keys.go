package pawl

import (
	"context"
	"time"
)

const keyBytesMax = 4096

// Entry is a key with its value. Keys may hold any bytes. Timestamps are microseconds since 1970.
type Entry struct {
	Key            string `wire:",bytes"`
	Value          []byte
	Revision       uint64 // Of the last change.
	CreateRevision uint64
	Version        uint64 // The number of writes since the key was created.
	Timestamp      uint64
	TTL            time.Duration `wire:"ttl_ms"` // 0 if there is none, and in scans, events and historical reads.
	Session        *Guard        // The lock with which the key ends.
	Size           int           // The length of the value, even if that is omitted.
	IsSequence     bool          // The value is a sequence's last number.
}

// GetOp reads a key.
type GetOp struct {
	Space           string // In all operations, empty means the default space.
	Key             string `wire:",bytes"`
	Revision        uint64 // Reads at this earlier revision.
	AsOf            uint64 // Reads at this earlier timestamp.
	OmitValue       bool
	IncludeSequence bool // Also finds a sequence of this name.
	Ephemeral       bool // In all operations, selects the separate keys in the leader's memory.
}

// GetResult is the result of a [GetOp].
type GetResult struct {
	Entry    *Entry // Nil if the key does not exist.
	Revision uint64 // A watch from the next revision misses nothing.
}

// ExistsOp tests for a key.
type ExistsOp struct {
	Space     string
	Key       string `wire:",bytes"`
	Ephemeral bool
}

// SetOp stores a value.
type SetOp struct {
	Space     string
	Key       string `wire:",bytes"`
	Value     []byte
	Ephemeral bool

	IfAbsent, IfPresent bool
	IfRevision          *uint64 // 0 requires a missing key.
	IfValue             []byte  // Nil is no condition; an empty slice requires an empty value.

	TTL      time.Duration `wire:"ttl_ms"`
	ExpireAt time.Time     `wire:"expire_at_ms"`
	Session  Guard         // Deletes the key when this lock ends. The lock needs the key's partition key.

	KeepTTL        bool // Also keeps the session.
	KeepValue      bool
	ReturnPrevious bool

	AppendNumber bool   // In a transaction, appends the number from the closest earlier NextOp or ReserveOp to the key.
	Sequential   bool   // Treats the key as a prefix, and appends that prefix's next number.
	MinNumber    uint64 // With Sequential, skips ahead to this number.
	Digits       int    // Pads the appended number with zeros.
}

// DeleteOp deletes a key.
type DeleteOp struct {
	Space           string
	Key             string `wire:",bytes"`
	IfRevision      *uint64
	IfValue         []byte // Nil is no condition; an empty slice requires an empty value.
	ReturnPrevious  bool
	IncludeSequence bool
	Ephemeral       bool
}

// ExtendOp changes a key's time to live. Set one of TTL, ExpireAt and Persist.
type ExtendOp struct {
	Space               string
	Key                 string        `wire:",bytes"`
	TTL                 time.Duration `wire:"ttl_ms"`
	ExpireAt            time.Time     `wire:"expire_at_ms"`
	Persist             bool
	IfNoTTL, IfTTL      bool
	IfLonger, IfShorter bool
	ReturnPrevious      bool
	IncludeSequence     bool
	Ephemeral           bool
}

// IncrementOp adds to the number in a key. A missing key counts as 0.
type IncrementOp struct {
	Space     string
	Key       string `wire:",bytes"`
	Delta     int64  `wire:",always"`
	Ephemeral bool
}

// AppendOp appends to a value. A missing key counts as empty.
type AppendOp struct {
	Space     string
	Key       string `wire:",bytes"`
	Value     []byte
	Offset    *int // Overwrites from this byte on.
	Ephemeral bool
}

// WriteResult is the result of a write to one key.
type WriteResult struct {
	Applied   bool // False if a condition did not hold, or there was no key to delete or extend.
	Existed   bool
	Revision  uint64
	Timestamp uint64
	Previous  *Entry // With ReturnPrevious, if the key existed.
	Key       string `wire:",bytes"` // The complete key, if a number was appended.
	Number    string // The new number after an IncrementOp.
	Size      int    // The new length after an AppendOp.
}

// DeleteRangeOp deletes the keys that a scan would select. It needs a prefix, a start or an end.
type DeleteRangeOp struct {
	Space              string
	Prefix, Start, End string `wire:",bytes"`
	ReturnPrevious     bool
	Ephemeral          bool
	WithinHistory      bool // Fail with a conflict if the deletion would exceed the history. Not in a transaction.
}

// DeleteRangeResult is the result of a [DeleteRangeOp].
type DeleteRangeResult struct {
	Deleted   int
	Revision  uint64
	Timestamp uint64
	Previous  []Entry
	// The keys may not fit in the history, so only an earlier backup is sure to have them.
	ExceedsHistory bool
}

func (GetOp) names() (string, string)         { return "get", "GET keys/{key}" }
func (ExistsOp) names() (string, string)      { return "exists", "GET keys/{key}:exists" }
func (SetOp) names() (string, string)         { return "set", "PUT keys/{key} value" }
func (DeleteOp) names() (string, string)      { return "delete", "DELETE keys/{key}" }
func (ExtendOp) names() (string, string)      { return "extend", "POST keys/{key}:extend" }
func (IncrementOp) names() (string, string)   { return "increment", "POST keys/{key}:increment" }
func (AppendOp) names() (string, string)      { return "append", "POST keys/{key}:append value" }
func (DeleteRangeOp) names() (string, string) { return "delete_range", "DELETE keys" }

// Get reads a key. A missing key is no error.
func (o Operations) Get(ctx context.Context, op GetOp) (GetResult, error) {
	return run[GetResult](ctx, o.executor, op, nil)
}

// Exists reports whether a key exists.
func (o Operations) Exists(ctx context.Context, op ExistsOp) (bool, error) {
	reply, err := run[struct{ Exists bool }](ctx, o.executor, op, nil)
	return reply.Exists, err
}

// Set stores a value. A false condition is no error; check Applied.
func (o Operations) Set(ctx context.Context, op SetOp, options ...WriteOption) (WriteResult, error) {
	return run[WriteResult](ctx, o.executor, op, options)
}

// Delete deletes a key. A missing key is no error.
func (o Operations) Delete(ctx context.Context, op DeleteOp, options ...WriteOption) (WriteResult, error) {
	return run[WriteResult](ctx, o.executor, op, options)
}

// Extend changes or removes a key's time to live.
func (o Operations) Extend(ctx context.Context, op ExtendOp, options ...WriteOption) (WriteResult, error) {
	return run[WriteResult](ctx, o.executor, op, options)
}

// Increment adds to the number in a key, and returns the sum.
func (o Operations) Increment(ctx context.Context, op IncrementOp, options ...WriteOption) (int64, error) {
	reply, err := run[struct{ Number int64 }](ctx, o.executor, op, options)
	return reply.Number, err
}

// Append appends to a value, or overwrites a part of it.
func (o Operations) Append(ctx context.Context, op AppendOp, options ...WriteOption) (WriteResult, error) {
	return run[WriteResult](ctx, o.executor, op, options)
}

// DeleteRange deletes several keys atomically.
func (o Operations) DeleteRange(
	ctx context.Context, op DeleteRangeOp, options ...WriteOption,
) (DeleteRangeResult, error) {
	return run[DeleteRangeResult](ctx, o.executor, op, options)
}
