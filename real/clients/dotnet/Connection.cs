using System.Net;
using System.Net.Http.Headers;
using System.Net.Security;
using System.Net.Sockets;
using System.Text.Json;

namespace Pawl.Client;

/// <summary>Sends single HTTP requests to one node. It is replaced after a failure.</summary>
internal sealed class Connection : IDisposable
{
    // Keeps the keys "." and ".." in the path. Route does all escaping.
    private static readonly UriCreationOptions Verbatim = new() { DangerousDisablePathAndQueryCanonicalization = true };

    private readonly Protocol protocol;
    private readonly LatestMark mark;
    private readonly HttpMessageInvoker http;
    private readonly CancellationTokenSource disposed = new();
    private readonly Task probe;

    /// <summary>With needsProbe, all requests wait for one test, so that their number does not matter.</summary>
    public Connection(Node node, Protocol protocol, SslClientAuthenticationOptions tls,
        PawlClientOptions options, LatestMark mark, bool needsProbe)
    {
        (Node, this.protocol, this.mark) = (node, protocol, mark);
        http = new(new SocketsHttpHandler
        {
            SslOptions = tls,
            AllowAutoRedirect = false,
            UseCookies = false,
            UseProxy = options.Proxy is not null,
            Proxy = options.Proxy,
            MaxResponseDrainSize = 0,
            EnableMultipleHttp2Connections = true,
            ConnectTimeout = Deadline.Max(options.AttemptTimeout, TimeSpan.FromSeconds(5)),
            ConnectCallback = node.Address is null ? null : ConnectToAddress,
        });
        probe = needsProbe ? Task.Run(() => Probe()) : Task.CompletedTask;
    }

    public Node Node { get; }

    /// <summary>The attempt ended without a response from pawl.</summary>
    public static bool IsFailure(Exception error) => error is HttpRequestException or IOException or JsonException
        or OperationCanceledException or ObjectDisposedException;

    /// <summary>Calls onSend whenever a body starts to be sent. Until then, a write cannot have happened.</summary>
    public async Task<HttpResponseMessage> Send(Request request, AuthenticationHeaderValue? login, Action onSend,
        CancellationToken cancel)
    {
        await probe.WaitAsync(cancel).ConfigureAwait(false);
        return await SendNow(protocol, request, login, onSend, cancel).ConfigureAwait(false);
    }

    /// <summary>With timedOut false, a cancellation means that the connection was closed.</summary>
    public PawlException Describe(Exception failure, bool timedOut, PawlCertainty certainty)
    {
        if (timedOut) return new(PawlErrorCode.TimedOut, certainty, $"{Node} did not respond in time");
        return WrongPortException.IsIndicatedBy(failure)
            ? new(PawlErrorCode.Unsupported, certainty,
                $"wrong port: {Node} is not the address of pawld's {protocol.Flag}", failure)
            : new(PawlErrorCode.Unreachable, certainty, $"{Node}: {failure.GetBaseException().Message}", failure);
    }

    /// <summary>Requests in flight continue.</summary>
    public void Dispose()
    {
        _ = disposed.CancelAsync();
        http.Dispose();
    }

    private async Task<HttpResponseMessage> SendNow(Protocol speaking, Request request,
        AuthenticationHeaderValue? login, Action onSend, CancellationToken cancel)
    {
        using var message = new HttpRequestMessage(request.Method, new Uri(Node.Endpoint + request.Target, Verbatim));
        // Without content, the handler would repeat a failed probe on up to three more connections.
        if (request.Method != HttpMethod.Get || request == speaking.Probe)
            message.Content = new ObservedContent(request.Body, onSend);
        message.Headers.Authorization = login;
        speaking.AddHeaders(message);
        mark.AddTo(message);
        var response = await http.SendAsync(message, cancel).ConfigureAwait(false);
        mark.Observe(response);
        return response;
    }

    private async ValueTask<Stream> ConnectToAddress(SocketsHttpConnectionContext context, CancellationToken cancel)
    {
        var socket = new Socket(Node.Address!.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(Node.Address, context.DnsEndPoint.Port, cancel).ConfigureAwait(false);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private async Task Probe()
    {
        try
        {
            await Probe(protocol).ConfigureAwait(false);
        }
        catch (HttpRequestException error) when (protocol is RestProtocol && !Node.IsIdentified
            && error.HttpRequestError is HttpRequestError.ResponseEnded or HttpRequestError.InvalidResponse)
        {
            // The gRPC port closes an HTTP/1.1 connection without a response.
            var asGrpc = Probe(new GrpcProtocol());
            await ((Task)asGrpc).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (asGrpc is { IsCompletedSuccessfully: true, Result: "application/grpc" })
                throw new WrongPortException("gRPC");
            Node.IsIdentified = true;
            throw;
        }
    }

    /// <summary>Returns the media type of the response.</summary>
    private async Task<string?> Probe(Protocol speaking)
    {
        using var response = await SendNow(speaking, speaking.Probe, null, () => { }, disposed.Token)
            .ConfigureAwait(false);
        if (response.StatusCode >= HttpStatusCode.InternalServerError)
            throw new IOException($"The response has HTTP status {(int)response.StatusCode}.");
        await response.Content.CopyToAsync(Stream.Null, disposed.Token).ConfigureAwait(false);
        return response.Content.Headers.ContentType?.MediaType;
    }

    private sealed class ObservedContent(ReadOnlyMemory<byte> body, Action onSend) : HttpContent
    {
        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
            SerializeToStreamAsync(stream, context, CancellationToken.None);

        protected override Task SerializeToStreamAsync(
            Stream stream, TransportContext? context, CancellationToken cancellationToken)
        {
            onSend();
            return stream.WriteAsync(body, cancellationToken).AsTask();
        }

        protected override bool TryComputeLength(out long length)
        {
            length = body.Length;
            return true;
        }
    }
}
