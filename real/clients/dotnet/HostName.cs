using System.Net;
using System.Net.Sockets;

namespace Pawl.Client;

/// <summary>A destination of connections. Requests and certificates always use the name in the endpoint.</summary>
internal sealed class Node(string endpoint, IPAddress? address)
{
    public string Endpoint => endpoint;

    /// <summary>Null if HttpClient resolves the name.</summary>
    public IPAddress? Address => address;

    public Connection? Connection { get; set; }

    /// <summary>The latest attempt reached another of pawld's ports.</summary>
    public bool IsWrongPort { get; set; }

    /// <summary>The node has responded, or was found not to speak gRPC.</summary>
    public bool IsIdentified { get; set; }

    public override string ToString() => address is null ? endpoint : $"{endpoint} ({address})";
}

/// <summary>A configured endpoint, and the nodes that its name stands for. The transport's lock guards it.</summary>
internal sealed class HostName(string endpoint, PawlClientOptions options)
{
    private static readonly TimeSpan LookupInterval = TimeSpan.FromSeconds(1);

    private readonly Uri url = new(endpoint);
    private Deadline pause = new(TimeSpan.Zero);
    private bool isLookingUp;

    public Node[] Nodes { get; private set; } = [new(endpoint, null)];

    /// <summary>After true, call <see cref="FindAddresses"/> and then <see cref="EndLookup"/>.</summary>
    public bool TryBeginLookup()
    {
        if (url.HostNameType != UriHostNameType.Dns || options.Proxy is not null || isLookingUp || !pause.HasPassed)
            return false;
        (isLookingUp, pause) = (true, new(LookupInterval));
        return true;
    }

    /// <summary>
    /// Returns one address for each node, IPv4 first, or none after a failure. A name with at most one address of each
    /// family is a single node, which is reached by name.
    /// </summary>
    public async Task<IPAddress?[]> FindAddresses()
    {
        try
        {
            var found = (await Dns.GetHostAddressesAsync(url.IdnHost).ConfigureAwait(false)).Distinct().ToArray();
            if (!options.OrderedEndpoints) Random.Shared.Shuffle(found);
            return found.DistinctBy(address => address.AddressFamily).Count() == found.Length
                ? [null]
                : [.. found.OrderBy(address => address.AddressFamily != AddressFamily.InterNetwork)];
        }
        catch (Exception error) when (error is SocketException or ArgumentException or UriFormatException)
        {
            return [];
        }
    }

    /// <summary>Returns the nodes that are gone. The others keep their order, and a failure keeps all.</summary>
    public Node[] EndLookup(IPAddress?[] addresses)
    {
        isLookingUp = false;
        if (addresses.Length == 0) return [];
        var gone = Nodes.Where(node => !addresses.Contains(node.Address)).ToArray();
        var added = addresses.Except(Nodes.Select(node => node.Address)).Select(address => new Node(endpoint, address));
        Nodes = [.. Nodes.Except(gone), .. added];
        return gone;
    }
}
