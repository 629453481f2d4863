using System.Text.Json;

namespace Pawl.Client;

internal sealed record LockReply(PawlLockHolder Lock, bool InLine);

/// <summary>The requests of one fencing token, from joining the wait queue to the release.</summary>
internal sealed class LockClaim(PawlClient client, string name, TimeSpan expiry, bool queues, PawlLockOptions settings)
{
    /// <summary>How long a queue position lasts without a renewal.</summary>
    private static readonly TimeSpan PositionLease = TimeSpan.FromSeconds(6);
    /// <summary>How long a node holds back its response to a poll.</summary>
    public static readonly TimeSpan LongPoll = TimeSpan.FromSeconds(1);
    /// <summary>How long a failed acquire waits for its cleanup, which then continues in the background.</summary>
    private static readonly TimeSpan CleanupWait = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan ShortestAttempt = TimeSpan.FromMilliseconds(100);
    private static readonly Route RenewRoute = new("POST", "locks/{name}:renew", "Locks/Renew");

    private readonly WriteKey key = client.KeyOf(null);
    // Only the guard: a session that nothing else refers to must remain collectable.
    private readonly (string? Owner, int MaxHolders, PawlGuard? Session, bool InMemory) options =
        (settings.Owner, settings.MaxHolders, settings.Session?.Guard, settings.InMemory);

    public string Name => name;

    /// <summary>Zero if the lock lasts as long as its session.</summary>
    public TimeSpan Expiry => expiry;

    public ulong Token { get; private set; }

    /// <summary>Returns the lease, or null if the wait ended first. Leaves the queue unless it succeeds.</summary>
    public async Task<Deadline?> Acquire(Deadline waiting, Deadline deadline, CancellationToken cancel)
    {
        var needsCleanup = true;
        try
        {
            var lease = StartLease();
            if (!await Join(deadline.Left, cancel).ConfigureAwait(false))
            {
                if (!await AwaitGrant(waiting, deadline, cancel).ConfigureAwait(false)) return null;
            }
            // The grant came at some time after the first request, so little of its lease may be left.
            while (lease.Left < expiry / 2) lease = await Renew(deadline.Left, cancel).ConfigureAwait(false);
            needsCleanup = false;
            return lease;
        }
        catch (Exception error) when (Token == 0 && error is PawlException { Certainty: PawlCertainty.DidNotHappen }
            or PawlCanceledException { Certainty: PawlCertainty.DidNotHappen })
        {
            needsCleanup = false;
            if (error is PawlException { Code: PawlErrorCode.LockHeld }) return null;
            throw;
        }
        finally
        {
            if (needsCleanup)
                await Abandon().WaitAsync(CleanupWait, CancellationToken.None)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Returns the new lease, counted from before the request.</summary>
    public async Task<Deadline> Renew(TimeSpan timeout, CancellationToken cancel)
    {
        var lease = StartLease();
        await Extend(expiry, timeout, cancel).ConfigureAwait(false);
        return lease;
    }

    public async Task Proclaim(string owner, PawlCallOptions call, CancellationToken cancel)
    {
        // A lease is required, although a lock without one still lasts as long as its session.
        var leaseMs = expiry == TimeSpan.Zero ? LongPoll : expiry;
        try
        {
            await client.Call<LockReply>(RenewRoute, new { name, Token, leaseMs, owner, options.InMemory },
                call, cancel).ConfigureAwait(false);
        }
        catch (PawlException error) when (error.Code == PawlErrorCode.AlreadyDone)
        {
            // Only the response was lost.
        }
    }

    /// <summary>Gives up when the claim would have expired anyway.</summary>
    public Task Release()
    {
        var timeout = Deadline.Min(new Deadline(client.Options.Timeout).Left, Deadline.Max(expiry, PositionLease));
        return client.Call<JsonElement>(new("POST", "locks/{name}:release", "Locks/Release"),
            new { name, Token, options.InMemory }, new() { Timeout = timeout }, CancellationToken.None);
    }

    /// <summary>Ends a tenth early, so that the holder learns of a loss while it still has the lock.</summary>
    private Deadline StartLease() => new(expiry == TimeSpan.Zero ? Timeout.InfiniteTimeSpan : expiry * 0.9);

    /// <summary>Gets the token, and returns whether it is known to hold the lock.</summary>
    private async Task<bool> Join(TimeSpan? timeout, CancellationToken cancel)
    {
        var waitMs = queues ? PositionLease : TimeSpan.Zero;
        try
        {
            var reply = await client.Call<LockReply>(new("POST", "locks/{name}:acquire", "Locks/Acquire"),
                new { name, options.Owner, leaseMs = expiry, waitMs, holdersMax = options.MaxHolders, options.InMemory },
                new() { Timeout = timeout, SharedKey = key, Guard = options.Session },
                cancel).ConfigureAwait(false);
            Token = reply.Lock.Token;
            return !reply.InLine;
        }
        catch (PawlException error) when (error.Code == PawlErrorCode.AlreadyDone)
        {
            Token = error.Revision;
            return !queues;
        }
    }

    private async Task<bool> AwaitGrant(Deadline waiting, Deadline deadline, CancellationToken cancel)
    {
        var renewal = new Deadline(PositionLease / 4);
        while (!waiting.HasPassed)
        {
            using var poll = CancellationTokenSource.CreateLinkedTokenSource(cancel);
            poll.CancelAfter(waiting.Left);
            try
            {
                var reply = await client.Call<LockReply>(new("GET", "locks/{name}:await", "Locks/Await"),
                    new { name, Token, options.InMemory },
                    new() { Timeout = deadline.Left, AttemptTimeout = client.Options.AttemptTimeout + LongPoll },
                    poll.Token).ConfigureAwait(false);
                if (!reply.InLine) return true;
                if (!renewal.HasPassed) continue;
                renewal = new(PositionLease / 4);
                await Extend(PositionLease, deadline.Left, poll.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (poll.IsCancellationRequested)
            {
                cancel.ThrowIfCancellationRequested();
            }
        }
        return false;
    }

    /// <summary>Sends no idempotency key: a repeated renewal is harmless, and most then need no log write.</summary>
    private Task<LockReply> Extend(TimeSpan lease, TimeSpan timeout, CancellationToken cancel)
    {
        // A silent node must leave time to try others.
        var attemptTimeout = Deadline.Min(client.Options.AttemptTimeout, Deadline.Max(lease / 6, ShortestAttempt));
        return client.Call<LockReply>(RenewRoute with { Writes = false },
            new { name, Token, leaseMs = lease, options.InMemory },
            new() { Timeout = timeout, AttemptTimeout = attemptTimeout }, cancel);
    }

    /// <summary>If the acquire's response was lost, repeating it is the only way to learn the token.</summary>
    private async Task Abandon()
    {
        if (Token == 0) await Join(null, CancellationToken.None).ConfigureAwait(false);
        await Release().ConfigureAwait(false);
    }
}
