using System.Runtime.CompilerServices;

namespace Pawl.Client;

public sealed partial class PawlClient
{
    /// <summary>Runs any operation on a key or sequence.</summary>
    public async Task<TResult> Execute<TResult>(PawlOperation<TResult> operation,
        PawlCallOptions options = default, CancellationToken cancellationToken = default)
    {
        if (!operation.FitsRoute)
            return (await Transact([], [operation], null, options, cancellationToken).ConfigureAwait(false))
                .Of(operation);
        var result = await Call<TResult>(operation.Route, operation, options, cancellationToken).ConfigureAwait(false);
        if ((object)operation is ReserveSequence reserve && result is PawlSequenceRange range)
            WarnOfReplay(reserve, range);
        return result;
    }

    /// <summary>Reads a key. Returns null if it does not exist.</summary>
    public async Task<PawlEntry?> Get(PawlBytes key,
        PawlCallOptions options = default, CancellationToken cancellationToken = default) =>
        (await Execute(new GetKey(key), options, cancellationToken).ConfigureAwait(false)).Entry;

    /// <summary>Stores a value. <see cref="SetKey"/> adds conditions, expiry and spaces.</summary>
    public Task<PawlWriteResult> Set(PawlBytes key, PawlBytes value,
        PawlCallOptions options = default, CancellationToken cancellationToken = default) =>
        Execute(new SetKey(key, value), options, cancellationToken);

    /// <summary>Deletes a key. A missing key is not an error.</summary>
    public Task<PawlWriteResult> Delete(PawlBytes key,
        PawlCallOptions options = default, CancellationToken cancellationToken = default) =>
        Execute(new DeleteKey(key), options, cancellationToken);

    /// <summary>Adds to the integer that a key holds, and returns the sum.</summary>
    public async Task<long> Increment(PawlBytes key, long delta = 1,
        PawlCallOptions options = default, CancellationToken cancellationToken = default) =>
        (await Execute(new IncrementKey(key, delta), options, cancellationToken).ConfigureAwait(false)).Number;

    /// <summary>Lists all selected keys from one snapshot. The timeout applies to each page.</summary>
    public async IAsyncEnumerable<PawlEntry> Scan(ScanKeys keys,
        PawlCallOptions options = default, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        if (keys.Limit == 0) keys = keys with { Limit = 1000 };
        while (true)
        {
            var page = await Execute(keys, options, cancellationToken).ConfigureAwait(false);
            foreach (var entry in page.Entries) yield return entry;
            if (page.Next.Memory.IsEmpty) yield break;
            keys = keys with { Start = page.Next, Revision = keys.AsOf == 0 ? page.Revision : 0 };
        }
    }
}
