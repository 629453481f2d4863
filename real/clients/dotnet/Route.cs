using System.Globalization;
using System.Text.Json;
using System.Web;

namespace Pawl.Client;

/// <summary>An encoded request, the same for every attempt.</summary>
internal sealed record Request(HttpMethod Method, string Target, ReadOnlyMemory<byte> Body);

/// <summary>A REST route below /v1/, whose path can name one field in braces.</summary>
internal sealed record Route(string Method, string Path)
{
    /// <summary>Requests take an idempotency key and a guard. All other requests are safe to repeat.</summary>
    public bool Writes { get; init; } = Method != "GET";

    /// <summary>The body is the field "value", and the other fields go in the query.</summary>
    public bool RawValue { get; init; }

    public Request Encode(object message, string? idempotencyKey = null, PawlGuard? guard = null)
    {
        var path = Path;
        var body = ReadOnlyMemory<byte>.Empty;
        var query = new List<string>();
        var json = Method == "GET" || RawValue ? null : new Dictionary<string, object>();
        foreach (var (name, value) in Fields(message))
        {
            if (Path.Contains($"{{{name}}}")) path = path.Replace($"{{{name}}}", Escape(value));
            else if (RawValue && name == "value") body = ((PawlBytes)value).Memory;
            else if (json is null) AddParameter(query, name, value);
            else json[name] = value;
        }
        if (path.Contains('{')) throw new ArgumentException("The name must not be null.");
        if (json is not null) body = JsonSerializer.SerializeToUtf8Bytes(json, Json.Options);
        // Unlike a header, the query can carry quotes and non-ASCII text.
        if (idempotencyKey is not null) AddParameter(query, "idempotency_key", idempotencyKey);
        if (Writes && guard is not null) AddParameter(query, "guard", guard);
        return new(HttpMethod.Parse(Method), $"/v1/{path}?{string.Join('&', query)}".TrimEnd('?'), body);
    }

    /// <summary>Omits defaults, so that an older server sees a newer field only if the caller sets it.</summary>
    private static IEnumerable<(string Name, object Value)> Fields(object message) =>
        from property in Json.Options.GetTypeInfo(message.GetType()).Properties
        let value = property.Get?.Invoke(message)
        where value is not null && !IsDefault(property.PropertyType, value)
        select (property.Name, value);

    private static bool IsDefault(Type type, object value) =>
        value is not PawlBytes && type.IsValueType && value.Equals(Activator.CreateInstance(type));

    private static void AddParameter(List<string> query, string name, object value)
    {
        if (value is string or ValueType) query.Add($"{name}={Escape(value)}");
        else foreach (var field in Fields(value)) AddParameter(query, $"{name}.{field.Name}", field.Value);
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
