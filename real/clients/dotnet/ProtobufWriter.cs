using System.Globalization;
using System.Text;
using System.Text.Json;

namespace Pawl.Client;

/// <summary>Converts the JSON of a request to protobuf.</summary>
internal static class ProtobufWriter
{
    public static byte[] FromJson(string type, JsonElement json)
    {
        using var output = new MemoryStream();
        foreach (var property in json.EnumerateObject().Where(each => each.Value.ValueKind != JsonValueKind.Null))
        {
            var field = Schema.Api.Messages[type].Single(each => property.NameEquals(each.Name));
            if (!field.IsList) WriteValue(output, field, property.Value);
            else foreach (var item in property.Value.EnumerateArray()) WriteValue(output, field, item);
        }
        return output.ToArray();
    }

    private static void WriteValue(MemoryStream output, Field field, JsonElement value)
    {
        var bytes = field.Type switch
        {
            FieldType.Message => FromJson(field.TypeName, value),
            FieldType.String => Encoding.UTF8.GetBytes($"{value}"),
            FieldType.Bytes => value.GetBytesFromBase64(),
            _ => null,
        };
        WriteVarint(output, ((ulong)field.Number << 3) | (bytes is null ? 0UL : 2UL));
        WriteVarint(output, bytes is null ? NumberOf(field, $"{value}") : (ulong)bytes.Length);
        output.Write(bytes);
    }

    private static ulong NumberOf(Field field, string text)
    {
        var culture = CultureInfo.InvariantCulture;
        return field.Type switch
        {
            FieldType.Bool => bool.Parse(text) ? 1UL : 0UL,
            FieldType.Int32 when int.TryParse(text, culture, out var number) => (ulong)number,
            FieldType.Int64 when long.TryParse(text, culture, out var number) => (ulong)number,
            FieldType.SInt64 when long.TryParse(text, culture, out var n) => (ulong)((n << 1) ^ (n >> 63)),
            FieldType.UInt32 when uint.TryParse(text, culture, out var number) => number,
            FieldType.UInt64 when ulong.TryParse(text, culture, out var number) => number,
            FieldType.Enum when Array.Find(Schema.Api.Enums[field.TypeName], each => each.Name == text)
                is { Name: not null } known => known.Number,
            _ => throw new PawlException(PawlErrorCode.InvalidArgument, PawlCertainty.DidNotHappen,
                $"{text} is not a valid {field.Name}"),
        };
    }

    private static void WriteVarint(MemoryStream output, ulong number)
    {
        for (; number >= 0x80; number >>= 7) output.WriteByte((byte)(number | 0x80));
        output.WriteByte((byte)number);
    }
}
