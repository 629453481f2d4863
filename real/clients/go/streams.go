package pawl

import (
	"context"
	"time"
)

const readStreamRoute = "GET streams/{stream}:read"

// StreamSettings are the name and the parameters of a stream.
type StreamSettings struct {
	Stream         string
	Partitions     int           // 0 means 1.
	RetentionBytes int64         // For each partition; 0 means no limit.
	Retention      time.Duration `wire:"retention_ms"` // 0 means no limit.
}

// CreateStreamOp creates a stream.
type CreateStreamOp StreamSettings

// DeleteStreamOp deletes a stream with its records and consumer offsets.
type DeleteStreamOp struct{ Stream string }

// DescribeStreamOp reads the settings and offsets of a stream.
type DescribeStreamOp struct {
	Stream    string
	Partition *int   // Nil means all.
	Consumer  string // Also reads this consumer's offsets.
}

// StreamInfo is the result of a [DescribeStreamOp].
type StreamInfo struct {
	Settings   StreamSettings
	Partitions []PartitionState
}

// PartitionState has the offsets of one partition.
type PartitionState struct {
	Partition   int
	FirstOffset uint64 // Of the oldest record.
	EndOffset   uint64 // Of the next record to be appended.
	Committed   uint64 // Of the operation's consumer.
	Bytes       int64
}

// AppendStreamOp appends one record for each value, all to one partition.
type AppendStreamOp struct {
	Stream    string
	Values    [][]byte
	Key       string  `wire:",bytes"` // Equal keys go to the same partition.
	Partition *int    // Overrides the key's partition.
	IfOffset  *uint64 // Fails with ErrConflict unless the first record gets this offset.
}

// AppendStreamResult is the result of an [AppendStreamOp].
type AppendStreamResult struct {
	Partition int
	Offset    uint64 // Of the first record.
	Count     int
	Timestamp uint64
}

// ReadStreamOp reads the records of one partition.
type ReadStreamOp struct {
	Stream    string
	Partition int
	Offset    *uint64       // By default the consumer's offset or, without one, that of the oldest record.
	Consumer  string        // Reading does not change its offset.
	PageSize  int           `wire:"limit"`   // 1,000 by default.
	Wait      time.Duration `wire:"wait_ms"` // How long to wait for a first record; at most a minute.
}

// Record is one record of a stream.
type Record struct {
	Partition int
	Offset    uint64
	Key       string `wire:",bytes"`
	Value     []byte
	Timestamp uint64
}

// ReadStreamResult is one page of records.
type ReadStreamResult struct {
	Records    []Record
	NextOffset uint64
	State      PartitionState
	StreamID   uint64 // Differs between streams that have had the same name.
}

// CommitOffsetOp stores the next offset that a consumer will read.
type CommitOffsetOp struct {
	Stream    string
	Partition int
	Consumer  string
	Offset    uint64
	IfOffset  *uint64 // Fails with ErrConflict unless this is the consumer's current offset.

	IfStreamID uint64 // If not 0, fails with ErrConflict unless the stream still has this StreamID.
}

// TrimStreamOp deletes the batches that lie entirely before an offset.
type TrimStreamOp struct {
	Stream    string
	Partition int
	Offset    uint64
}

func (CreateStreamOp) names() (string, string)   { return "create_stream", "PUT streams/{stream}" }
func (DeleteStreamOp) names() (string, string)   { return "delete_stream", "DELETE streams/{stream}" }
func (DescribeStreamOp) names() (string, string) { return "describe_stream", "GET streams/{stream}" }
func (AppendStreamOp) names() (string, string) {
	return "append_stream", "POST streams/{stream}:append"
}
func (CommitOffsetOp) names() (string, string) {
	return "commit_offset", "POST streams/{stream}:commit"
}
func (TrimStreamOp) names() (string, string) { return "trim_stream", "POST streams/{stream}:trim" }

// CreateStream creates a stream. It returns false if one with the same settings exists.
func (c *Client) CreateStream(ctx context.Context, op CreateStreamOp, options ...WriteOption) (bool, error) {
	reply, err := run[struct{ Created bool }](ctx, c, op, options)
	return reply.Created, err
}

// DeleteStream deletes a stream. It returns false if there is none.
func (c *Client) DeleteStream(ctx context.Context, op DeleteStreamOp, options ...WriteOption) (bool, error) {
	reply, err := run[struct{ Deleted bool }](ctx, c, op, options)
	return reply.Deleted, err
}

// DescribeStream returns the settings and offsets of a stream.
func (c *Client) DescribeStream(ctx context.Context, op DescribeStreamOp) (StreamInfo, error) {
	return run[StreamInfo](ctx, c, op, nil)
}

// AppendStream appends a batch of records.
func (c *Client) AppendStream(
	ctx context.Context, op AppendStreamOp, options ...WriteOption,
) (AppendStreamResult, error) {
	return run[AppendStreamResult](ctx, c, op, options)
}

// CommitOffset stores a consumer's offset.
func (c *Client) CommitOffset(ctx context.Context, op CommitOffsetOp, options ...WriteOption) (PartitionState, error) {
	return run[PartitionState](ctx, c, op, options)
}

// TrimStream deletes the oldest records of a partition.
func (c *Client) TrimStream(ctx context.Context, op TrimStreamOp, options ...WriteOption) (PartitionState, error) {
	return run[PartitionState](ctx, c, op, options)
}

// ReadStream reads one page of records.
func (c *Client) ReadStream(ctx context.Context, op ReadStreamOp) (page ReadStreamResult, err error) {
	err = c.invoke(ctx, call{route: readStreamRoute, message: op, reply: &page, longPoll: op.Wait})
	return page, err
}

// FollowStream iterates over a partition's records, and waits for new ones until ctx ends. The default timeout applies
// only to the first page.
func (c *Client) FollowStream(ctx context.Context, op ReadStreamOp) *Cursor[Record] {
	if op.Wait == 0 {
		op.Wait = 5 * time.Second
	}
	invoke := c.invoke
	return &Cursor[Record]{fetch: func() ([]Record, bool, error) {
		var page ReadStreamResult
		err := invoke(ctx, call{route: readStreamRoute, message: op, reply: &page, longPoll: op.Wait})
		op.Offset, invoke = Ptr(page.NextOffset), c.invokeWithoutTimeout
		return page.Records, true, err
	}}
}

// ListStreams iterates over streams in the order of their names.
func (c *Client) ListStreams(ctx context.Context, prefix string) *Cursor[StreamSettings] {
	type reply struct {
		Streams []StreamSettings
		Next    string
	}
	message := wireMessage{"prefix": prefix}
	return &Cursor[StreamSettings]{fetch: func() ([]StreamSettings, bool, error) {
		page, err := request[reply](ctx, c, "GET streams", message, nil)
		message["start"] = page.Next
		return page.Streams, page.Next != "", err
	}}
}
