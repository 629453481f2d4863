namespace Pawl.Client;

/// <summary>The result of a lock request. An acquired lock renews itself until it is disposed or lost.</summary>
public sealed class PawlLock : IAsyncDisposable
{
    private readonly LockClaim claim;
    private readonly PawlLock? session;
    private readonly CancellationTokenSource lost = new();
    private readonly TaskCompletionSource disposed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Task holding = Task.CompletedTask;
    private volatile Deadline? lease;

    internal PawlLock(LockClaim claim, Deadline? lease, PawlLock? session, CancellationToken closed)
    {
        (this.claim, this.lease, this.session) = (claim, lease, session);
        IsAcquired = lease is not null;
        if (lease is null) lost.Cancel();
        else holding = Hold(lease, closed);
    }

    /// <summary>The lock's name.</summary>
    public string Name => claim.Name;

    /// <summary>The request obtained the lock. This stays true after a loss; see <see cref="IsHeld"/>.</summary>
    public bool IsAcquired { get; }

    /// <summary>The lease still runs. This reads the clock, so it does not depend on the thread pool.</summary>
    public bool IsHeld => lease is { HasPassed: false } && !lost.IsCancellationRequested
        && !disposed.Task.IsCompleted && session is not { IsHeld: false };

    /// <summary>Larger than the token of every earlier grant. Throws if the lock was not acquired.</summary>
    public ulong FencingToken =>
        IsAcquired ? claim.Token : throw new InvalidOperationException($"The lock {Name} was not acquired.");

    /// <summary>Identifies this grant, to guard a write or to own a key.</summary>
    public PawlGuard Guard => new(Name, FencingToken);

    /// <summary>
    /// Canceled when a renewal is refused, when only a tenth of the lease is left, or when the session or the client
    /// ends. Disposing the lock does not cancel it.
    /// </summary>
    public CancellationToken Lost => lost.Token;

    /// <summary>Releases the lock. It does not throw: a lock that cannot be released expires.</summary>
    public async ValueTask DisposeAsync()
    {
        if (!disposed.TrySetResult() || !IsAcquired) return;
        await holding.ConfigureAwait(false);
        await claim.Release().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task Hold(Deadline first, CancellationToken closed)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(closed);
        var renewing = KeepRenewing(first, stop.Token);
        await Task.WhenAny(renewing, disposed.Task, session?.holding ?? disposed.Task).ConfigureAwait(false);
        // Not awaited, because the application's callbacks may block or dispose this lock.
        if (!disposed.Task.IsCompleted) _ = lost.CancelAsync();
        await stop.CancelAsync().ConfigureAwait(false);
        await renewing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Ends, by returning or throwing, no later than the lease.</summary>
    private async Task KeepRenewing(Deadline current, CancellationToken stop)
    {
        if (claim.Expiry == TimeSpan.Zero) await Task.Delay(Timeout.Infinite, stop).ConfigureAwait(false);
        while (true)
        {
            var pause = Deadline.Max(TimeSpan.Zero, current.Left - (claim.Expiry * 0.6));
            await Task.Delay(pause, stop).ConfigureAwait(false);
            var renewed = await claim.Renew(current.Left, stop).WaitAsync(current.Left, stop).ConfigureAwait(false);
            if (current.HasPassed) return;
            lease = current = renewed;
        }
    }
}
