package api

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"pawl"
)

func TestKeysHoldAnyBytes(t *testing.T) {
	c := connect(t)
	for _, key := range []string{".", "..", "/", "\x00\xff{key}", "a:append", strings.Repeat("\xfe", 4096)} {
		must(c.Set(ctx, set(key, key)))
		equal(t, get(c, key).Key, key)
		equal(t, must(c.Delete(ctx, pawl.DeleteOp{Key: key, IfValue: []byte(key)})).Applied, true)
	}
}

func TestZeroIsACondition(t *testing.T) {
	c, key := connect(t), t.Name()
	for _, want := range []bool{true, false} {
		equal(t, must(c.Set(ctx, pawl.SetOp{Key: key, IfRevision: pawl.Ptr[uint64](0)})).Applied, want)
	}
	large := make([]byte, 100_000)
	for _, swap := range [][2][]byte{{get(c, key).Value, large}, {large, nil}} {
		for _, want := range []bool{true, false} {
			equal(t, must(c.Set(ctx, pawl.SetOp{Key: key, IfValue: swap[0], Value: swap[1]})).Applied, want)
		}
	}
}

func TestKeyOperations(t *testing.T) {
	c, key := connect(t), t.Name()
	equal(t, must(c.Increment(ctx, pawl.IncrementOp{Key: key})), 0)
	appended := must(c.Append(ctx, pawl.AppendOp{Key: key, Value: []byte("ab"), Offset: pawl.Ptr(0)}))
	equal(t, appended.Size, 2)
	must(c.Extend(ctx, pawl.ExtendOp{Key: key, TTL: 10 * time.Hour, IfNoTTL: true}))
	previous := must(c.Set(ctx, pawl.SetOp{Key: key, KeepTTL: true, IfPresent: true, ReturnPrevious: true})).Previous
	equal(t, string(previous.Value), "ab")
	equal(t, get(c, key).TTL.Round(time.Hour), 10*time.Hour)
	equal(t, must(c.Get(ctx, pawl.GetOp{Key: key, AsOf: appended.Timestamp, OmitValue: true})).Entry.Size, 2)
	equal(t, must(c.Exists(ctx, pawl.ExistsOp{Key: key})), true)
	equal(t, must(c.Exists(ctx, pawl.ExistsOp{Key: key, Ephemeral: true})), false)
	is(t, errorOf(c.Extend(ctx, pawl.ExtendOp{Key: key, ExpireAt: time.Unix(0, 0)})), pawl.ErrInvalidArgument)
	must(c.Extend(ctx, pawl.ExtendOp{Key: key, ExpireAt: time.Now().Add(-time.Hour), IfTTL: true}))
	equal(t, get(c, key), nil)

	task := pawl.SetOp{Key: key + "/", Sequential: true, MinNumber: 7, Digits: 2}
	equal(t, must(c.Set(ctx, task)).Key, key+"/07")
	timestamp := must(c.Set(ctx, task)).Timestamp
	equal(t, must(c.ScanPage(ctx, pawl.ScanOp{Prefix: key, PageSize: 1, Count: true})).Count, 2)
	equal(t, must(c.DeleteRange(ctx, pawl.DeleteRangeOp{Prefix: key, WithinHistory: true})).Deleted, 2)
	equal(t, len(must(c.Scan(ctx, pawl.ScanOp{Prefix: key, PageSize: 1, AsOf: timestamp}).Collect())), 2)
}

func TestScanReadsLargePages(t *testing.T) {
	c, prefix := connect(t), t.Name()
	var steps []pawl.Step
	for i := 0; i < 1200; i++ {
		steps = append(steps, set(fmt.Sprintf("{%s}%04d", prefix, i), "\"\\\x00"))
	}
	must(c.Txn(ctx, pawl.TxnOp{Then: steps}))
	entries := must(c.Scan(ctx, pawl.ScanOp{Prefix: "{" + prefix}).Collect())
	equal(t, len(entries), 1200)
	equal(t, string(entries[1199].Value), "\"\\\x00")

	// The first page outlasts the context.
	brief, cancel := context.WithCancel(ctx)
	defer cancel()
	count := 0
	for scan := c.Scan(brief, pawl.ScanOp{Prefix: "{" + prefix}); scan.Next(); count++ {
		cancel()
	}
	equal(t, count, 1000)
}

func TestInvalidRequests(t *testing.T) {
	c := connect(t)
	for _, err := range []error{
		errorOf(c.Get(ctx, pawl.GetOp{})),
		errorOf(c.Delete(ctx, pawl.DeleteOp{})),
		errorOf(c.DeleteRange(ctx, pawl.DeleteRangeOp{})),
		errorOf(c.Set(ctx, pawl.SetOp{Key: "k", TTL: -1})),
		errorOf(c.Set(ctx, pawl.SetOp{Key: "k", Value: make([]byte, 8<<20)})),
		errorOf(c.Set(ctx, set("k", ""), pawl.WithGuard(pawl.Guard{}))),
		errorOf(c.Txn(ctx, pawl.TxnOp{Then: []pawl.Step{nil}})),
		errorOf(c.Txn(ctx, pawl.TxnOp{Then: []pawl.Step{set("k", "")}, If: []pawl.Condition{{}}})),
		errorOf(c.Txn(ctx, pawl.TxnOp{Then: []pawl.Step{pawl.NextOp{Name: "\xff", Create: true}}})),
		errorOf(c.NewAllocator(pawl.ReserveOp{Name: "s", Count: -10}).Next(ctx)),
		errorOf(c.Lock(ctx, pawl.LockOp{Name: "l", Lease: 30})),
		errorOf(c.Watch(ctx, pawl.WatchOp{Key: "k", Position: "wrong"})),
	} {
		is(t, err, pawl.ErrInvalidArgument)
	}
}

