using System.Runtime.CompilerServices;

namespace Pawl.Client;

public sealed partial class PawlClient
{
    /// <summary>Yields the records of a partition, and waits for new ones. The timeout applies to each page.</summary>
    public async IAsyncEnumerable<PawlStreamRecord> Follow(StreamRead read,
        PawlCallOptions options = default, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        // The shortest wait is one long poll, which fits into an attempt.
        read = read with { Wait = TimeSpan.FromMilliseconds(1) };
        while (true)
        {
            var page = await Execute(read, options, cancellationToken).ConfigureAwait(false);
            foreach (var record in page.Records) yield return record;
            read = read with { Offset = page.NextOffset };
        }
    }
}
