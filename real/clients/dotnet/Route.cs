namespace Pawl.Client;

/// <summary>A REST route below /v1/, whose path can name one field in braces, and its gRPC method.</summary>
internal sealed record Route(string Method, string Path, string Rpc)
{
    /// <summary>Requests take an idempotency key and a guard. All other requests are safe to repeat.</summary>
    public bool Writes { get; init; } = Method != "GET";

    /// <summary>The body is the field "value", and the other fields go in the query.</summary>
    public bool RawValue { get; init; }

    /// <summary>The node may hold the response back.</summary>
    public bool Waits { get; init; }

    /// <summary>Omits defaults, so that an older server sees a newer field only if the caller sets it.</summary>
    public static IEnumerable<(string Name, object Value)> Fields(object message) =>
        from property in Json.Options.GetTypeInfo(message.GetType()).Properties
        let value = property.Get?.Invoke(message)
        where value is not null && !IsDefault(property.PropertyType, value)
        select (property.Name, value);

    private static bool IsDefault(Type type, object value) =>
        value is not PawlBytes && type.IsValueType && value.Equals(Activator.CreateInstance(type));
}
