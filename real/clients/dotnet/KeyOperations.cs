using System.Text.Json.Serialization;

namespace Pawl.Client;

/// <summary>Reads a key.</summary>
public sealed record GetKey(PawlBytes Key) : PawlOperation<PawlReadResult>("get", new("GET", "keys/{key}", "Store/Get"))
{
    /// <summary>A named space; null for the default space.</summary>
    public string? Space { get; init; }

    /// <summary>Uses the separate ephemeral keys, which are lost when the leader changes.</summary>
    public bool Ephemeral { get; init; }

    /// <summary>Reads at this earlier revision.</summary>
    public ulong Revision { get; init; }

    /// <summary>Reads as of this hybrid timestamp.</summary>
    public ulong AsOf { get; init; }

    /// <summary>Returns metadata only.</summary>
    public bool OmitValue { get; init; }
}

/// <summary>Stores a value under a key.</summary>
public sealed record SetKey(PawlBytes Key, PawlBytes Value)
    : PawlOperation<PawlWriteResult>("set", new("PUT", "keys/{key}", "Store/Set") { RawValue = true })
{
    /// <summary>A named space; null for the default space.</summary>
    public string? Space { get; init; }

    /// <summary>Uses the separate ephemeral keys, which are lost when the leader changes.</summary>
    public bool Ephemeral { get; init; }

    /// <summary>Only if the key does not exist.</summary>
    public bool IfAbsent { get; init; }

    /// <summary>Only if the key exists.</summary>
    public bool IfPresent { get; init; }

    /// <summary>Only if the key has this revision; 0 means that it does not exist.</summary>
    public ulong? IfRevision { get; init; }

    /// <summary>Only if the key has this value.</summary>
    public PawlBytes? IfValue { get; init; }

    /// <summary>Deletes the key after this time; zero means never.</summary>
    [JsonPropertyName("ttl_ms")]
    public TimeSpan Ttl { get; init; }

    /// <summary>Keeps the key's time to live and session.</summary>
    public bool KeepTtl { get; init; }

    /// <summary>Deletes the key when this lock ends. The lock needs the key's partition key.</summary>
    public PawlGuard? Session { get; init; }

    /// <summary>Returns what was stored before.</summary>
    public bool ReturnPrevious { get; init; }

    /// <summary>In a transaction: appends to the key the number that the closest earlier step took.</summary>
    public bool AppendNumber { get; init; }

    /// <summary>Creates a new key by appending the prefix's next number.</summary>
    public bool Sequential { get; init; }

    /// <summary>With Sequential: skips ahead to this number if the counter is lower.</summary>
    public ulong MinNumber { get; init; }

    /// <summary>Pads the appended number with zeros to this width.</summary>
    public int Digits { get; init; }

    internal override bool FitsRoute => IfValue is not { Memory.Length: > 4096 };
}

/// <summary>Deletes a key.</summary>
public sealed record DeleteKey(PawlBytes Key)
    : PawlOperation<PawlWriteResult>("delete", new("DELETE", "keys/{key}", "Store/Delete"))
{
    /// <summary>A named space; null for the default space.</summary>
    public string? Space { get; init; }

    /// <summary>Uses the separate ephemeral keys, which are lost when the leader changes.</summary>
    public bool Ephemeral { get; init; }

    /// <summary>Only if the key has this revision.</summary>
    public ulong? IfRevision { get; init; }

    /// <summary>Only if the key has this value.</summary>
    public PawlBytes? IfValue { get; init; }

    /// <summary>Returns what was stored before.</summary>
    public bool ReturnPrevious { get; init; }
}

