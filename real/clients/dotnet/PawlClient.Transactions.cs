namespace Pawl.Client;

public sealed partial class PawlClient
{
    private static readonly Route ScriptRoute = new("POST", "scripts:run", "Scripts/Run");

    /// <summary>
    /// Runs one branch atomically, in one request. Without an else branch, a false condition throws Conflict.
    /// </summary>
    public async Task<PawlResults> Transact(IEnumerable<PawlCondition> when, IEnumerable<PawlOperation> then,
        IEnumerable<PawlOperation>? otherwise = null,
        PawlCallOptions options = default, CancellationToken cancellationToken = default)
    {
        PawlOperation[] thenSteps = [.. then], elseSteps = [.. otherwise ?? []];
        var message = new
        {
            conditions = when.Select(condition => condition.Message),
            steps = thenSteps.Select(step => step.ToStep()),
            elseBranch = otherwise is null ? null : new { steps = elseSteps.Select(step => step.ToStep()) },
        };
        var reply = await Call<StepsReply>(new("POST", "transactions", "Store/Txn"), message, options,
            cancellationToken).ConfigureAwait(false);
        var branch = reply.TookElse ? elseSteps : thenSteps;
        var results = new PawlResults(branch, reply);
        for (var index = 0; index < branch.Length; index++)
            if (branch[index] is ReserveSequence reserve) WarnOfReplay(reserve, results.At<PawlSequenceRange>(index));
        return results;
    }

    /// <summary>
    /// Runs a function as a transaction and commits it. The function runs again after a conflict, but never after a
    /// commit whose outcome is unknown. An exception discards the writes. The timeout covers all runs.
    /// </summary>
    public async Task<TResult> RunTransaction<TResult>(Func<PawlTransaction, Task<TResult>> body,
        PawlCallOptions options = default, CancellationToken cancellationToken = default)
    {
        var deadline = new Deadline(options.Timeout ?? Options.Timeout);
        string? retry = null;
        while (true)
        {
            var transaction = new PawlTransaction(this, deadline, retry, cancellationToken);
            try
            {
                if (retry is not null) await transaction.BeginAgain().ConfigureAwait(false);
                var result = await body(transaction).ConfigureAwait(false);
                await transaction.Commit(options).ConfigureAwait(false);
                return result;
            }
            catch (Exception) when (transaction.HasConflict && !deadline.HasPassed)
            {
                retry = transaction.Token;
            }
            catch when (retry is not null && transaction.Token != retry)
            {
                await transaction.ReleasePins().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                throw;
            }
        }
    }

    /// <inheritdoc cref="RunTransaction{TResult}"/>
    public Task RunTransaction(Func<PawlTransaction, Task> body,
        PawlCallOptions options = default, CancellationToken cancellationToken = default) =>
        RunTransaction(async transaction =>
        {
            await body(transaction).ConfigureAwait(false);
            return true;
        }, options, cancellationToken);

    /// <summary>Runs a Lua script as one transaction, with the given KEYS and ARGV.</summary>
    public Task<PawlScriptValue> RunScript(string source, IEnumerable<PawlBytes>? keys = null,
        IEnumerable<PawlBytes>? args = null,
        PawlCallOptions options = default, CancellationToken cancellationToken = default) =>
        RunScriptIn(null, false, source, keys, args, options, cancellationToken);

    /// <summary>Runs a Lua script whose commands use the keys of a named space, or the ephemeral keys.</summary>
    public async Task<PawlScriptValue> RunScriptIn(string? space, bool ephemeral, string source,
        IEnumerable<PawlBytes>? keys = null, IEnumerable<PawlBytes>? args = null,
        PawlCallOptions options = default, CancellationToken cancellationToken = default)
    {
        var message = new { source, keys = keys?.ToArray(), args = args?.ToArray(), space, ephemeral };
        var reply = await Call<ScriptReply>(ScriptRoute, message, options, cancellationToken).ConfigureAwait(false);
        return reply.Value ?? new(null, null, null, null, null);
    }

    private sealed record ScriptReply(PawlScriptValue? Value);
}
