using System.Runtime.CompilerServices;

namespace Pawl.Client;

public sealed partial class PawlClient
{
    /// <summary>Creates a sequence that starts at initialValue + increment, unless an equal one exists.</summary>
    public async Task<PawlSequence> CreateSequence(string name, long initialValue = 0, long increment = 1,
        long? maxValue = null, PawlCallOptions options = default, CancellationToken cancellationToken = default) =>
        (await Execute(new CreateSequence(name) { Initial = initialValue, Increment = increment, Max = maxValue },
            options, cancellationToken).ConfigureAwait(false)).Sequence;

    /// <summary>Allocates the next value. A call with the same idempotency key returns the same value.</summary>
    public async Task<long> NextSequenceValue(string name, string? idempotencyKey = null,
        PawlCallOptions options = default, CancellationToken cancellationToken = default) =>
        (await ReserveSequenceRange(name, 1, idempotencyKey, options, cancellationToken).ConfigureAwait(false)).Start;

    /// <summary>Allocates consecutive values atomically.</summary>
    public Task<PawlSequenceRange> ReserveSequenceRange(string name, long count, string? idempotencyKey = null,
        PawlCallOptions options = default, CancellationToken cancellationToken = default) =>
        Execute(new ReserveSequence(name, count),
            options with { IdempotencyKey = idempotencyKey ?? options.IdempotencyKey }, cancellationToken);

    /// <summary>Reads a sequence, or throws NotFound.</summary>
    public async Task<PawlSequence> GetSequence(string name,
        PawlCallOptions options = default, CancellationToken cancellationToken = default) =>
        (await Execute(new GetSequence(name), options, cancellationToken).ConfigureAwait(false)).Sequence;

    /// <summary>Deletes a sequence, or throws NotFound.</summary>
    public Task DeleteSequence(string name,
        PawlCallOptions options = default, CancellationToken cancellationToken = default) =>
        Execute(new DeleteSequence(name), options, cancellationToken);

    /// <summary>Lists sequences in byte order of their names. The timeout applies to each page.</summary>
    public async IAsyncEnumerable<PawlSequence> ListSequences(string prefix = "",
        PawlCallOptions options = default, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        string? after = null;
        do
        {
            var page = await Call<SequencePage>(new("GET", "sequences", "Sequencer/List"), new { prefix, after },
                options, cancellationToken).ConfigureAwait(false);
            foreach (var sequence in page.Sequences) yield return sequence;
            after = page.More ? page.Sequences[^1].Name : null;
        } while (after is not null);
    }

    /// <summary>Creates an allocator that reserves blocks of an existing sequence, starting at its first use.</summary>
    public PawlAllocator CreateAllocator(string name, long blockSize = 1000) => new(this, name, blockSize);

    private void WarnOfReplay(ReserveSequence reserve, PawlSequenceRange range)
    {
        if (range.IncarnationEnded)
            Reporter.Warn($"replayed numbers of a deleted or altered sequence name={Reporter.Quote(reserve.Name)}");
    }

    private sealed record SequencePage(PawlSequence[] Sequences, bool More);
}
