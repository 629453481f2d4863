package pawl

import (
	"context"
)

// Space describes a key space.
type Space struct {
	Revision                  uint64
	Timestamp                 uint64 // A read as of this sees every acknowledged write.
	FirstRevision             uint64 // The earliest that can be read; 0 if nothing was compacted.
	Keys, Bytes, HistoryBytes int64
	Manual                    bool // History is compacted only by request.
}

// GetSpaceOp reads the description of a space.
type GetSpaceOp struct {
	Space     string
	Ephemeral bool
}

// CompactOp discards the history of a named space before a revision.
type CompactOp struct {
	Space    string
	Revision uint64
	Manual   *bool // Turns automatic compaction off or on.
}

// Range is a part of a space whose name begins with "ranged:".
type Range struct {
	Start, End  string `wire:",bytes"` // The last range has no End.
	Group       *int   // Nil in a cluster of one group.
	MovingTo    *int
	Keys, Bytes int64
}

// RangeCounts is the number of ranges in a space, and of those that have yet to move.
type RangeCounts struct{ Ranges, Moving int }

// SplitRangeOp starts a new range at a key.
type SplitRangeOp struct {
	Space string
	Key   string `wire:",bytes"`
	Group *int   // Also moves the new range there.
}

// MergeRangesOp removes the boundary at a key.
type MergeRangesOp struct {
	Space string
	Key   string `wire:",bytes"`
}

// MoveRangeOp moves the range that contains a key. Set Group or Cancel.
type MoveRangeOp struct {
	Space  string
	Key    string `wire:",bytes"`
	Group  *int
	Cancel bool
}

// GetSpace returns the revision, history and size of a space.
func (c *Client) GetSpace(ctx context.Context, op GetSpaceOp) (Space, error) {
	return request[Space](ctx, c, "GET space", op, nil)
}

// Compact discards history, or changes how it is kept.
func (c *Client) Compact(ctx context.Context, op CompactOp, options ...WriteOption) (Space, error) {
	return request[Space](ctx, c, "POST space:compact", op, options)
}

// ListRanges returns the ranges of a space in key order.
func (c *Client) ListRanges(ctx context.Context, space string) ([]Range, error) {
	reply, err := request[struct{ Ranges []Range }](ctx, c, "GET ranges", wireMessage{"space": space}, nil)
	return reply.Ranges, err
}

// SplitRange splits a range in two.
func (c *Client) SplitRange(ctx context.Context, op SplitRangeOp, options ...WriteOption) (RangeCounts, error) {
	return request[RangeCounts](ctx, c, "POST ranges:split", op, options)
}

// MergeRanges merges two adjacent ranges of one group.
func (c *Client) MergeRanges(ctx context.Context, op MergeRangesOp, options ...WriteOption) (RangeCounts, error) {
	return request[RangeCounts](ctx, c, "POST ranges:merge", op, options)
}

// MoveRange starts or stops moving a range to another group.
func (c *Client) MoveRange(ctx context.Context, op MoveRangeOp, options ...WriteOption) (RangeCounts, error) {
	return request[RangeCounts](ctx, c, "POST ranges:move", op, options)
}
