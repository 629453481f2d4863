namespace Pawl.Client;

/// <summary>The idempotency key of one write, which may take several calls.</summary>
internal sealed class WriteKey(string value, bool isGenerated)
{
    public string Value { get; set; } = value;

    public bool IsGenerated => isGenerated;

    public bool MayHaveHappened { get; set; }
}

public sealed partial class PawlClient
{
    private const int ConcurrentCallsMax = 64;
    private const string ClockScript =
        "local now = redis.call('time') return now[1] * 1000 + math.floor(now[2] / 1000)";

    private readonly SemaphoreSlim slots = new(ConcurrentCallsMax);
    /// <summary>The cluster's wall clock minus ours.</summary>
    private long clockOffsetMs;
    /// <summary>A node has accepted a call, and so the credentials.</summary>
    private volatile bool hasSucceeded;

    /// <summary>Reads the response of one attempt, and owns it.</summary>
    private delegate Task<T> Reader<T>(Target target, HttpResponseMessage response, CancellationToken cancel);

    private static long UnixMs => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

    /// <summary>The application's key, or a new one.</summary>
    internal WriteKey KeyOf(string? given) =>
        new(given ?? IdempotencyKeyAt(UnixMs + Interlocked.Read(ref clockOffsetMs)), isGenerated: given is null);

    internal async Task<T> Call<T>(Route route, object message, PawlCallOptions options, CancellationToken cancel)
    {
        var deadline = new Deadline(options.Timeout ?? Options.Timeout);
        var key = route.Writes ? options.SharedKey ?? KeyOf(options.IdempotencyKey) : null;
        async Task<T> Send() => (await Retry(route, message, options with { SharedKey = key }, deadline,
            (_, response, token) => transport.Protocol.Read(route, response, token), cancel)
            .ConfigureAwait(false)).As<T>();
        try
        {
            return await Send().ConfigureAwait(false);
        }
        catch (PawlException error) when (error.Code == PawlErrorCode.Fenced && options.Guard is { } guard)
        {
            PawlLock.NoteRefusal(guard, error);
            throw;
        }
        catch (PawlException error) when (key is { IsGenerated: true } && error.IsMisdatedKey)
        {
            // A new key is safe only if the old one cannot have taken effect.
            if (!await AdoptClock(deadline, cancel).ConfigureAwait(false) || key.MayHaveHappened) throw;
        }
        key.Value = KeyOf(null).Value;
        return await Send().ConfigureAwait(false);
    }

    private async Task<bool> AdoptClock(Deadline deadline, CancellationToken cancel)
    {
        var reading = Call<ScriptReply>(ScriptRoute with { Writes = false }, new { source = ClockScript },
            new() { Timeout = deadline.Left }, cancel);
        await ((Task)reading).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (reading is not { IsCompletedSuccessfully: true, Result.Value.Number: { } unixMs }) return false;
        var offset = unixMs - UnixMs;
        Interlocked.Exchange(ref clockOffsetMs, offset);
        Reporter.Warn($"using the cluster's clock for idempotency keys offset_ms={offset}");
        return true;
    }

