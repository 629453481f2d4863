using System.Text.Json;

namespace Pawl.Client;

public sealed partial class PawlClient
{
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
        var reply = await Call<StepsReply>(new("POST", "transactions"), message, options, cancellationToken)
            .ConfigureAwait(false);
        return new(reply.TookElse ? elseSteps : thenSteps, reply);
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
            var transaction = new PawlTransaction(this, deadline, cancellationToken);
            await transaction.Begin(retry).ConfigureAwait(false);
            try
            {
                var result = await body(transaction).ConfigureAwait(false);
                await transaction.Commit(options).ConfigureAwait(false);
                return result;
            }
            catch (PawlException) when (transaction.HasConflict && !deadline.HasPassed)
            {
                retry = transaction.Token;
            }
            catch when (retry is not null)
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
    public async Task<PawlScriptValue> RunScript(string source, IEnumerable<PawlBytes>? keys = null,
        IEnumerable<PawlBytes>? args = null,
        PawlCallOptions options = default, CancellationToken cancellationToken = default)
    {
        var message = new { source, keys = keys?.ToArray(), args = args?.ToArray() };
        var reply = await Call<JsonElement>(new("POST", "scripts:run"), message, options, cancellationToken)
            .ConfigureAwait(false);
        return (reply.TryGetProperty("value", out var value) ? value : Json.Parse("{}")).As<PawlScriptValue>();
    }
}
