using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;

namespace Pawl.Client;

/// <summary>Sends single HTTP requests, and remembers which node to use.</summary>
internal sealed class Transport : IDisposable
{
    // Keeps the keys "." and ".." in the path. Route does all escaping.
    private static readonly UriCreationOptions Verbatim = new() { DangerousDisablePathAndQueryCanonicalization = true };

    private readonly string[] endpoints;
    private readonly SocketsHttpHandler handler;
    private readonly HttpClient http;
    private int current;

    public Transport(IEnumerable<string> endpoints, PawlClientOptions options)
    {
        var needsTls = options.CaFile is not null || options.Certificate is not null;
        this.endpoints = endpoints.Select(endpoint => BaseUrl(endpoint, needsTls)).ToArray();
        if (Count == 0) throw new ArgumentException("At least one endpoint is required.", nameof(endpoints));
        if (options is { Token: not null, Credential: not null })
            throw new ArgumentException("Set either Token or Credential, not both.", nameof(options));
        handler = new()
        {
            SslOptions = Tls(options),
            AllowAutoRedirect = false,
            UseCookies = false,
            UseProxy = false,
            MaxResponseDrainSize = 0,
            ConnectTimeout = Deadline.Max(options.AttemptTimeout, TimeSpan.FromSeconds(5)),
        };
        http = new(handler, disposeHandler: false) { Timeout = Timeout.InfiniteTimeSpan };
        http.DefaultRequestHeaders.Accept.Add(new("application/json"));
        http.DefaultRequestHeaders.Authorization = options switch
        {
            { Token: { } token } => new("Bearer", token.Trim()),
            { Credential: { } user } =>
                new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user.UserName}:{user.Password}"))),
            _ => null,
        };
    }

    public int Count => endpoints.Length;

    public int Current => Volatile.Read(ref current);

    /// <summary>Returns the next node. New calls start there, unless they have already left the failed one.</summary>
    public int FailOver(int node)
    {
        var next = (node + 1) % Count;
        Interlocked.CompareExchange(ref current, next, node);
        return next;
    }

    /// <summary>Calls onSend whenever a body starts to be sent. Until then, a write cannot have happened.</summary>
    public async Task<HttpResponseMessage> Send(int node, Request request, Action onSend, CancellationToken cancel)
    {
        using var message = new HttpRequestMessage(request.Method, new Uri(endpoints[node] + request.Target, Verbatim));
        if (request.Method != HttpMethod.Get) message.Content = new ObservedContent(request.Body, onSend);
        return await http.SendAsync(message, HttpCompletionOption.ResponseHeadersRead, cancel).ConfigureAwait(false);
    }

    /// <summary>Consumes a response, and returns its result or throws its error.</summary>
    public static async Task<JsonElement> Read(HttpResponseMessage response, CancellationToken cancel)
    {
        using (response)
        {
            if (response.Content.Headers.ContentType?.MediaType != "application/json")
                throw new IOException($"The response with HTTP status {(int)response.StatusCode} is not JSON.");
            var json = Json.Parse(await response.Content.ReadAsStringAsync(cancel).ConfigureAwait(false));
            if (response.IsSuccessStatusCode) return json;
            var error = json.AsError();
            // A missing key and a false condition are HTTP errors that contain an ordinary result.
            return json.TryGetProperty("response", out var result) ? result : throw error;
        }
    }

    /// <summary>The attempt ended without a response from pawl.</summary>
    public static bool IsFailure(Exception error) => error is HttpRequestException or IOException or JsonException
        or OperationCanceledException or ObjectDisposedException;

    public PawlException Describe(int node, Exception failure, PawlCertainty certainty) =>
        failure is OperationCanceledException
            ? new(PawlErrorCode.TimedOut, certainty, $"{endpoints[node]} did not respond in time")
            : new(PawlErrorCode.Unreachable, certainty, $"{endpoints[node]}: {failure.GetBaseException().Message}",
                failure);

    public void Dispose()
    {
        http.Dispose();
        handler.Dispose();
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

    private static SslClientAuthenticationOptions Tls(PawlClientOptions options)
    {
        var tls = new SslClientAuthenticationOptions();
        if (options.Certificate is { } certificate)
            tls.ClientCertificateContext = SslStreamCertificateContext.Create(certificate, null, offline: true);
        if (options.CaFile is null) return tls;
        tls.CertificateChainPolicy = new()
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
        };
        var roots = tls.CertificateChainPolicy.CustomTrustStore;
        roots.ImportFromPemFile(options.CaFile);
        return roots.Count > 0 ? tls : throw new ArgumentException($"{options.CaFile} contains no PEM certificate.");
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