    /// <summary>The retry loop of all requests.</summary>
    private async Task<T> Retry<T>(Route route, object message, PawlCallOptions options, Deadline deadline,
        Reader<T> read, CancellationToken cancel)
    {
        ObjectDisposedException.ThrowIf(Closed.IsCancellationRequested, this);
        var attemptTimeout = options.AttemptTimeout ?? Options.AttemptTimeout;
        var key = options.SharedKey;
        var request = transport.Protocol.Encode(route, message, key?.Value, options.Guard);
        // Renewals and long polls, which set their own timeout, must neither wait for a slot nor block one.
        var needsSlot = transport.Protocol.NeedsConnectionPerCall && !route.Waits && options.AttemptTimeout is null;
        using var call = CancellationTokenSource.CreateLinkedTokenSource(cancel, Closed);

        // Transmissions that no node has refused. HttpClient itself can transmit one attempt more than once.
        var unanswered = 0;
        PawlCertainty Certainty()
        {
            if (key is null || unanswered <= 0) return PawlCertainty.DidNotHappen;
            key.MayHaveHappened = true;
            return PawlCertainty.MayHaveHappened;
        }

        PawlException? last = null;
        var backoff = new Backoff();
        var timeouts = 0;
        while (true)
        {
            var hasSlot = needsSlot && await TakeSlot(deadline, call.Token).ConfigureAwait(false);
            if (needsSlot && !hasSlot) break;
            var needsPause = true;
            try
            {
                if (await transport.Pick(deadline, call.Token).ConfigureAwait(false) is not { } target) break;
                // An attempt with almost no time left would only turn a refusal into an unknown outcome.
                if (last is not null && deadline.Left < TimeSpan.FromMilliseconds(50)) break;
                using var attempt = CancellationTokenSource.CreateLinkedTokenSource(call.Token);
                var (isLastAttempt, unansweredBefore) = (deadline.Left <= attemptTimeout, unanswered);
                attempt.CancelAfter(Deadline.Min(attemptTimeout, deadline.Left));
                var (connection, wasAccepted) = (target.Connection, false);
                try
                {
                    var response = await connection
                        .Send(request, target.Credentials.Login, () => unanswered++, attempt.Token)
                        .ConfigureAwait(false);
                    wasAccepted = true;
                    var result = await read(target, response, attempt.Token).ConfigureAwait(false);
                    transport.Responded(connection);
                    hasSucceeded = true;
                    return result;
                }
                catch (PawlException error)
                {
                    transport.Responded(connection);
                    // The caller may have used its own key in an earlier call, whose record is now gone.
                    var isForgotten = error.Code == PawlErrorCode.KeyExpired && key is { IsGenerated: false };
                    if (error.Certainty == PawlCertainty.DidNotHappen && !isForgotten) unanswered--;
                    if (!error.IsConclusive) error.Certainty = Certainty();
                    error.IdempotencyKey = key?.Value;
                    last = error;
                    if (transport.HasNewCredentials(error, target)) continue;
                    if (!error.IsTransient) throw;
                    transport.Leave(connection);
                }
                catch (Exception failure) when (Connection.IsFailure(failure))
                {
                    if (call.IsCancellationRequested) break;
                    var timedOut = attempt.IsCancellationRequested;
                    var isWrongPort = WrongPortException.IsIndicatedBy(failure);
                    if (isWrongPort) unanswered = unansweredBefore;
                    last = connection.Describe(failure, timedOut, Certainty());
                    var cause = connection.Describe(failure, timedOut, PawlCertainty.DidNotHappen);
                    transport.Failed(connection, timedOut && isLastAttempt ? null : cause);
                    if ((timedOut && isLastAttempt) || (isWrongPort && transport.AreAllWrongPorts)) break;
                    if (timedOut && ++timeouts % transport.Count == 0) attemptTimeout *= 2;
                    // The transport paces the attempts that get no connection.
                    needsPause = wasAccepted || unanswered > unansweredBefore;
                }
            }
            finally
            {
                if (hasSlot) slots.Release();
            }
            if (needsPause) await deadline.Sleep(backoff.Next(), call.Token).ConfigureAwait(false);
        }
        if (call.IsCancellationRequested) throw new PawlCanceledException(Certainty(), key?.Value, cancel);
        last ??= transport.Failure?.Copy()
            ?? new(PawlErrorCode.TimedOut, Certainty(), "the deadline passed before the request was sent");
        last.IdempotencyKey = key?.Value;
        throw last;
    }

    /// <summary>Returns false if the call is over first.</summary>
    private async ValueTask<bool> TakeSlot(Deadline deadline, CancellationToken cancel)
    {
        var taking = slots.WaitAsync(deadline.Left, cancel);
        await ((Task)taking).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return taking is { IsCompletedSuccessfully: true, Result: true };
    }
}
