namespace Pawl.Client;

/// <summary>Created is false if an equal stream existed.</summary>
public sealed record PawlStreamCreated(bool Created);

/// <summary>Deleted is false if there was no such stream.</summary>
public sealed record PawlStreamDeleted(bool Deleted);

/// <summary>A stream's name and settings. A retention of 0 is no limit.</summary>
public sealed record PawlStreamSettings(string Stream, int Partitions, ulong RetentionBytes, ulong RetentionMs);

/// <summary>The offsets of a partition. Committed is that of the request's consumer.</summary>
public sealed record PawlPartitionState(
    int Partition, ulong FirstOffset, ulong EndOffset, ulong Bytes, ulong Committed);

/// <summary>A stream and its partitions.</summary>
public sealed record PawlStreamInfo(PawlStreamSettings Settings, IReadOnlyList<PawlPartitionState> Partitions);

/// <summary>One page of streams. Next is the start of the next page, and empty on the last.</summary>
public sealed record PawlStreamList(IReadOnlyList<PawlStreamSettings> Streams, string Next);

/// <summary>Where a batch was stored. Offset is that of its first record.</summary>
public sealed record PawlAppended(int Partition, ulong Offset, ulong Count, ulong Timestamp);

/// <summary>One record of a stream.</summary>
public sealed record PawlStreamRecord(int Partition, ulong Offset, PawlBytes Key, PawlBytes Value, ulong Timestamp);

/// <summary>Consecutive records of a partition, and where to continue.</summary>
public sealed record PawlStreamPage(
    IReadOnlyList<PawlStreamRecord> Records, ulong NextOffset, PawlPartitionState State)
{
    /// <summary>Differs between streams that have had the same name.</summary>
    public ulong StreamId { get; init; }
}
