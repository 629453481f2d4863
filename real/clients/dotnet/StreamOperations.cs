using System.Text.Json.Serialization;

namespace Pawl.Client;

/// <summary>Creates a stream, unless an equal one exists.</summary>
public sealed record StreamCreate(string Stream)
    : PawlOperation<PawlStreamCreated>("create_stream", new("PUT", "streams/{stream}", "Store/CreateStream"))
{
    /// <summary>At most 256; 0 means 1.</summary>
    public int Partitions { get; init; }

    /// <summary>Limits the size of each partition; 0 means no limit.</summary>
    public ulong RetentionBytes { get; init; }

    /// <summary>Deletes each batch after this time; zero means never.</summary>
    [JsonPropertyName("retention_ms")]
    public TimeSpan Retention { get; init; }
}

/// <summary>Deletes a stream with its records and consumer offsets.</summary>
public sealed record StreamDelete(string Stream)
    : PawlOperation<PawlStreamDeleted>("delete_stream", new("DELETE", "streams/{stream}", "Store/DeleteStream"));

/// <summary>Lists one page of streams. It cannot be a step of a transaction.</summary>
public sealed record StreamList(string? Prefix = null, string? Start = null)
    : PawlOperation<PawlStreamList>("list_streams", new("GET", "streams", "Store/ListStreams"));

/// <summary>Reads the settings and offsets of a stream.</summary>
public sealed record StreamDescribe(string Stream)
    : PawlOperation<PawlStreamInfo>("describe_stream", new("GET", "streams/{stream}", "Store/DescribeStream"))
{
    /// <summary>Also returns this consumer's offsets.</summary>
    public string? Consumer { get; init; }
}

/// <summary>Appends a batch of records to one partition.</summary>
public sealed record StreamAppend(string Stream, IReadOnlyList<PawlBytes> Values)
    : PawlOperation<PawlAppended>("append_stream", new("POST", "streams/{stream}:append", "Store/AppendStream"))
{
    /// <summary>The key of the records. Equal keys go to the same partition.</summary>
    public PawlBytes? Key { get; init; }

    /// <summary>Appends to this partition, whatever the key.</summary>
    public int? Partition { get; init; }

    /// <summary>Fails with Conflict unless the first record gets this offset.</summary>
    public ulong? IfOffset { get; init; }
}

/// <summary>Reads one page of a partition. It cannot be a step of a transaction.</summary>
public sealed record StreamRead(string Stream)
    : PawlOperation<PawlStreamPage>("read_stream",
        new("GET", "streams/{stream}:read", "Store/ReadStream") { Waits = true })
{
    /// <summary>The partition.</summary>
    public int Partition { get; init; }

    /// <summary>Where to begin. By default, at the consumer's offset or the oldest record.</summary>
    public ulong? Offset { get; init; }

    /// <summary>The consumer whose committed offset to use.</summary>
    public string? Consumer { get; init; }

    /// <summary>The page size, up to 10,000; 0 means 1,000.</summary>
    public int Limit { get; init; }

    /// <summary>How long to wait for a record. Keep it a second below the attempt timeout.</summary>
    [JsonPropertyName("wait_ms")]
    public TimeSpan Wait { get; init; }
}

/// <summary>Stores the next offset that a consumer will read.</summary>
public sealed record StreamCommit(string Stream, string Consumer, ulong Offset)
    : PawlOperation<PawlPartitionState>("commit_offset", new("POST", "streams/{stream}:commit", "Store/CommitOffset"))
{
    /// <summary>The partition.</summary>
    public int Partition { get; init; }

    /// <summary>Fails with Conflict unless this is the consumer's offset; 0 if it has none.</summary>
    public ulong? IfOffset { get; init; }

    /// <summary>If not 0, fails with Conflict unless the stream still has this StreamId.</summary>
    public ulong IfStreamId { get; init; }
}

/// <summary>Deletes the batches that lie entirely before an offset.</summary>
public sealed record StreamTrim(string Stream, ulong Offset)
    : PawlOperation<PawlPartitionState>("trim_stream", new("POST", "streams/{stream}:trim", "Store/TrimStream"))
{
    /// <summary>The partition.</summary>
    public int Partition { get; init; }
}
