using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Pawl.Client;

/// <summary>Protobuf's JSON mapping: snake case, bytes in base64, integers as strings.</summary>
internal static class Json
{
    public static readonly JsonSerializerOptions Options = new()
    {
        TypeInfoResolver = new DefaultJsonTypeInfoResolver(),
        PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault,
        NumberHandling = JsonNumberHandling.AllowReadingFromString | JsonNumberHandling.WriteAsString,
        MaxDepth = 512,
        Converters = { new Base64(), new Milliseconds(), new JsonStringEnumConverter(JsonNamingPolicy.SnakeCaseUpper) },
    };

    public static T As<T>(this JsonElement json) =>
        json.Deserialize<T>(Options) ?? throw new JsonException("The response is null.");

    public static JsonElement Parse(string text) =>
        JsonSerializer.Deserialize<JsonElement>(text, Options) is { ValueKind: JsonValueKind.Object } json
            ? json
            : throw new JsonException("The response is not a JSON object.");

    public static PawlException AsError(this JsonElement json)
    {
        var error = json.As<Error>();
        if (error.Code is null || error.Certainty is null) throw new JsonException("The response is not a pawl error.");
        return new(Name<PawlErrorCode>(error.Code), Name<PawlCertainty>(error.Certainty), error.Detail ?? "")
        {
            Revision = error.Revision,
            TookElse = error.TookElse,
        };
    }

    /// <summary>Rounds up, because 0 means "no limit" to the server.</summary>
    public static long ToMilliseconds(TimeSpan time) => (long)Math.Ceiling(time.TotalMilliseconds);

    private static T Name<T>(string name) where T : struct, Enum =>
        Enum.TryParse(name.Replace("_", ""), ignoreCase: true, out T value) ? value : default;

    private sealed record Error(string? Code, string? Certainty, string? Detail, ulong Revision, bool TookElse);

    private sealed class Base64 : JsonConverter<PawlBytes>
    {
        public override PawlBytes Read(ref Utf8JsonReader reader, Type type, JsonSerializerOptions options) =>
            reader.GetBytesFromBase64();

        public override void Write(Utf8JsonWriter writer, PawlBytes value, JsonSerializerOptions options) =>
            writer.WriteBase64StringValue(value.Memory.Span);
    }

    private sealed class Milliseconds : JsonConverter<TimeSpan>
    {
        public override TimeSpan Read(ref Utf8JsonReader reader, Type type, JsonSerializerOptions options) =>
            TimeSpan.FromMilliseconds(JsonSerializer.Deserialize<long>(ref reader, options));

        public override void Write(Utf8JsonWriter writer, TimeSpan value, JsonSerializerOptions options) =>
            writer.WriteNumberValue(ToMilliseconds(value));
    }
}
