using System.Buffers.Binary;
using System.Security.Cryptography;

namespace Pawl.Client;

/// <summary>A client of one cluster. It connects on demand, fails over, and is safe to share between threads.</summary>
public sealed partial class PawlClient : IDisposable
{
    private readonly Transport transport;
    private readonly CancellationTokenSource closing = new();

    /// <summary>Creates a client for one endpoint.</summary>
    public PawlClient(string endpoint, PawlClientOptions? options = null) : this([endpoint], options) { }

    /// <summary>Creates a client for several endpoints: REST ports, unless the options choose gRPC.</summary>
    public PawlClient(IEnumerable<string> endpoints, PawlClientOptions? options = null)
    {
        Options = options ?? new();
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(Options.AttemptTimeout, TimeSpan.Zero);
        Reporter = new(Options);
        transport = new(endpoints, Options, Reporter);
        Closed = closing.Token;
    }

    internal PawlClientOptions Options { get; }

    internal Reporter Reporter { get; }

    internal CancellationToken Closed { get; }

    /// <summary>Makes a UUIDv7, for a caller that stores its idempotency key before the write.</summary>
    public static string NewIdempotencyKey() => IdempotencyKeyAt(UnixMs);

    /// <summary>Cancels running calls. Locks that are still held signal their loss, and later expire.</summary>
    public void Dispose()
    {
        if (Closed.IsCancellationRequested) return;
        closing.Cancel();
        transport.Dispose();
    }

    private static string IdempotencyKeyAt(long unixMs)
    {
        Span<byte> bytes = stackalloc byte[16];
        BinaryPrimitives.WriteInt64BigEndian(bytes, unixMs << 16);
        RandomNumberGenerator.Fill(bytes[6..]);
        bytes[6] = (byte)(0x70 | (bytes[6] & 0x0f));
        bytes[8] = (byte)(0x80 | (bytes[8] & 0x3f));
        return new Guid(bytes, bigEndian: true).ToString();
    }
}
