package pawl

import (
	"context"
)

// Sequence has the parameters and the state of a sequence.
type Sequence struct {
	Name           string
	Initial        int64
	Increment      int64
	Min, Max       *int64
	Cycle          bool
	FollowsClock   bool
	Current        int64 // The last allocated value, or Initial.
	Revision       uint64
	CreateRevision uint64 `wire:"incarnation"`
}

// SequenceResult is the result of creating, reading or altering a sequence.
type SequenceResult struct {
	Sequence Sequence
	IsNew    bool // This operation created the sequence.
}

// CreateSequenceOp creates a sequence whose first value is Initial + Increment.
type CreateSequenceOp struct {
	Name         string
	Initial      int64
	Increment    int64  // 0 means 1.
	Min, Max     *int64 // Inclusive.
	Cycle        bool
	FollowsClock bool // Makes a sequence of timestamps, which takes no other parameters.
	Expirable    bool // Lets the sequence get a time to live.
}

// NextOp allocates one value.
type NextOp struct {
	Name   string
	Create bool // Creates a missing sequence with the default parameters.
}

// ReserveOp allocates consecutive values.
type ReserveOp struct {
	Name   string
	Count  int64
	Create bool // Creates a missing sequence with the default parameters.
}

// Block stands for the values First, First + Increment and so on, up to and including Last.
type Block struct {
	First, Last, Count, Increment int64

	// The values are a replay under an idempotency key, and their sequence has since been deleted or altered.
	IncarnationEnded bool
}

// GetSequenceOp reads a sequence.
type GetSequenceOp struct{ Name string }

// AlterSequenceOp changes those parameters of a sequence that are not nil.
type AlterSequenceOp struct {
	Name      string
	Restart   *int64 // The next value to allocate.
	Increment *int64
	Min, Max  *int64
	Cycle     *bool
	Rewind    bool // Allows a change after which values can repeat.
}

// DeleteSequenceOp deletes a sequence.
type DeleteSequenceOp struct{ Name string }

func (CreateSequenceOp) names() (string, string) { return "create_sequence", "PUT sequences/{name}" }
func (NextOp) names() (string, string)           { return "next", "POST sequences/{name}:next" }
func (ReserveOp) names() (string, string)        { return "reserve", "POST sequences/{name}:reserve" }
func (GetSequenceOp) names() (string, string)    { return "get_sequence", "GET sequences/{name}" }
func (AlterSequenceOp) names() (string, string)  { return "alter_sequence", "PATCH sequences/{name}" }
func (DeleteSequenceOp) names() (string, string) { return "delete_sequence", "DELETE sequences/{name}" }

// CreateSequence creates a sequence. It also succeeds if one with the same parameters exists.
func (o Operations) CreateSequence(
	ctx context.Context, op CreateSequenceOp, options ...WriteOption,
) (SequenceResult, error) {
	return run[SequenceResult](ctx, o.executor, op, options)
}

// Next allocates the next value of a sequence.
func (o Operations) Next(ctx context.Context, op NextOp, options ...WriteOption) (int64, error) {
	block, err := o.Reserve(ctx, ReserveOp{Name: op.Name, Count: 1, Create: op.Create}, options...)
	return block.First, err
}

// Reserve allocates consecutive values atomically.
func (o Operations) Reserve(ctx context.Context, op ReserveOp, options ...WriteOption) (Block, error) {
	return run[Block](ctx, o.executor, op, options)
}

// warnOfReplay takes a NextOp or ReserveOp. The block is nil for other operations.
func (c *Client) warnOfReplay(op any, block *Block) {
	if block != nil && block.IncarnationEnded {
		fields, _ := wireEncode(op) // It has been sent, so it is valid.
		c.config.Logger.Warn("replayed numbers of a deleted or altered sequence", "name", fields["name"])
	}
}

// GetSequence reads a sequence, or fails with [ErrNotFound].
func (o Operations) GetSequence(ctx context.Context, op GetSequenceOp) (Sequence, error) {
	reply, err := run[SequenceResult](ctx, o.executor, op, nil)
	return reply.Sequence, err
}

// AlterSequence changes or restarts a sequence.
func (o Operations) AlterSequence(ctx context.Context, op AlterSequenceOp, options ...WriteOption) (Sequence, error) {
	reply, err := run[SequenceResult](ctx, o.executor, op, options)
	return reply.Sequence, err
}

// DeleteSequence deletes a sequence, or fails with [ErrNotFound].
func (o Operations) DeleteSequence(ctx context.Context, op DeleteSequenceOp, options ...WriteOption) error {
	return o.executor.execute(ctx, op, options, &struct{}{})
}

// ListSequences iterates over sequences in the order of their names.
func (c *Client) ListSequences(ctx context.Context, prefix string) *Cursor[Sequence] {
	type reply struct {
		Sequences []Sequence
		More      bool
	}
	message := wireMessage{"prefix": prefix}
	return &Cursor[Sequence]{fetch: func() ([]Sequence, bool, error) {
		page, err := request[reply](ctx, c, "GET sequences", message, nil)
		if count := len(page.Sequences); count > 0 {
			message["after"] = page.Sequences[count-1].Name
		}
		return page.Sequences, page.More, err
	}}
}
