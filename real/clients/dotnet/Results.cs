using System.Text.Json.Serialization;

namespace Pawl.Client;

/// <summary>A sequence. Current is its last allocated value, and Incarnation its create revision.</summary>
public sealed record PawlSequence(string Name, long Initial, long Increment, long? Min, long? Max, bool Cycle,
    long Current, ulong Revision, ulong Incarnation, bool FollowsClock);

/// <summary>A sequence after an operation, and whether the operation created it.</summary>
public sealed record PawlSequenceResult(PawlSequence Sequence, bool IsNew);

/// <summary>The create revision of a deleted sequence.</summary>
public sealed record PawlDeletedSequence(ulong Incarnation);

/// <summary>The values Start, Start + Increment and so on, up to and including End.</summary>
public sealed record PawlSequenceRange([property: JsonPropertyName("first")] long Start,
    [property: JsonPropertyName("last")] long End, long Count, long Increment, ulong Revision)
{
    /// <summary>A replay under an idempotency key, whose sequence has since been deleted or altered.</summary>
    public bool IncarnationEnded { get; init; }
}

/// <summary>A key with its value, and the revision and hybrid timestamp of its last change.</summary>
public sealed record PawlEntry(PawlBytes Key, PawlBytes Value, ulong Revision, ulong Timestamp)
{
    /// <summary>The revision at which the key was created.</summary>
    public ulong CreateRevision { get; init; }

    /// <summary>The number of writes since the key was created.</summary>
    public long Version { get; init; }

    /// <summary>The remaining time to live; zero if there is none, and in scans, events and snapshots.</summary>
    [JsonPropertyName("ttl_ms")]
    public TimeSpan Ttl { get; init; }

    /// <summary>The lock with which the key ends.</summary>
    public PawlGuard? Session { get; init; }

    /// <summary>The length of the value, even if the value is omitted.</summary>
    public long Size { get; init; }
}

/// <summary>The entry, or null for a missing key. A watch from Revision + 1 misses nothing.</summary>
public sealed record PawlReadResult(PawlEntry? Entry, ulong Revision);

/// <summary>The result of a write. Applied is false if a condition was false or there was no key to change.</summary>
public sealed record PawlWriteResult(bool Applied, bool Existed, ulong Revision, ulong Timestamp)
{
    /// <summary>With ReturnPrevious: the entry that the write found.</summary>
    public PawlEntry? Previous { get; init; }

    /// <summary>With AppendNumber or Sequential: the complete key.</summary>
    public PawlBytes Key { get; init; }

    /// <summary>After an append: the new length.</summary>
    public long Size { get; init; }
}

/// <summary>A key's number after an increment.</summary>
public sealed record PawlNumberResult(long Number, ulong Revision, ulong Timestamp);

/// <summary>A page of keys. Next is the start of the next page, and is empty on the last one.</summary>
public sealed record PawlScanPage(IReadOnlyList<PawlEntry> Entries, PawlBytes Next, ulong Revision, long Count);

/// <summary>The number of deleted keys and, with ReturnPrevious, their entries.</summary>
public sealed record PawlDeleteRangeResult(long Deleted, ulong Revision, IReadOnlyList<PawlEntry> Previous)
{
    /// <summary>The keys may not fit in the history, so only an earlier backup is sure to have them.</summary>
    public bool ExceedsHistory { get; init; }
}

/// <summary>A change of a key. After a deletion, Entry has only the key, revision and timestamp.</summary>
public sealed record PawlEvent(bool Deleted, PawlEntry Entry, PawlEntry? Previous)
{
    /// <summary>Instead of a change: all ephemeral keys of one group are gone.</summary>
    public bool Lost { get; init; }
}

/// <summary>Changes, possibly none, and the cursor that resumes the watch after them.</summary>
public sealed record PawlWatchBatch(IReadOnlyList<PawlEvent> Events, string Cursor);

/// <summary>The name and fencing token of one grant of a lock.</summary>
public sealed record PawlGuard(string Lock, ulong Token);

/// <summary>The holder of a lock, and the minimum time left of its lease.</summary>
public sealed record PawlLockHolder(string Name, string Owner, ulong Token,
    [property: JsonPropertyName("left_ms")] TimeSpan Left);

/// <summary>What a script returned. One property is set, or none for nil.</summary>
public sealed record PawlScriptValue([property: JsonPropertyName("integer")] long? Number, PawlBytes? Text,
    PawlScriptList? List, string? Status, string? Error);

/// <summary>A Lua array.</summary>
public sealed record PawlScriptList(IReadOnlyList<PawlScriptValue> Values);
