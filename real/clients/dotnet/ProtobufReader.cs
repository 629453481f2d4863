using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json;

namespace Pawl.Client;

/// <summary>Converts a protobuf message to JSON, with the defaults of absent fields as REST has them.</summary>
internal static class ProtobufReader
{
    public static JsonElement ToJson(string type, ReadOnlyMemory<byte> bytes)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer)) WriteMessage(json, type, bytes);
        return JsonSerializer.Deserialize<JsonElement>(buffer.WrittenSpan, Json.Options);
    }

    private static void WriteMessage(Utf8JsonWriter json, string type, ReadOnlyMemory<byte> bytes)
    {
        if (json.CurrentDepth >= Json.Options.MaxDepth) throw new IOException("The response is nested too deeply.");
        var message = new WireMessage(bytes);
        json.WriteStartObject();
        foreach (var field in Schema.Api.Messages[type])
        {
            var values = message.All(field.Number);
            if (field.IsList)
            {
                json.WriteStartArray(field.Name);
                foreach (var value in values.SelectMany(value => Unpack(field, value))) WriteValue(json, field, value);
                json.WriteEndArray();
            }
            else if (!field.HasPresence || values.Any())
            {
                json.WritePropertyName(field.Name);
                WriteValue(json, field, values.LastOrDefault());
            }
        }
        json.WriteEndObject();
    }

    private static List<WireValue> Unpack(Field field, WireValue value)
    {
        if (field.Type is FieldType.Message or FieldType.String or FieldType.Bytes || value.Bytes is not { } rest)
            return [value];
        var isFixed = field.Type is FieldType.Double or FieldType.Fixed64;
        var values = new List<WireValue>();
        while (!rest.IsEmpty)
            values.Add(new(0, isFixed ? WireMessage.TakeFixed64(ref rest) : WireMessage.TakeVarint(ref rest), null));
        return values;
    }

    private static void WriteValue(Utf8JsonWriter json, Field field, WireValue value)
    {
        var (number, bytes) = (value.Number, value.Bytes.GetValueOrDefault());
        switch (field.Type)
        {
            case FieldType.Message: WriteMessage(json, field.TypeName, bytes); break;
            case FieldType.String: json.WriteStringValue(Encoding.UTF8.GetString(bytes.Span)); break;
            case FieldType.Bytes: json.WriteBase64StringValue(bytes.Span); break;
            case FieldType.Bool: json.WriteBooleanValue(number != 0); break;
            case FieldType.Int32 or FieldType.Int64: json.WriteNumberValue((long)number); break;
            case FieldType.SInt64: json.WriteNumberValue((long)(number >> 1) ^ -(long)(number & 1)); break;
            case FieldType.UInt32 or FieldType.UInt64 or FieldType.Fixed64: json.WriteNumberValue(number); break;
            case FieldType.Double:
                json.WriteStringValue(BitConverter.UInt64BitsToDouble(number).ToString(CultureInfo.InvariantCulture));
                break;
            case FieldType.Enum:
                var known = Array.Find(Schema.Api.Enums[field.TypeName], each => each.Number == number);
                json.WriteStringValue(known.Name ?? "UNKNOWN");
                break;
            default: throw new NotSupportedException($"The type of the field {field.Name} is not supported.");
        }
    }
}
