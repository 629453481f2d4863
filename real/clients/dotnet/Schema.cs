namespace Pawl.Client;

/// <summary>The field types that the API uses, numbered as in descriptor.proto.</summary>
internal enum FieldType
{
    Double = 1, Int64 = 3, UInt64 = 4, Int32 = 5, Fixed64 = 6, Bool = 8, String = 9, Message = 11, Bytes = 12,
    UInt32 = 13, Enum = 14, SInt64 = 18,
}

/// <summary>A field with presence is absent, instead of having a default, when it is not on the wire.</summary>
internal sealed record Field(string Name, int Number, FieldType Type, string TypeName, bool IsList, bool HasPresence);

/// <summary>The API's messages, enums and methods, from the embedded descriptors.</summary>
internal sealed class Schema
{
    private Schema()
    {
        using var resource = typeof(Schema).Assembly.GetManifestResourceStream("api.binpb")!;
        var bytes = new byte[resource.Length];
        resource.ReadExactly(bytes);
        // The numbers in this class are those of the fields in descriptor.proto.
        foreach (var file in new WireMessage(bytes).Messages(1).Where(file => file.Text(2) == "pawl.v1"))
        {
            AddTypes(".pawl.v1", file.Messages(4), file.Messages(5));
            foreach (var service in file.Messages(6))
                foreach (var method in service.Messages(2))
                    Methods[$"{service.Text(1)}/{method.Text(1)}"] = (method.Text(2), method.Text(3));
        }
    }

    public static Schema Api { get; } = new();

    public Dictionary<string, Field[]> Messages { get; } = [];

    public Dictionary<string, (string Name, ulong Number)[]> Enums { get; } = [];

    public Dictionary<string, (string Request, string Response)> Methods { get; } = [];

    private static Field FieldOf(WireMessage field)
    {
        var type = (FieldType)field.Number(5);
        return new(field.Text(1), (int)field.Number(3), type, field.Text(6), IsList: field.Number(4) == 3,
            HasPresence: type == FieldType.Message || field.All(9).Any());
    }

    private void AddTypes(string scope, IEnumerable<WireMessage> messages, IEnumerable<WireMessage> enums)
    {
        foreach (var type in enums)
            Enums[$"{scope}.{type.Text(1)}"] = [.. type.Messages(2).Select(value => (value.Text(1), value.Number(2)))];
        foreach (var type in messages)
        {
            var name = $"{scope}.{type.Text(1)}";
            Messages[name] = [.. type.Messages(2).Select(FieldOf)];
            AddTypes(name, type.Messages(3), type.Messages(4));
        }
    }
}