/// <summary>Changes or removes a key's time to live.</summary>
public sealed record ExtendKey(PawlBytes Key)
    : PawlOperation<PawlWriteResult>("extend", new("POST", "keys/{key}:extend", "Store/Extend"))
{
    /// <summary>A named space; null for the default space.</summary>
    public string? Space { get; init; }

    /// <summary>Uses the separate ephemeral keys, which are lost when the leader changes.</summary>
    public bool Ephemeral { get; init; }

    /// <summary>Deletes the key this long from now.</summary>
    [JsonPropertyName("ttl_ms")]
    public TimeSpan Ttl { get; init; }

    /// <summary>Removes the time to live.</summary>
    public bool Persist { get; init; }
}

/// <summary>Adds to the integer that a key holds. A missing key counts as 0.</summary>
public sealed record IncrementKey(PawlBytes Key, long? Delta = 1)
    : PawlOperation<PawlNumberResult>("increment", new("POST", "keys/{key}:increment", "Store/Increment"))
{
    /// <summary>A named space; null for the default space.</summary>
    public string? Space { get; init; }

    /// <summary>Uses the separate ephemeral keys, which are lost when the leader changes.</summary>
    public bool Ephemeral { get; init; }
}

/// <summary>Appends to a value. A missing key counts as empty.</summary>
public sealed record AppendKey(PawlBytes Key, PawlBytes Value)
    : PawlOperation<PawlWriteResult>("append", new("POST", "keys/{key}:append", "Store/Append") { RawValue = true })
{
    /// <summary>A named space; null for the default space.</summary>
    public string? Space { get; init; }

    /// <summary>Uses the separate ephemeral keys, which are lost when the leader changes.</summary>
    public bool Ephemeral { get; init; }

    /// <summary>Writes at this byte offset instead of at the end.</summary>
    public int? Offset { get; init; }
}

/// <summary>Lists one page of keys in byte order. <see cref="PawlClient.Scan"/> lists all pages.</summary>
public sealed record ScanKeys() : PawlOperation<PawlScanPage>("scan", new("GET", "keys", "Store/Scan"))
{
    /// <summary>A named space; null for the default space.</summary>
    public string? Space { get; init; }

    /// <summary>Uses the separate ephemeral keys, which are lost when the leader changes.</summary>
    public bool Ephemeral { get; init; }

    /// <summary>Only keys that begin with this.</summary>
    public PawlBytes? Prefix { get; init; }

    /// <summary>Only keys from this one on.</summary>
    public PawlBytes? Start { get; init; }

    /// <summary>Only keys before this one.</summary>
    public PawlBytes? End { get; init; }

    /// <summary>The page size, up to 10,000; 0 means 100, or 1,000 in a client's Scan.</summary>
    public int Limit { get; init; }

    /// <summary>Reads at this earlier revision.</summary>
    public ulong Revision { get; init; }

    /// <summary>Reads as of this hybrid timestamp.</summary>
    public ulong AsOf { get; init; }

    /// <summary>Returns keys and metadata only.</summary>
    public bool OmitValues { get; init; }

    /// <summary>Also counts all keys of the range.</summary>
    public bool Count { get; init; }
}

/// <summary>Deletes all keys of a prefix or range atomically.</summary>
public sealed record DeleteRange()
    : PawlOperation<PawlDeleteRangeResult>("delete_range", new("DELETE", "keys", "Store/DeleteRange"))
{
    /// <summary>A named space; null for the default space.</summary>
    public string? Space { get; init; }

    /// <summary>Uses the separate ephemeral keys, which are lost when the leader changes.</summary>
    public bool Ephemeral { get; init; }

    /// <summary>Only keys that begin with this.</summary>
    public PawlBytes? Prefix { get; init; }

    /// <summary>Only keys from this one on.</summary>
    public PawlBytes? Start { get; init; }

    /// <summary>Only keys before this one.</summary>
    public PawlBytes? End { get; init; }

    /// <summary>Returns what was stored before.</summary>
    public bool ReturnPrevious { get; init; }

    /// <summary>Fails with Conflict if the deletion would exceed the history. Not in a transaction.</summary>
    public bool WithinHistory { get; init; }
}
