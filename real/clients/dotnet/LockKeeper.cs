using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;

namespace Pawl.Client;

/// <summary>Renews a granted lock. It does not refer to its PawlLock, which can therefore be collected.</summary>
[SuppressMessage("Design", "CA1001", Justification = "Lost stays usable after the lock ends, and has no timer.")]
internal sealed class LockKeeper
{
    /// <summary>How long releasing a session waits for the work that it has told to stop.</summary>
    private static readonly TimeSpan StopWait = TimeSpan.FromSeconds(2);

    private readonly PawlClient client;
    private readonly LockClaim claim;
    private readonly LockKeeper? session;
    private readonly CancellationTokenSource lost = new();
    private readonly TaskCompletionSource released = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource abandoned = new(TaskCreationOptions.RunContinuationsAsynchronously);
    /// <summary>The locks under this one, and whether a leader's work runs under each.</summary>
    private readonly ConcurrentDictionary<LockKeeper, bool> dependents = new();
    private readonly Task holding;
    private volatile Deadline lease;
    private int lossReports;
    private volatile bool wasLost;

    public LockKeeper(PawlClient client, LockClaim claim, Deadline lease, LockKeeper? session)
    {
        (this.client, this.claim, this.lease, this.session) = (client, claim, lease, session);
        session?.dependents.TryAdd(this, false);
        holding = Hold();
    }

    public bool IsHeld => !lease.HasPassed && !lost.IsCancellationRequested && !released.Task.IsCompleted
        && session is not { IsHeld: false };

    public CancellationToken Lost => lost.Token;

    /// <summary>After the release: the work was not protected to its end.</summary>
    public bool WasLost => wasLost;

    /// <summary>Holds back the session's release until this lock's. Returns false if the lock has ended.</summary>
    public bool BeginWork()
    {
        if (session is not null) session.dependents[this] = true;
        return IsHeld;
    }

    public async Task Release()
    {
        if (!released.TrySetResult()) return;
        if (lease.HasPassed || session is { lease.HasPassed: true }) wasLost = true;
        session?.dependents.TryRemove(this, out _);
        LoseDependents();
        await holding.ConfigureAwait(false);
        var work = Task.WhenAll(dependents.Where(each => each.Value).Select(each => each.Key.released.Task));
        await work.WaitAsync(StopWait).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var isIdle = work.IsCompleted;
        var release = ReleaseAfter(work);
        if (isIdle) await release.ConfigureAwait(false);
    }

    /// <summary>Lets the lease run out: work that has only the token needs that time to stop.</summary>
    public void Abandon() => abandoned.TrySetResult();

    private async Task ReleaseAfter(Task work)
    {
        await work.ConfigureAwait(false);
        var release = claim.Release();
        await release.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (release.Exception?.InnerException is PawlException { Code: PawlErrorCode.Fenced }) ReportLoss();
    }

    private async Task Hold()
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(client.Closed);
        var renewing = KeepRenewing(stop.Token);
        await Task.WhenAny(renewing, released.Task, abandoned.Task, session?.holding ?? released.Task)
            .ConfigureAwait(false);
        if (!released.Task.IsCompleted) ReportLoss();
        session?.dependents.TryRemove(KeyValuePair.Create(this, false));
        await stop.CancelAsync().ConfigureAwait(false);
        await renewing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private void LoseDependents()
    {
        foreach (var dependent in dependents.Keys.Where(each => !each.released.Task.IsCompleted))
            dependent.ReportLoss();
    }

    private void ReportLoss()
    {
        // Disposing the client only tells the work to stop. The lock lasts until its lease ends.
        if (!client.Closed.IsCancellationRequested) wasLost = true;
        LoseDependents();
        // Not awaited, because the application's callbacks may block or dispose this lock.
        _ = lost.CancelAsync();
        if (Interlocked.Increment(ref lossReports) > 1) return;
        var cause = abandoned.Task.IsCompleted ? " error=\"it was collected without being disposed\"" : "";
        client.Reporter.Warn($"lock lost name={Reporter.Quote(claim.Name)} token={claim.Token}{cause}");
    }

    /// <summary>Ends, by returning or throwing, no later than the lease.</summary>
    private async Task KeepRenewing(CancellationToken stop)
    {
        if (claim.Expiry == TimeSpan.Zero) await Task.Delay(Timeout.Infinite, stop).ConfigureAwait(false);
        while (!lease.HasPassed)
        {
            var pause = Deadline.Max(TimeSpan.Zero, lease.Left - (claim.Expiry * 0.6));
            await Task.Delay(pause, stop).ConfigureAwait(false);
            try
            {
                var renewed = await claim.Renew(lease.Left, stop).WaitAsync(lease.Left, stop).ConfigureAwait(false);
                if (!lease.HasPassed) lease = renewed;
            }
            catch (PawlException error) when (error.Code != PawlErrorCode.Fenced)
            {
                // Other refusals can pass, as when credentials are being replaced.
                await lease.Sleep(claim.Expiry / 16, stop).ConfigureAwait(false);
            }
        }
    }
}
