namespace Pawl.Client;

public sealed partial class PawlClient
{
    /// <summary>Separates the attempts of a leader loop or a mirror after a failure.</summary>
    internal static readonly TimeSpan RestartPause = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// Waits for a lock and runs the work, whose token is canceled when the lock is lost or this call is canceled. The
    /// lock is released when the work has ended. If it was lost by then, this discards the outcome and campaigns again,
    /// through any outage. Otherwise it ends as the work did.
    /// </summary>
    public async Task Lead(string name, TimeSpan expiry, Func<PawlLock, CancellationToken, Task> work,
        PawlLockOptions options = default, CancellationToken cancellationToken = default)
    {
        while (true)
        {
            var held = await Campaign(name, expiry, options, cancellationToken).ConfigureAwait(false);
            if (!held.BeginWork())
            {
                await held.Release().ConfigureAwait(false);
                continue;
            }
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(held.Lost, cancellationToken);
            async Task Work() => await work(held, stop.Token).ConfigureAwait(false);
            var outcome = Work();
            await outcome.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var wasHeld = held.IsHeld;
            await held.Release().ConfigureAwait(false);
            if (!wasHeld || held.Lost.IsCancellationRequested) continue;
            await outcome.ConfigureAwait(false);
            return;
        }
    }

    /// <summary>Waiting can cure the error. Credentials that have worked may be in the middle of a change.</summary>
    internal bool MayRecover(PawlException error) =>
        error.IsTransient || (error.Code == PawlErrorCode.Unauthenticated && hasSucceeded);

    private async Task<PawlLock> Campaign(string name, TimeSpan expiry, PawlLockOptions options,
        CancellationToken cancel)
    {
        while (true)
        {
            try
            {
                return await AcquireLock(name, expiry, Timeout.InfiniteTimeSpan, options, cancel).ConfigureAwait(false);
            }
            catch (PawlException error) when (MayRecover(error))
            {
                Reporter.Warn($"campaign failed name={Reporter.Quote(name)} error={Reporter.Quote(error.Message)}");
            }
            await Task.Delay(RestartPause, cancel).ConfigureAwait(false);
        }
    }
}
