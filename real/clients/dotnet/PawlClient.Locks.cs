using System.Runtime.CompilerServices;

namespace Pawl.Client;

public sealed partial class PawlClient
{
    /// <summary>Acquires a lock, and renews it until it is disposed. Check <see cref="PawlLock.IsAcquired"/>.</summary>
    /// <param name="name">The lock's name.</param>
    /// <param name="expiry">The lease, from 100 ms to 24 hours.</param>
    /// <param name="wait">How long to wait in the queue: zero, a time or Timeout.InfiniteTimeSpan.</param>
    /// <param name="retry">The pause before queuing again, if the position expired during an outage.</param>
    /// <param name="options">Further settings.</param>
    /// <param name="cancellationToken">Leaves the queue. It has no effect once the lock is held.</param>
    public async Task<PawlLock> GetOrCreateLock(string name, TimeSpan expiry, TimeSpan wait = default,
        TimeSpan retry = default, PawlLockOptions options = default, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(retry, TimeSpan.Zero);
        if (wait != Timeout.InfiniteTimeSpan) ArgumentOutOfRangeException.ThrowIfLessThan(wait, TimeSpan.Zero);
        // The cluster may still have a session that has ended here, while the work under it stops.
        if (options.Session is { IsAcquired: true, Holds: false } ended && !Closed.IsCancellationRequested)
            throw new PawlException(PawlErrorCode.Fenced, PawlCertainty.DidNotHappen,
                $"the session {ended.Name} has ended");
        var waiting = new Deadline(wait);
        var isUnlimited = wait == Timeout.InfiniteTimeSpan || Options.Timeout == Timeout.InfiniteTimeSpan;
        var deadline = new Deadline(
            options.Timeout ?? (isUnlimited ? Timeout.InfiniteTimeSpan : Options.Timeout + waiting.Left));
        while (true)
        {
            var claim = new LockClaim(this, name, expiry, queues: wait != TimeSpan.Zero, options);
            try
            {
                var lease = await claim.Acquire(waiting, deadline, cancellationToken).ConfigureAwait(false);
                return new(this, claim, lease, options.Session);
            }
            catch (PawlException error) when (error.Code == PawlErrorCode.Fenced && claim.Token != 0)
            {
                await Task.Delay(Deadline.Min(retry, waiting.Left), cancellationToken).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Like <see cref="GetOrCreateLock"/>, but throws LockHeld if the lock was not acquired.</summary>
    public async Task<PawlLock> AcquireLock(string name, TimeSpan expiry, TimeSpan wait = default,
        PawlLockOptions options = default, CancellationToken cancellationToken = default)
    {
        var held = await GetOrCreateLock(name, expiry, wait, default, options, cancellationToken).ConfigureAwait(false);
        return held.IsAcquired
            ? held
            : throw new PawlException(PawlErrorCode.LockHeld, PawlCertainty.DidNotHappen, $"the lock {name} is held");
    }

    /// <summary>Returns a lock's first holder, or null if the lock is free.</summary>
    public Task<PawlLockHolder?> GetLockHolder(string name,
        PawlCallOptions options = default, CancellationToken cancellationToken = default) =>
        ReadHolder(new { name }, options, cancellationToken);

    /// <summary>
    /// Follows an election: yields a lock's holder, or null, and then each change of its token or owner. The timeout
    /// applies only to the first.
    /// </summary>
    public async IAsyncEnumerable<PawlLockHolder?> Observe(string name,
        PawlCallOptions options = default, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var holder = await GetLockHolder(name, options, cancellationToken).ConfigureAwait(false);
        options = new()
        {
            Timeout = Timeout.InfiniteTimeSpan,
            AttemptTimeout = Options.AttemptTimeout + LockClaim.LongPoll,
        };
        while (true)
        {
            yield return holder;
            // As a nullable, the token is sent even if it is 0.
            var seen = new { token = (ulong?)(holder?.Token ?? 0), owner = holder?.Owner ?? "" };
            while ((holder?.Token ?? 0) == seen.token && (holder?.Owner ?? "") == seen.owner)
                holder = await ReadHolder(new { name, seen }, options, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task<PawlLockHolder?> ReadHolder(object message, PawlCallOptions options, CancellationToken cancel)
    {
        try
        {
            return (await Call<LockReply>(new("GET", "locks/{name}", "Locks/Get"), message, options, cancel)
                .ConfigureAwait(false)).Lock;
        }
        catch (PawlException error) when (error.Code == PawlErrorCode.NotFound)
        {
            return null;
        }
    }
}
