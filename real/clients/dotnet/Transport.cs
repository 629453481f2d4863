namespace Pawl.Client;

/// <summary>Chooses the node for all calls of a client, and paces their connections in an outage.</summary>
internal sealed class Transport : IDisposable
{
    private readonly object gate = new();
    private readonly PawlClientOptions options;
    private readonly Reporter reporter;
    private readonly string[] endpoints;
    private readonly Connection?[] connections;
    private Credentials credentials;
    private Backoff backoff = new();
    private Deadline pause = new(TimeSpan.Zero);
    private int current, failures;
    private bool isDisposed;

    public Transport(IEnumerable<string> endpoints, PawlClientOptions options, Reporter reporter)
    {
        (this.options, this.reporter) = (options, reporter);
        var needsTls = (options.CaFile ?? options.CertificateFile) is not null || options.Certificate is not null;
        this.endpoints = endpoints.Select(endpoint => BaseUrl(endpoint, needsTls)).ToArray();
        if (Count == 0) throw new ArgumentException("At least one endpoint is required.", nameof(endpoints));
        if (options is { UseGrpc: true, Proxy: not null }
            && this.endpoints.Any(url => url.StartsWith("http:", StringComparison.Ordinal)))
            throw new ArgumentException("gRPC through a proxy needs TLS.", nameof(options));
        if (!options.OrderedEndpoints) Random.Shared.Shuffle(this.endpoints);
        connections = new Connection?[Count];
        credentials = Credentials.Read(options);
        Protocol = options.UseGrpc ? new GrpcProtocol() : new RestProtocol();
    }

    public Protocol Protocol { get; }

    public int Count => endpoints.Length;

    /// <summary>The connection failure that holds calls back.</summary>
    public PawlException? Failure { get; private set; }

    /// <summary>Waits until an attempt may start. Returns null if the call is over first.</summary>
    public async ValueTask<Target?> Pick(Deadline deadline, CancellationToken cancel)
    {
        while (!cancel.IsCancellationRequested && !deadline.HasPassed)
        {
            TimeSpan wait;
            lock (gate)
            {
                if (isDisposed) return null;
                if ((wait = pause.Left) == TimeSpan.Zero) return new(connections[current] ?? Connect(), credentials);
            }
            await deadline.Sleep(wait, cancel).ConfigureAwait(false);
        }
        return null;
    }

    /// <summary>Notes any response from pawl.</summary>
    public void Responded(Connection connection)
    {
        lock (gate)
        {
            if (connections[current] != connection) return;
            if (Failure is not null) (Failure, failures, backoff) = (null, 0, new());
            reporter.Report(new(true, connection.Endpoint, null));
        }
    }

    /// <summary>Moves to the next node, unless another call has done so.</summary>
    public void Leave(Connection connection)
    {
        lock (gate)
        {
            if (connections[current] == connection) current = (current + 1) % Count;
        }
    }

    /// <summary>Replaces a connection. The error is null if the node had less than its usual time.</summary>
    public void Failed(Connection connection, PawlException? error)
    {
        lock (gate)
        {
            var node = Array.IndexOf(connections, connection);
            if (node < 0) return;
            var wasCurrent = node == current;
            Leave(connection);
            Disconnect(node);
            if (!wasCurrent || error is null) return;
            Failure = error;
            if (++failures % Count == 0) pause = new(backoff.Next());
            reporter.Report(new(false, connection.Endpoint, error));
        }
    }

    /// <summary>Tests whether the target's credentials were refused, and have been replaced.</summary>
    public bool HasNewCredentials(PawlException error, Target target)
    {
        if (error.Code != PawlErrorCode.Unauthenticated) return false;
        lock (gate)
        {
            Reload();
            return credentials != target.Credentials;
        }
    }

    public void Dispose()
    {
        lock (gate)
        {
            isDisposed = true;
            for (var node = 0; node < Count; node++) Disconnect(node);
        }
    }

    private Connection Connect()
    {
        Reload();
        return connections[current] = new(endpoints[current], Protocol, credentials.Tls, options, Failure is not null);
    }

    private void Disconnect(int node)
    {
        connections[node]?.Dispose();
        connections[node] = null;
    }

    private void Reload()
    {
        var before = credentials.Tls;
        credentials = credentials.Reload(options);
        for (var node = 0; node < Count && credentials.Tls != before; node++) Disconnect(node);
    }

    private static string BaseUrl(string endpoint, bool needsTls)
    {
        var url = endpoint.Contains("://") ? endpoint : (needsTls ? "https://" : "http://") + endpoint;
        if (!Uri.TryCreate(url, UriKind.Absolute, out var uri)
            || uri is not { Scheme: "http" or "https", UserInfo: "", Query: "", Fragment: "" })
            throw new ArgumentException("An endpoint must be HOST:PORT, http://HOST:PORT or https://HOST:PORT.");
        if (needsTls && uri.Scheme != "https")
            throw new ArgumentException($"TLS options are set, but the endpoint {endpoint} does not use https.");
        return uri.AbsoluteUri.TrimEnd('/');
    }
}

/// <summary>The destination of one attempt.</summary>
internal sealed record Target(Connection Connection, Credentials Credentials);
