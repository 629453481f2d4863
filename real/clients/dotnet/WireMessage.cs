using System.Buffers.Binary;
using System.Text;

namespace Pawl.Client;

/// <summary>One field on the wire: a number or, if its wire type has a length, bytes.</summary>
internal readonly record struct WireValue(ulong Field, ulong Number, ReadOnlyMemory<byte>? Bytes);

/// <summary>A protobuf message, split into its fields. Malformed bytes throw an IOException.</summary>
internal sealed class WireMessage
{
    private readonly List<WireValue> values = [];

    public WireMessage(ReadOnlyMemory<byte> rest)
    {
        while (!rest.IsEmpty)
        {
            var tag = TakeVarint(ref rest);
            values.Add((tag & 7) switch
            {
                0 => new(tag >> 3, TakeVarint(ref rest), null),
                1 => new(tag >> 3, TakeFixed64(ref rest), null),
                2 => new(tag >> 3, 0, Take(ref rest, TakeVarint(ref rest))),
                5 => new(tag >> 3, BinaryPrimitives.ReadUInt32LittleEndian(Take(ref rest, 4).Span), null),
                _ => throw Malformed(),
            });
        }
    }

    public static ulong TakeVarint(ref ReadOnlyMemory<byte> rest)
    {
        ulong number = 0;
        for (var shift = 0; shift < 64; shift += 7)
        {
            var next = Take(ref rest, 1).Span[0];
            number |= (ulong)(next & 0x7f) << shift;
            if (next < 0x80) return number;
        }
        throw Malformed();
    }

    public static ulong TakeFixed64(ref ReadOnlyMemory<byte> rest) =>
        BinaryPrimitives.ReadUInt64LittleEndian(Take(ref rest, 8).Span);

    public IEnumerable<WireValue> All(int field) => values.Where(value => value.Field == (ulong)field);

    public IEnumerable<WireMessage> Messages(int field) =>
        All(field).Select(value => new WireMessage(value.Bytes.GetValueOrDefault()));

    public ulong Number(int field) => All(field).LastOrDefault().Number;

    public string Text(int field) => Encoding.UTF8.GetString(All(field).LastOrDefault().Bytes.GetValueOrDefault().Span);

    private static ReadOnlyMemory<byte> Take(ref ReadOnlyMemory<byte> rest, ulong count)
    {
        if (count > (ulong)rest.Length) throw Malformed();
        var taken = rest[..(int)count];
        rest = rest[(int)count..];
        return taken;
    }

    private static IOException Malformed() => new("The response is not a valid protobuf message.");
}
