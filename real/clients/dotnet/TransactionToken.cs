namespace Pawl.Client;

/// <summary>
/// Carries an interactive transaction. It is normally in parts, and a node that has kept the transaction needs only the
/// position.
/// </summary>
internal sealed class TransactionToken(Func<string, object, Task<StepsReply>> call, string? retry)
{
    private List<string> parts = retry is null ? [] : [retry];
    private string? position;
    /// <summary>How many parts go with the position. It grows if a load balancer spreads the calls.</summary>
    private int overlap;

    /// <summary>Null until the transaction has begun.</summary>
    public string? Whole => parts.Count == 0 ? null : string.Concat(parts);

    /// <summary>The commit can take the last sets.</summary>
    public bool IsInParts { get; private set; }

    /// <summary>After a conflict. The first run begins with its first steps.</summary>
    public async Task BeginAgain() => parts = [await Begin().ConfigureAwait(false)];

    public async Task<StepsReply> Execute(object steps)
    {
        var reply = await Send(steps).ConfigureAwait(false);
        (IsInParts, position) = (string.IsNullOrEmpty(reply.Transaction), reply.Position);
        if (!IsInParts) parts = [reply.Transaction];
        else if (!string.IsNullOrEmpty(reply.Part)) parts.Add(reply.Part);
        return reply;
    }

    private async Task<string> Begin() =>
        (await call("Begin", new { retry = Whole }).ConfigureAwait(false)).Transaction;

    private async Task<StepsReply> Send(object steps)
    {
        if (parts.Count == 0) return await call("Execute", new { begin = true, steps }).ConfigureAwait(false);
        if (!string.IsNullOrEmpty(position))
        {
            var request = new { position, transaction = string.Concat(parts.TakeLast(overlap)), steps };
            position = null;
            var reply = await call("Execute", request).ConfigureAwait(false);
            if (!reply.NeedsToken) return reply;
            overlap++;
        }
        return await call("Execute", new { transaction = Whole, steps }).ConfigureAwait(false);
    }
}
