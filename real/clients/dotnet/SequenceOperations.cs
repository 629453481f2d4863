namespace Pawl.Client;

/// <summary>Creates a sequence. Creating it again with equal parameters succeeds.</summary>
public sealed record CreateSequence(string Name)
    : PawlOperation<PawlSequenceResult>("create_sequence", new("PUT", "sequences/{name}", "Sequencer/Create"))
{
    /// <summary>The value before the first one. Default: 0.</summary>
    public long? Initial { get; init; }

    /// <summary>The step between values; negative to count down. Default: 1.</summary>
    public long? Increment { get; init; }

    /// <summary>The smallest value.</summary>
    public long? Min { get; init; }

    /// <summary>The largest value.</summary>
    public long? Max { get; init; }

    /// <summary>Wraps around after the last value.</summary>
    public bool Cycle { get; init; }

    /// <summary>Creates a timestamp sequence, which takes no other parameters.</summary>
    public bool FollowsClock { get; init; }

    /// <summary>Lets the sequence get a time to live.</summary>
    public bool Expirable { get; init; }
}

/// <summary>Allocates consecutive values of a sequence.</summary>
public sealed record ReserveSequence(string Name, long Count = 1)
    : PawlOperation<PawlSequenceRange>("reserve", new("POST", "sequences/{name}:reserve", "Sequencer/Reserve"))
{
    /// <summary>Creates a missing sequence with default parameters.</summary>
    public bool Create { get; init; }
}

/// <summary>Reads a sequence.</summary>
public sealed record GetSequence(string Name)
    : PawlOperation<PawlSequenceResult>("get_sequence", new("GET", "sequences/{name}", "Sequencer/Get"));

/// <summary>Changes a sequence. Null properties keep their values.</summary>
public sealed record AlterSequence(string Name)
    : PawlOperation<PawlSequenceResult>("alter_sequence", new("PATCH", "sequences/{name}", "Sequencer/Alter"))
{
    /// <summary>The next value to allocate.</summary>
    public long? Restart { get; init; }

    /// <summary>The step between values.</summary>
    public long? Increment { get; init; }

    /// <summary>The smallest value.</summary>
    public long? Min { get; init; }

    /// <summary>The largest value.</summary>
    public long? Max { get; init; }

    /// <summary>Wraps around after the last value.</summary>
    public bool? Cycle { get; init; }

    /// <summary>Allows a change after which values can repeat.</summary>
    public bool Rewind { get; init; }
}

/// <summary>Deletes a sequence.</summary>
public sealed record DeleteSequence(string Name)
    : PawlOperation<PawlDeletedSequence>("delete_sequence", new("DELETE", "sequences/{name}", "Sequencer/Delete"));
