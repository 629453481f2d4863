using System.Globalization;
using System.Text.Json;
using System.Web;

namespace Pawl.Client;

/// <summary>The REST port: HTTP/1.1, JSON and server-sent events.</summary>
internal sealed class RestProtocol : Protocol
{
    public override string Flag => "--rest";

    public override Request Probe { get; } = new(HttpMethod.Get, "/v1/auth", default);

    public override bool NeedsConnectionPerCall => true;

    public override Request Encode(Route route, object message, string? idempotencyKey, PawlGuard? guard)
    {
        var path = route.Path;
        var body = ReadOnlyMemory<byte>.Empty;
        var query = new List<string>();
        var json = route.Method == "GET" || route.RawValue ? null : new Dictionary<string, object>();
        foreach (var (name, value) in Route.Fields(message))
        {
            if (route.Path.Contains($"{{{name}}}")) path = path.Replace($"{{{name}}}", Escape(value));
            else if (route.RawValue && name == "value") body = ((PawlBytes)value).Memory;
            else if (json is null) AddParameter(query, name, value);
            else json[name] = value;
        }
        // The server ignores a trailing slash, so an empty name would select the listing.
        if (path.EndsWith('/'))
            throw new PawlException(PawlErrorCode.InvalidArgument, PawlCertainty.DidNotHappen, "the name is empty");
        if (path.Contains('{')) throw new ArgumentException("The name must not be null.");
        if (json is not null) body = JsonSerializer.SerializeToUtf8Bytes(json, Json.Options);
        // Unlike a header, the query can carry quotes and non-ASCII text.
        if (idempotencyKey is not null) AddParameter(query, "idempotency_key", idempotencyKey);
        if (route.Writes && guard is not null) AddParameter(query, "guard", guard);
        return new(HttpMethod.Parse(route.Method), $"/v1/{path}?{string.Join('&', query)}".TrimEnd('?'), body);
    }

    public override void AddHeaders(HttpRequestMessage message) => message.Headers.Accept.Add(new("application/json"));

    public override async Task<JsonElement> Read(Route route, HttpResponseMessage response, CancellationToken cancel)
    {
        using (response)
        {
            if (response.Content.Headers.ContentType?.MediaType != "application/json")
                throw await WrongPortException.Or(
                    $"The response with HTTP status {(int)response.StatusCode} is not JSON.", response, cancel)
                    .ConfigureAwait(false);
            var json = Json.Parse(await response.Content.ReadAsStringAsync(cancel).ConfigureAwait(false));
            if (response.IsSuccessStatusCode) return json;
            if (json.ValueKind == JsonValueKind.Object && !json.TryGetProperty("certainty", out _))
                WrongPortException.ThrowIfRefusal(json.GetRawText());
            var error = json.AsError();
            // A missing key and a false condition are HTTP errors that contain an ordinary result.
            return json.TryGetProperty("response", out var result) ? result : throw error;
        }
    }

    protected override async Task<MessageStream> StreamOf(Route route, HttpResponseMessage response,
        CancellationToken cancel)
    {
        if (!response.IsSuccessStatusCode) await Read(route, response, cancel).ConfigureAwait(false);
        var lines = new StreamReader(await response.Content.ReadAsStreamAsync(cancel).ConfigureAwait(false));
        return new(response, token => ReadEvent(lines, token));
    }

    /// <summary>Each event has one line of JSON.</summary>
    private static async Task<JsonElement?> ReadEvent(StreamReader lines, CancellationToken cancel)
    {
        var isError = false;
        while (await lines.ReadLineAsync(cancel).ConfigureAwait(false) is { } line)
        {
            isError |= line == "event: error";
            if (!line.StartsWith("data:", StringComparison.Ordinal)) continue;
            var data = Json.Parse(line["data:".Length..]);
            return isError ? throw data.AsError() : data;
        }
        return null;
    }

    private static void AddParameter(List<string> query, string name, object value)
    {
        if (value is string or ValueType) query.Add($"{name}={Escape(value)}");
        else foreach (var field in Route.Fields(value)) AddParameter(query, $"{name}.{field.Name}", field.Value);
    }

    private static string Escape(object value) => value switch
    {
        PawlBytes bytes => HttpUtility.UrlEncode(bytes.Memory.ToArray()).Replace("+", "%20"),
        string text => Escape((PawlBytes)text),
        bool flag => flag ? "true" : "false",
        TimeSpan time => Escape(Json.ToMilliseconds(time)),
        _ => ((IFormattable)value).ToString(null, CultureInfo.InvariantCulture),
    };
}