func TestSequences(t *testing.T) {
	c, name := connect(t), t.Name()
	var steps []pawl.Step
	for i := 0; i < 150; i++ {
		steps = append(steps, pawl.CreateSequenceOp{Name: fmt.Sprint(name, "/", i)})
	}
	equal(t, must(c.Txn(ctx, pawl.TxnOp{Then: steps})).Results[149].CreateSequence.IsNew, true)
	equal(t, len(must(c.ListSequences(ctx, name).Collect())), 150)
	name += "/0"
	zero := pawl.Ptr[int64](0)
	equal(t, must(c.AlterSequence(ctx, pawl.AlterSequenceOp{Name: name, Restart: zero, Min: zero})).Min, zero)
	equal(t, must(c.Next(ctx, pawl.NextOp{Name: name})), 0)
	is(t, c.DeleteSequence(ctx, pawl.DeleteSequenceOp{Name: name}), nil)
	is(t, c.DeleteSequence(ctx, pawl.DeleteSequenceOp{Name: name}), pawl.ErrNotFound)
}

func TestSpacesAndRanges(t *testing.T) {
	c := connect(t)
	for i := 0; i < 3; i++ {
		must(c.Set(ctx, pawl.SetOp{Space: "named", Key: "k"}))
	}
	must(c.Compact(ctx, pawl.CompactOp{Space: "named", Revision: 4}))
	equal(t, must(c.GetSpace(ctx, pawl.GetSpaceOp{Space: "named"})).FirstRevision, 4)
	is(t, errorOf(c.Get(ctx, pawl.GetOp{Space: "named", Key: "k", Revision: 2})), pawl.ErrCompacted)

	const space = "ranged:orders"
	equal(t, must(c.SplitRange(ctx, pawl.SplitRangeOp{Space: space, Key: "m"})).Ranges, 2)
	equal(t, must(c.ListRanges(ctx, space))[1].Start, "m")
	equal(t, must(c.MoveRange(ctx, pawl.MoveRangeOp{Space: space, Cancel: true})), pawl.RangeCounts{Ranges: 2})
	equal(t, must(c.MergeRanges(ctx, pawl.MergeRangesOp{Space: space, Key: "m"})).Ranges, 1)
}

func TestStreams(t *testing.T) {
	c, name := connect(t), t.Name()
	settings := pawl.StreamSettings{Stream: name, Partitions: 2, Retention: time.Hour}
	equal(t, must(c.CreateStream(ctx, pawl.CreateStreamOp(settings))), true)
	equal(t, must(c.ListStreams(ctx, name).Collect()), []pawl.StreamSettings{settings})
	read := pawl.ReadStreamOp{Stream: name, Partition: 1}
	records := c.FollowStream(ctx, read)
	for _, value := range []string{"a", ""} {
		must(c.AppendStream(ctx,
			pawl.AppendStreamOp{Stream: name, Partition: pawl.Ptr(1), Values: [][]byte{[]byte(value)}}))
		equal(t, string(next(t, records).Value), value)
	}
	commit := pawl.CommitOffsetOp{Stream: name, Partition: 1, Consumer: "c", Offset: 2, IfOffset: pawl.Ptr[uint64](0)}
	equal(t, must(c.Txn(ctx, pawl.TxnOp{Then: []pawl.Step{commit}})).Results[0].Partition.Committed, 2)
	is(t, errorOf(c.CommitOffset(ctx, commit)), pawl.ErrConflict)
	must(c.TrimStream(ctx, pawl.TrimStreamOp{Stream: name, Partition: 1, Offset: 1}))
	equal(t, must(c.ReadStream(ctx, read)).Records[0].Offset, 1)
	equal(t, must(c.DescribeStream(ctx, pawl.DescribeStreamOp{Stream: name})).Partitions[1].EndOffset, 2)
	stale := pawl.CommitOffsetOp{Stream: name, Consumer: "c", IfStreamID: must(c.ReadStream(ctx, read)).StreamID}
	must(c.CommitOffset(ctx, stale))
	equal(t, must(c.DeleteStream(ctx, pawl.DeleteStreamOp{Stream: name})), true)
	must(c.CreateStream(ctx, pawl.CreateStreamOp(settings)))
	is(t, errorOf(c.CommitOffset(ctx, stale)), pawl.ErrConflict)
}

func TestWatchPosition(t *testing.T) {
	c, op := connect(t), pawl.WatchOp{Prefix: t.Name() + "/"}
	watcher := must(c.Watch(ctx, op))
	large := strings.Repeat("x", 200_000)
	must(c.Txn(ctx, pawl.TxnOp{Then: []pawl.Step{set(op.Prefix+"a", large), set(op.Prefix+"b", "")}}))
	equal(t, next(t, &watcher.Cursor).Entry.Size, len(large))
	middle := watcher.Position()
	next(t, &watcher.Cursor)
	go watcher.Close()
	equal(t, watcher.Next(), false)
	is(t, watcher.Err(), nil)

	must(c.Set(ctx, set(op.Prefix+"c", "")))
	for position, key := range map[string]string{middle: "a", watcher.Position(): "c"} {
		watching, cancel := context.WithCancel(ctx)
		op.Position = position
		resumed := must(c.Watch(watching, op))
		equal(t, next(t, &resumed.Cursor).Entry.Key, op.Prefix+key)
		cancel()
		is(t, errorOf(resumed.Collect()), context.Canceled, pawl.ErrCancelled)
	}
}
