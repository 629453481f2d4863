using System.Net;
using System.Net.Http.Headers;
using System.Net.Security;
using System.Text.Json;

namespace Pawl.Client;

/// <summary>Sends single HTTP requests to one node. It is replaced after a failure.</summary>
internal sealed class Connection : IDisposable
{
    // Keeps the keys "." and ".." in the path. Route does all escaping.
    private static readonly UriCreationOptions Verbatim = new() { DangerousDisablePathAndQueryCanonicalization = true };

    private readonly Protocol protocol;
    private readonly HttpMessageInvoker http;
    private readonly CancellationTokenSource disposed = new();
    private readonly Task probe;

    /// <summary>With needsProbe, all requests wait for one test, so that their number does not matter.</summary>
    public Connection(string endpoint, Protocol protocol, SslClientAuthenticationOptions tls,
        PawlClientOptions options, bool needsProbe)
    {
        (Endpoint, this.protocol) = (endpoint, protocol);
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
        });
        probe = needsProbe ? Task.Run(Probe) : Task.CompletedTask;
    }

    public string Endpoint { get; }

    /// <summary>The attempt ended without a response from pawl.</summary>
    public static bool IsFailure(Exception error) => error is HttpRequestException or IOException or JsonException
        or OperationCanceledException or ObjectDisposedException;

    /// <summary>Calls onSend whenever a body starts to be sent. Until then, a write cannot have happened.</summary>
    public async Task<HttpResponseMessage> Send(Request request, AuthenticationHeaderValue? login, Action onSend,
        CancellationToken cancel)
    {
        await probe.WaitAsync(cancel).ConfigureAwait(false);
        return await SendNow(request, login, onSend, cancel).ConfigureAwait(false);
    }

    /// <summary>With timedOut false, a cancellation means that the connection was closed.</summary>
    public PawlException Describe(Exception failure, bool timedOut, PawlCertainty certainty) => timedOut
        ? new(PawlErrorCode.TimedOut, certainty, $"{Endpoint} did not respond in time")
        : new(PawlErrorCode.Unreachable, certainty, $"{Endpoint}: {failure.GetBaseException().Message}", failure);

    /// <summary>Requests in flight continue.</summary>
    public void Dispose()
    {
        _ = disposed.CancelAsync();
        http.Dispose();
    }

    private async Task<HttpResponseMessage> SendNow(Request request, AuthenticationHeaderValue? login, Action onSend,
        CancellationToken cancel)
    {
        using var message = new HttpRequestMessage(request.Method, new Uri(Endpoint + request.Target, Verbatim));
        if (request.Method != HttpMethod.Get) message.Content = new ObservedContent(request.Body, onSend);
        message.Headers.Authorization = login;
        protocol.AddHeaders(message);
        return await http.SendAsync(message, cancel).ConfigureAwait(false);
    }

    private async Task Probe()
    {
        using var response = await SendNow(protocol.Probe, null, () => { }, disposed.Token).ConfigureAwait(false);
        if (response.StatusCode >= HttpStatusCode.InternalServerError)
            throw new IOException($"The response has HTTP status {(int)response.StatusCode}.");
        await response.Content.CopyToAsync(Stream.Null, disposed.Token).ConfigureAwait(false);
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
