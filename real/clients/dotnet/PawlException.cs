namespace Pawl.Client;

/// <summary>Whether a failed call took effect, over all its attempts.</summary>
public enum PawlCertainty
{
    /// <summary>The call may have taken effect, or may still do so. Repeat it only with the same key.</summary>
    MayHaveHappened,
    /// <summary>The call had no effect and never will.</summary>
    DidNotHappen,
    /// <summary>The call took effect exactly once.</summary>
    Happened,
}

/// <summary>A call failed.</summary>
public sealed class PawlException(PawlErrorCode code, PawlCertainty certainty, string detail, Exception? cause = null)
    : Exception(detail, cause)
{
    /// <summary>The cause.</summary>
    public PawlErrorCode Code { get; } = code;

    /// <summary>Whether the call took effect.</summary>
    public PawlCertainty Certainty { get; internal set; } = certainty;

    /// <summary>The key with which to repeat a write; null for a read.</summary>
    public string? IdempotencyKey { get; internal set; }

    /// <summary>With AlreadyDone, the write's revision. With Compacted, the earliest usable one.</summary>
    public ulong Revision { get; init; }

    /// <summary>With AlreadyDone: the transaction ran its else branch.</summary>
    public bool TookElse { get; init; }

    /// <inheritdoc/>
    public override string Message => $"{Code} ({Certainty}): {base.Message}";

    /// <summary>Another attempt can succeed.</summary>
    internal bool IsTransient => Code is PawlErrorCode.Unreachable or PawlErrorCode.NotLeader
        or PawlErrorCode.Overloaded or PawlErrorCode.ShuttingDown or PawlErrorCode.LeadershipLost
        or PawlErrorCode.TimedOut;

    /// <summary>The state machine checked the idempotency record, so this covers earlier attempts too.</summary>
    internal bool IsConclusive => Code is PawlErrorCode.NotFound or PawlErrorCode.AlreadyExists
        or PawlErrorCode.Exhausted or PawlErrorCode.Conflict or PawlErrorCode.LockHeld or PawlErrorCode.Fenced
        or PawlErrorCode.AlreadyDone or PawlErrorCode.Compacted or PawlErrorCode.FutureRevision
        or PawlErrorCode.WrongType;

    /// <summary>A UUIDv7 gets these only for its date.</summary>
    internal bool IsMisdatedKey =>
        Code is PawlErrorCode.KeyFromFuture or PawlErrorCode.KeyExpired or PawlErrorCode.KeysFull;

    /// <summary>For another call to throw.</summary>
    internal PawlException Copy() => new(Code, Certainty, base.Message, InnerException);
}

/// <summary>A call was canceled, or its client was disposed while it ran.</summary>
public sealed class PawlCanceledException(PawlCertainty certainty, string? idempotencyKey, CancellationToken token)
    : OperationCanceledException($"The call was canceled ({certainty}).", token)
{
    /// <summary>Whether the call took effect.</summary>
    public PawlCertainty Certainty { get; } = certainty;

    /// <summary>The key with which to repeat a write; null for a read.</summary>
    public string? IdempotencyKey { get; } = idempotencyKey;
}
