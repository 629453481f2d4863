using System.Buffers.Binary;
using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;

namespace Pawl.Client;

/// <summary>The gRPC port, on which all calls and watches share one HTTP/2 connection.</summary>
internal sealed class GrpcProtocol : Protocol
{
    private const int PrefixBytes = 5;
    private const int RequestBytesMax = 4 << 20;
    /// <summary>Well above the largest response of a node.</summary>
    private const int ResponseBytesMax = 256 << 20;

    public override string Flag => "--grpc";

    public override Request Probe { get; } = new(HttpMethod.Post, "/grpc.health.v1.Health/Check", Frame([]));

    public override bool NeedsConnectionPerCall => false;

    public override Request Encode(Route route, object message, string? idempotencyKey, PawlGuard? guard)
    {
        var fields = Route.Fields(message).ToDictionary(field => field.Name, field => field.Value);
        if (idempotencyKey is not null) fields["idempotency_key"] = idempotencyKey;
        if (route.Writes && guard is not null) fields["options"] = new { guard };
        var json = JsonSerializer.SerializeToElement(fields, Json.Options);
        var body = ProtobufWriter.FromJson(Schema.Api.Methods[route.Rpc].Request, json);
        return body.Length <= RequestBytesMax
            ? new(HttpMethod.Post, $"/pawl.v1.{route.Rpc}", Frame(body))
            : throw new PawlException(PawlErrorCode.InvalidArgument, PawlCertainty.DidNotHappen,
                $"the request is too large: {body.Length} bytes");
    }

    public override void AddHeaders(HttpRequestMessage message)
    {
        (message.Version, message.VersionPolicy) = (HttpVersion.Version20, HttpVersionPolicy.RequestVersionExact);
        message.Headers.TE.Add(new("trailers"));
        message.Content!.Headers.ContentType = new("application/grpc");
    }

    public override async Task<JsonElement> Read(Route route, HttpResponseMessage response, CancellationToken cancel)
    {
        using (response)
        {
            var body = await BodyOf(response, cancel).ConfigureAwait(false);
            var result = await ReadMessage(route, response, body, cancel).ConfigureAwait(false);
            // Only the status, which follows, makes the message a result.
            return result is { } json && await ReadMessage(route, response, body, cancel).ConfigureAwait(false) is null
                ? json
                : throw new IOException("The response does not have exactly one message.");
        }
    }

    protected override async Task<MessageStream> StreamOf(Route route, HttpResponseMessage response,
        CancellationToken cancel)
    {
        var body = await BodyOf(response, cancel).ConfigureAwait(false);
        return new(response, token => ReadMessage(route, response, body, token));
    }

    private static byte[] Frame(byte[] message)
    {
        var frame = new byte[PrefixBytes + message.Length];
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(1), message.Length);
        message.CopyTo(frame, PrefixBytes);
        return frame;
    }

    private static async Task<Stream> BodyOf(HttpResponseMessage response, CancellationToken cancel) =>
        response.Content.Headers.ContentType?.MediaType is "application/grpc" or "application/grpc+proto"
            ? await response.Content.ReadAsStreamAsync(cancel).ConfigureAwait(false)
            : throw await WrongPortException.Or(
                $"The response with HTTP status {(int)response.StatusCode} is not gRPC.", response, cancel)
                .ConfigureAwait(false);

    /// <summary>At the end of the response, returns null or throws its error.</summary>
    private static async Task<JsonElement?> ReadMessage(Route route, HttpResponseMessage response, Stream body,
        CancellationToken cancel)
    {
        var prefix = new byte[PrefixBytes];
        var count = await body.ReadAtLeastAsync(prefix, PrefixBytes, throwOnEndOfStream: false, cancel)
            .ConfigureAwait(false);
        if (count == 0)
        {
            CheckStatus(response.Headers.Contains("grpc-status") ? response.Headers : response.TrailingHeaders);
            return null;
        }
        var length = BinaryPrimitives.ReadUInt32BigEndian(prefix.AsSpan(1));
        if (count < PrefixBytes || prefix[0] != 0 || length > ResponseBytesMax)
            throw new IOException("The response has a truncated, compressed or oversized message.");
        var message = new byte[length];
        await body.ReadExactlyAsync(message, cancel).ConfigureAwait(false);
        return ProtobufReader.ToJson(Schema.Api.Methods[route.Rpc].Response, message);
    }

    private static void CheckStatus(HttpHeaders headers)
    {
        string? Header(string name) => headers.TryGetValues(name, out var values) ? values.First() : null;
        var status = Header("grpc-status");
        if (status == "0") return;
        if (Header("grpc-status-details-bin") is { } details && ErrorIn(details) is { } error) throw error;
        var detail = Uri.UnescapeDataString(Header("grpc-message") ?? $"gRPC status {status}");
        WrongPortException.ThrowIfRefusal(detail);
        // Without details, the status comes from gRPC itself or from a proxy.
        PawlErrorCode? code = status switch
        {
            "3" => PawlErrorCode.InvalidArgument,
            "7" => PawlErrorCode.PermissionDenied,
            "8" => PawlErrorCode.Overloaded,
            "12" => PawlErrorCode.Unsupported,
            "16" => PawlErrorCode.Unauthenticated,
            _ => null,
        };
        throw code is null
            ? new IOException(detail)
            : new PawlException(code.Value, PawlCertainty.MayHaveHappened, detail);
    }

    private static PawlException? ErrorIn(string base64)
    {
        var bytes = new byte[base64.Length];
        if (!Convert.TryFromBase64String(base64.PadRight((base64.Length + 3) / 4 * 4, '='), bytes, out var length))
            return null;
        var status = ProtobufReader.ToJson(".pawl.v1.StatusDetails", bytes.AsMemory(0, length));
        return status.GetProperty("details").EnumerateArray()
            .Where(packed => $"{packed.GetProperty("type_url")}".EndsWith("/pawl.v1.Error", StringComparison.Ordinal))
            .Select(packed => packed.GetProperty("value").GetBytesFromBase64())
            .Select(error => ProtobufReader.ToJson(".pawl.v1.Error", error).AsError())
            .FirstOrDefault();
    }
}
