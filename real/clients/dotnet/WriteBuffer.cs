namespace Pawl.Client;

/// <summary>
/// Holds back the plain sets of a transaction, to send them with its next request. A set is held back only if its
/// result is known, so the result does not depend on when it is sent.
/// </summary>
internal sealed class WriteBuffer
{
    private const int BytesMax = 1 << 20;
    private const int KeyBytesMax = 4096;
    private const int StepOverheadBytes = 64;

    /// <summary>A plain set's Existed reflects only the transaction's writes. Null: only the node knows it.</summary>
    private readonly Dictionary<(string, PawlBytes), bool?> exists = [];
    private long bytes;

    public List<PawlOperation> Steps { get; } = [];

    /// <summary>Returns the result, or null if the operation has to be sent.</summary>
    public PawlWriteResult? Hold(PawlOperation operation)
    {
        if (operation is not SetKey { Key.Memory.Length: > 0 and <= KeyBytesMax } set || !IsPlain(set)) return null;
        var (id, total) = (Id(set.Space, set.Key), bytes + set.Key.Memory.Length + set.Value.Memory.Length);
        if (total > BytesMax || exists.GetValueOrDefault(id, false) is not { } existed) return null;
        Steps.Add(set with { Key = set.Key.Memory.ToArray(), Value = set.Value.Memory.ToArray() });
        (bytes, exists[id]) = (total + StepOverheadBytes, true);
        return new(true, existed, 0, 0);
    }

    /// <summary>The node has accepted the buffer, followed by these operations.</summary>
    public void Sent(PawlOperation[] operations, PawlResults results)
    {
        Steps.Clear();
        bytes = 0;
        foreach (var (operation, index) in operations.Select((operation, index) => (operation, index)))
        {
            switch (operation)
            {
                case SetKey set when IsPlain(set):
                    exists[Id(set.Space, set.Key)] = true;
                    break;
                case SetKey { AppendNumber: true } set:
                    exists[Id(set.Space, results.At<PawlWriteResult>(index).Key)] = null;
                    break;
                case GetKey:
                    break;
                case DeleteRange:
                    foreach (var id in exists.Keys.ToArray()) exists[id] = null;
                    break;
                default:
                    var fields = Route.Fields(operation).ToDictionary(field => field.Name, field => field.Value);
                    var key = fields.GetValueOrDefault("key") as PawlBytes? ?? $"{fields.GetValueOrDefault("name")}";
                    exists[Id(fields.GetValueOrDefault("space") as string, key)] = null;
                    break;
            }
        }
    }

    private static bool IsPlain(SetKey set) =>
        set.Ttl >= TimeSpan.Zero && set == new SetKey(set.Key, set.Value) { Space = set.Space, Ttl = set.Ttl };

    private static (string, PawlBytes) Id(string? space, PawlBytes key) => (space ?? "", key.Memory.ToArray());
}
