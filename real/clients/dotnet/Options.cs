using System.Diagnostics.Tracing;
using System.Net;
using System.Security.Cryptography.X509Certificates;

namespace Pawl.Client;

/// <summary>Settings of a client.</summary>
public sealed class PawlClientOptions
{
    /// <summary>The default time limit of a call, including its retries.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>How long to wait for one node. A call doubles it each time that all nodes were too slow.</summary>
    public TimeSpan AttemptTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>A PEM file with the root CAs to trust instead of the system's.</summary>
    public string? CaFile { get; init; }

    /// <summary>A client certificate with its private key.</summary>
    public X509Certificate2? Certificate { get; init; }

    /// <summary>A user and password.</summary>
    public NetworkCredential? Credential { get; init; }

    /// <summary>An access token, instead of <see cref="Credential"/>.</summary>
    public string? Token { get; init; }

    /// <summary>A file with an access token. Like all files here, it is read again after a failure.</summary>
    public string? TokenFile { get; init; }

    /// <summary>The user who logs in with <see cref="PasswordFile"/>.</summary>
    public string? User { get; init; }

    /// <summary>A file with the password of <see cref="User"/>.</summary>
    public string? PasswordFile { get; init; }

    /// <summary>
    /// Lets a password or token travel without TLS to other hosts than loopback. So does PAWL_INSECURE=1.
    /// </summary>
    public bool Insecure { get; init; }

    /// <summary>A PEM file with a client certificate, instead of <see cref="Certificate"/>.</summary>
    public string? CertificateFile { get; init; }

    /// <summary>A PEM file with the private key of <see cref="CertificateFile"/>.</summary>
    public string? KeyFile { get; init; }

    /// <summary>The endpoints are gRPC ports. All calls and watches then share one connection.</summary>
    public bool UseGrpc { get; init; }

    /// <summary>Tries the endpoints in the given order. By default, each client shuffles them.</summary>
    public bool OrderedEndpoints { get; init; }

    /// <summary>An HTTP proxy. The system's settings and variables such as http_proxy are ignored.</summary>
    public IWebProxy? Proxy { get; init; }

    /// <summary>Receives the library's log, which also goes to the EventSource "Pawl.Client".</summary>
    public Action<EventLevel, string>? Log { get; init; }

    /// <summary>Called in order, on the thread pool, when the client connects or loses its node.</summary>
    public Action<PawlConnectionState>? OnStateChange { get; init; }
}

/// <summary>Settings of one call.</summary>
public readonly record struct PawlCallOptions
{
    /// <summary>The time limit, including retries. By default, that of the client.</summary>
    public TimeSpan? Timeout { get; init; }

    /// <summary>Identifies a write across calls and processes. By default, a new UUIDv7.</summary>
    public string? IdempotencyKey { get; init; }

    /// <summary>Makes a write fail with Fenced unless this lock is still held.</summary>
    public PawlGuard? Guard { get; init; }

    internal TimeSpan? AttemptTimeout { get; init; }

    internal WriteKey? SharedKey { get; init; }
}

/// <summary>Settings of a lock request.</summary>
public readonly record struct PawlLockOptions
{
    /// <summary>A name for the holder, visible to other clients.</summary>
    public string? Owner { get; init; }

    /// <summary>How many holders this one tolerates, itself included: 1 (the default) to 1000.</summary>
    public int MaxHolders { get; init; }

    /// <summary>Selects the ephemeral locks, which a leader change ends. The expiry is at most 10 s.</summary>
    public bool InMemory { get; init; }

    /// <summary>A lock with which this one ends. With an expiry of zero, only the session is renewed.</summary>
    public PawlLock? Session { get; init; }

    /// <summary>The time limit of the whole request. By default, the client's plus the wait.</summary>
    public TimeSpan? Timeout { get; init; }
}
