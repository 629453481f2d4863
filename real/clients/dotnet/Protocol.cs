using System.Text.Json;

namespace Pawl.Client;

/// <summary>An encoded request, the same for every attempt.</summary>
internal sealed record Request(HttpMethod Method, string Target, ReadOnlyMemory<byte> Body);

/// <summary>How requests and responses travel over HTTP. Both protocols give responses in the JSON of REST.</summary>
internal abstract class Protocol
{
    /// <summary>The flag of pawld that opens the port.</summary>
    public abstract string Flag { get; }

    /// <summary>A request that a node serves at once.</summary>
    public abstract Request Probe { get; }

    /// <summary>Each running call needs a connection of its own.</summary>
    public abstract bool NeedsConnectionPerCall { get; }

    public abstract Request Encode(Route route, object message, string? idempotencyKey, PawlGuard? guard);

    public abstract void AddHeaders(HttpRequestMessage message);

    /// <summary>Consumes a response, and returns its result or throws its error.</summary>
    public abstract Task<JsonElement> Read(Route route, HttpResponseMessage response, CancellationToken cancel);

    /// <summary>Takes over a streaming response, and reads its first message.</summary>
    public async Task<MessageStream> Open(Route route, HttpResponseMessage response, CancellationToken cancel)
    {
        try
        {
            var stream = await StreamOf(route, response, cancel).ConfigureAwait(false);
            await stream.Advance(cancel).ConfigureAwait(false);
            return stream;
        }
        catch
        {
            response.Dispose();
            throw;
        }
    }

    protected abstract Task<MessageStream> StreamOf(Route route, HttpResponseMessage response,
        CancellationToken cancel);
}

/// <summary>The messages of a streaming response. `next` returns null at the end.</summary>
internal sealed class MessageStream(HttpResponseMessage response, Func<CancellationToken, Task<JsonElement?>> next)
    : IDisposable
{
    public JsonElement Current { get; private set; }

    /// <summary>Reads the next message. Throws for an error and at the end of the stream.</summary>
    public async Task Advance(CancellationToken cancel) =>
        Current = await next(cancel).ConfigureAwait(false)
            ?? throw new EndOfStreamException("The node closed the stream.");

    public void Dispose() => response.Dispose();
}
