using System.Runtime.CompilerServices;

namespace Pawl.Client;

/// <summary>
/// The result of a lock request. An acquired lock renews itself until it is disposed, lost or garbage-collected.
/// </summary>
public sealed class PawlLock : IAsyncDisposable
{
    /// <summary>The guards for which a write was refused, so that the application knows of their loss.</summary>
    private static readonly ConditionalWeakTable<PawlGuard, PawlException> Refusals = [];

    private readonly LockClaim claim;
    private readonly PawlGuard guard;
    private readonly LockKeeper? keeper;
    private readonly PawlLock? session;
    /// <summary>The application has learned that the lock is no longer held, or has disposed it.</summary>
    private volatile bool isEndKnown;

    internal PawlLock(PawlClient client, LockClaim claim, Deadline? lease, PawlLock? session)
    {
        (this.claim, this.session) = (claim, session);
        guard = new(claim.Name, claim.Token);
        if (lease is not null) keeper = new(client, claim, lease, session?.keeper);
    }

    /// <summary>Stops renewing a lock that the application can no longer release.</summary>
    ~PawlLock() => keeper?.Abandon();

    /// <summary>The lock's name.</summary>
    public string Name => claim.Name;

    /// <summary>The request obtained the lock. This stays true after a loss; see <see cref="IsHeld"/>.</summary>
    public bool IsAcquired => keeper is not null;

    /// <summary>The lease still runs. This reads the clock, so it does not depend on the thread pool.</summary>
    public bool IsHeld
    {
        get
        {
            if (Holds) return true;
            isEndKnown = true;
            return false;
        }
    }

    /// <summary>Larger than the token of every earlier grant. Throws if the lock was not acquired.</summary>
    public ulong FencingToken => Guard.Token;

    /// <summary>Identifies this grant, to guard a write or to own a key.</summary>
    public PawlGuard Guard =>
        IsAcquired ? guard : throw new InvalidOperationException($"The lock {Name} was not acquired.");

    /// <summary>
    /// Canceled when the lock was broken, when only a tenth of the lease is left, when the session or the client
    /// ends, or when this object is collected. Disposing the lock cancels it only if the lock had ended before.
    /// </summary>
    public CancellationToken Lost
    {
        get
        {
            var lost = keeper?.Lost ?? new(canceled: true);
            if (lost.IsCancellationRequested) isEndKnown = true;
            return lost;
        }
    }

    /// <summary>For the library, whose questions tell the application nothing.</summary>
    internal bool Holds => keeper is { IsHeld: true };

    /// <summary>Changes the owner that observers see. Throws Fenced if the lock has ended.</summary>
    public async Task Proclaim(string owner,
        PawlCallOptions options = default, CancellationToken cancellationToken = default)
    {
        if (!IsHeld)
            throw new PawlException(PawlErrorCode.Fenced, PawlCertainty.DidNotHappen, $"the lock {Name} is not held");
        await claim.Proclaim(owner, options, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Releases the lock. One that cannot be released expires. A session first signals the loss of the locks under it,
    /// and waits up to two seconds for the work that Lead runs under them. If that goes on, the session is released
    /// after it, in the background.
    /// </summary>
    /// <exception cref="PawlException">
    /// Fenced, if the lock was lost and the application has not seen that: in IsHeld, in Lost, or as a refused
    /// guarded write.
    /// </exception>
    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        var wasKnown = isEndKnown || Refusals.TryGetValue(guard, out _);
        isEndKnown = true;
        await Release().ConfigureAwait(false);
        if (!wasKnown && keeper is { WasLost: true })
            throw new PawlException(PawlErrorCode.Fenced, PawlCertainty.DidNotHappen,
                $"the lock {Name} was lost before the end of its block");
    }

    /// <summary>Never throws.</summary>
    internal async Task Release()
    {
        if (keeper is not null) await keeper.Release().ConfigureAwait(false);
        GC.KeepAlive(session);
    }

    /// <summary>A key's session can cause Fenced too, but the message then names another lock.</summary>
    internal static void NoteRefusal(PawlGuard guard, PawlException error)
    {
        if (error.Message.Contains($"lock {guard.Lock} is ", StringComparison.Ordinal)) Refusals.TryAdd(guard, error);
    }

    internal bool BeginWork() => keeper?.BeginWork() ?? false;
}
