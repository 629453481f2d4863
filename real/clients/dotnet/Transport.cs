namespace Pawl.Client;

/// <summary>Chooses the node for all calls of a client, and paces their connections in an outage.</summary>
internal sealed class Transport : IDisposable
{
    /// <summary>How long a client's first calls wait for addresses. After that they connect by name.</summary>
    private static readonly TimeSpan FirstLookupWait = TimeSpan.FromMilliseconds(200);

    private readonly object gate = new();
    private readonly PawlClientOptions options;
    private readonly Reporter reporter;
    private readonly LatestMark mark = new();
    private readonly HostName[] names;
    private readonly Lazy<Task> firstLookup;
    private Node[] nodes;
    private Node current;
    private Credentials credentials;
    private Backoff backoff = new();
    private Deadline pause = new(TimeSpan.Zero);
    private int failures;
    private bool isDisposed;

    public Transport(IEnumerable<string> endpoints, PawlClientOptions options, Reporter reporter)
    {
        (this.options, this.reporter) = (options, reporter);
        var needsTls = (options.CaFile ?? options.CertificateFile) is not null || options.Certificate is not null;
        var urls = endpoints.Select(endpoint => BaseUrl(endpoint, needsTls)).ToArray();
        if (urls.Length == 0) throw new ArgumentException("At least one endpoint is required.", nameof(endpoints));
        if (options is { UseGrpc: true, Proxy: not null }
            && urls.Any(url => url.StartsWith("http:", StringComparison.Ordinal)))
            throw new ArgumentException("gRPC through a proxy needs TLS.", nameof(options));
        if (!options.OrderedEndpoints) Random.Shared.Shuffle(urls);
        names = [.. urls.Select(url => new HostName(url, options))];
        nodes = [.. names.SelectMany(name => name.Nodes)];
        current = nodes[0];
        firstLookup = new(() => Task.WhenAny(LookUp(), Task.Delay(FirstLookupWait)));
        credentials = Credentials.Read(options);
        foreach (var url in urls) credentials.CheckDestination(options, new(url));
        Protocol = options.UseGrpc ? new GrpcProtocol() : new RestProtocol();
    }

    public Protocol Protocol { get; }

    public int Count => nodes.Length;

    /// <summary>No node is worth another attempt.</summary>
    public bool AreAllWrongPorts => nodes.All(node => node.IsWrongPort);

    /// <summary>The connection failure that holds calls back.</summary>
    public PawlException? Failure { get; private set; }

    /// <summary>Waits until an attempt may start. Returns null if the call is over first.</summary>
    public async ValueTask<Target?> Pick(Deadline deadline, CancellationToken cancel)
    {
        if (!firstLookup.Value.IsCompleted)
            await firstLookup.Value.WaitAsync(deadline.Left, cancel)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        while (!cancel.IsCancellationRequested && !deadline.HasPassed)
        {
            TimeSpan wait;
            lock (gate)
            {
                if (isDisposed) return null;
                if ((wait = pause.Left) == TimeSpan.Zero) return new(current.Connection ?? Connect(), credentials);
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
            if (current.Connection != connection) return;
            (current.IsWrongPort, current.IsIdentified) = (false, true);
            if (Failure is not null) (Failure, failures, backoff) = (null, 0, new());
            reporter.Report(new(true, current.Endpoint, null));
        }
    }

    /// <summary>Moves to the next node, unless another call has done so.</summary>
    public void Leave(Connection connection)
    {
        lock (gate)
        {
            if (current.Connection != connection) return;
            current = nodes[(Array.IndexOf(nodes, current) + 1) % Count];
            _ = LookUp();
        }
    }

    /// <summary>Replaces a connection. The error is null if the node had less than its usual time.</summary>
    public void Failed(Connection connection, PawlException? error)
    {
        lock (gate)
        {
            var node = connection.Node;
            if (node.Connection != connection) return;
            node.IsWrongPort = error?.Code == PawlErrorCode.Unsupported;
            var wasCurrent = node == current;
            Leave(connection);
            Disconnect(node);
            if (!wasCurrent || error is null) return;
            Failure = error;
            if (++failures % Count == 0) pause = new(backoff.Next());
            reporter.Report(new(false, node.Endpoint, error));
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
            Array.ForEach(nodes, Disconnect);
        }
    }

    private Connection Connect()
    {
        Reload();
        return current.Connection = new(current, Protocol, credentials.Tls, options, mark, Failure is not null);
    }

    private static void Disconnect(Node node)
    {
        node.Connection?.Dispose();
        node.Connection = null;
    }

    /// <summary>After a failure no call waits for this, so that a slow resolver delays no failover.</summary>
    private Task LookUp()
    {
        lock (gate)
            return Task.WhenAll(names.Where(name => name.TryBeginLookup()).Select(name => Task.Run(() => LookUp(name))));
    }

    private async Task LookUp(HostName name)
    {
        var addresses = await name.FindAddresses().ConfigureAwait(false);
        lock (gate)
        {
            var gone = name.EndLookup(addresses);
            Array.ForEach(gone, Disconnect);
            nodes = [.. names.SelectMany(each => each.Nodes)];
            if (gone.Contains(current)) current = name.Nodes[0];
        }
    }

    private void Reload()
    {
        var before = credentials.Tls;
        credentials = credentials.Reload(options);
        if (credentials.Tls != before) Array.ForEach(nodes, Disconnect);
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
