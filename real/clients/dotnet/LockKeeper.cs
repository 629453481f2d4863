using System.Diagnostics.CodeAnalysis;

namespace Pawl.Client;

/// <summary>Renews a granted lock. It does not refer to its PawlLock, which can therefore be collected.</summary>
[SuppressMessage("Design", "CA1001", Justification = "Lost stays usable after the lock ends, and has no timer.")]
internal sealed class LockKeeper
{
    private readonly LockClaim claim;
    private readonly LockKeeper? session;
    private readonly CancellationTokenSource lost = new();
    private readonly TaskCompletionSource released = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource abandoned = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Task holding;
    private volatile Deadline lease;

    public LockKeeper(PawlClient client, LockClaim claim, Deadline lease, LockKeeper? session)
    {
        (this.claim, this.lease, this.session) = (claim, lease, session);
        holding = Hold(client);
    }

    public bool IsHeld => !lease.HasPassed && !lost.IsCancellationRequested && !released.Task.IsCompleted
        && session is not { IsHeld: false };

    public CancellationToken Lost => lost.Token;

    public async Task Release()
    {
        if (!released.TrySetResult()) return;
        await holding.ConfigureAwait(false);
        await claim.Release().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Lets the lease run out: work that has only the token needs that time to stop.</summary>
    public void Abandon() => abandoned.TrySetResult();

    private async Task Hold(PawlClient client)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(client.Closed);
        var renewing = KeepRenewing(stop.Token);
        await Task.WhenAny(renewing, released.Task, abandoned.Task, session?.holding ?? released.Task)
            .ConfigureAwait(false);
        if (!released.Task.IsCompleted)
        {
            // Not awaited, because the application's callbacks may block or dispose this lock.
            _ = lost.CancelAsync();
            var cause = abandoned.Task.IsCompleted ? " error=\"it was collected without being disposed\"" : "";
            client.Reporter.Warn($"lock lost name={Reporter.Quote(claim.Name)} token={claim.Token}{cause}");
        }
        await stop.CancelAsync().ConfigureAwait(false);
        await renewing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Ends, by returning or throwing, no later than the lease.</summary>
    private async Task KeepRenewing(CancellationToken stop)
    {
        if (claim.Expiry == TimeSpan.Zero) await Task.Delay(Timeout.Infinite, stop).ConfigureAwait(false);
        while (true)
        {
            var pause = Deadline.Max(TimeSpan.Zero, lease.Left - (claim.Expiry * 0.6));
            await Task.Delay(pause, stop).ConfigureAwait(false);
            var renewed = await claim.Renew(lease.Left, stop).WaitAsync(lease.Left, stop).ConfigureAwait(false);
            if (lease.HasPassed) return;
            lease = renewed;
        }
    }
}
