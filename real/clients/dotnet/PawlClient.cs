using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text.Json;

namespace Pawl.Client;

/// <summary>A client of one cluster. It connects on demand, fails over, and is safe to share between threads.</summary>
public sealed partial class PawlClient : IDisposable
{
    private readonly Transport transport;
    private readonly CancellationTokenSource closing = new();

    /// <summary>Creates a client for one REST endpoint.</summary>
    public PawlClient(string endpoint, PawlClientOptions? options = null) : this([endpoint], options) { }

    /// <summary>Creates a client for several REST endpoints, which it tries in order.</summary>
    public PawlClient(IEnumerable<string> endpoints, PawlClientOptions? options = null)
    {
        Options = options ?? new();
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(Options.AttemptTimeout, TimeSpan.Zero);
        transport = new(endpoints, Options);
        Closed = closing.Token;
    }

    internal PawlClientOptions Options { get; }

    internal CancellationToken Closed { get; }

    /// <summary>Makes a UUIDv7, for a caller that stores its idempotency key before the write.</summary>
    public static string NewIdempotencyKey()
    {
        Span<byte> bytes = stackalloc byte[16];
        BinaryPrimitives.WriteInt64BigEndian(bytes, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() << 16);
        RandomNumberGenerator.Fill(bytes[6..]);
        bytes[6] = (byte)(0x70 | (bytes[6] & 0x0f));
        bytes[8] = (byte)(0x80 | (bytes[8] & 0x3f));
        return new Guid(bytes, bigEndian: true).ToString();
    }

    /// <summary>Cancels running calls. Locks that are still held signal their loss, and later expire.</summary>
    public void Dispose()
    {
        if (Closed.IsCancellationRequested) return;
        closing.Cancel();
        transport.Dispose();
    }

    internal async Task<T> Call<T>(Route route, object message, PawlCallOptions options, CancellationToken cancel)
    {
        JsonElement json = await Retry(route, message, options, (_, response, token) => Transport.Read(response, token),
            cancel).ConfigureAwait(false);
        return json.As<T>();
    }

    /// <summary>Short enough that a call notices a new leader within 100 ms.</summary>
    private static TimeSpan Backoff(int failures) =>
        TimeSpan.FromMilliseconds(Math.Min(failures, 8) * (2 + (2 * Random.Shared.NextDouble())));

    /// <summary>The retry loop of all requests. `read` gets the node and owns the response.</summary>
    private async Task<T> Retry<T>(Route route, object message, PawlCallOptions options,
        Func<int, HttpResponseMessage, CancellationToken, Task<T>> read, CancellationToken cancel)
    {
        ObjectDisposedException.ThrowIf(Closed.IsCancellationRequested, this);
        var deadline = new Deadline(options.Timeout ?? Options.Timeout);
        var attemptTimeout = options.AttemptTimeout ?? Options.AttemptTimeout;
        var key = route.Writes ? options.IdempotencyKey ?? NewIdempotencyKey() : null;
        var request = route.Encode(message, key, options.Guard);
        using var call = CancellationTokenSource.CreateLinkedTokenSource(cancel, Closed);

        // Transmissions that no node has refused. HttpClient itself can transmit one attempt more than once.
        var unanswered = 0;
        PawlCertainty Certainty() =>
            route.Writes && unanswered > 0 ? PawlCertainty.MayHaveHappened : PawlCertainty.DidNotHappen;

        PawlException? last = null;
        int node = transport.Current, failures = 0, timeouts = 0;
        while (!call.IsCancellationRequested && !deadline.HasPassed)
        {
            using var attempt = CancellationTokenSource.CreateLinkedTokenSource(call.Token);
            var isLastAttempt = deadline.Left <= attemptTimeout;
            attempt.CancelAfter(Deadline.Min(attemptTimeout, deadline.Left));
            try
            {
                var response = await transport.Send(node, request, () => unanswered++, attempt.Token)
                    .ConfigureAwait(false);
                return await read(node, response, attempt.Token).ConfigureAwait(false);
            }
            catch (PawlException error)
            {
                // The caller may have used its own key in an earlier call, whose record is now gone.
                var isForgotten = error.Code == PawlErrorCode.KeyExpired && options.IdempotencyKey is not null;
                if (error.Certainty == PawlCertainty.DidNotHappen && !isForgotten) unanswered--;
                if (!error.IsConclusive) error.Certainty = Certainty();
                error.IdempotencyKey = key;
                if (!error.IsTransient) throw;
                last = error;
            }
            catch (Exception failure) when (Transport.IsFailure(failure))
            {
                if (call.IsCancellationRequested) break;
                last = transport.Describe(node, failure, Certainty());
            }
            node = transport.FailOver(node);
            if (attempt.IsCancellationRequested)
            {
                if (isLastAttempt) break;
                if (++timeouts % transport.Count == 0) attemptTimeout *= 2;
            }
            // An attempt with almost no time left would only turn a refusal into an unknown outcome.
            var pause = Backoff(failures++);
            var hasTime = deadline.Left > pause * 3;
            await Task.Delay(hasTime ? pause : deadline.Left, call.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!hasTime) break;
        }
        if (call.IsCancellationRequested) throw new PawlCanceledException(Certainty(), key, cancel);
        last ??= new(PawlErrorCode.TimedOut, Certainty(), "the deadline passed before the request was sent");
        last.IdempotencyKey = key;
        throw last;
    }
}
