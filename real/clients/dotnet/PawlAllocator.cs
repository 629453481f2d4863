namespace Pawl.Client;

/// <summary>
/// Hands out a sequence's values from blocks that it reserves ahead. Values are in order within one allocator, and
/// those that it never hands out are gaps. It is safe to share between threads.
/// </summary>
public sealed class PawlAllocator
{
    private readonly object gate = new();
    private readonly PawlClient client;
    private readonly string name;
    private readonly long blockSize;
    private Task<PawlSequenceRange>? nextBlock;
    private long next, increment, left;

    internal PawlAllocator(PawlClient client, string name, long blockSize)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(blockSize);
        (this.client, this.name, this.blockSize) = (client, name, blockSize);
    }

    /// <summary>Returns the next value, at once if one is reserved. Throws Exhausted after the last value.</summary>
    public async ValueTask<long> Next(CancellationToken cancellationToken = default)
    {
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            Task pending;
            lock (gate)
            {
                if (left == 0 && nextBlock is { IsCompleted: true }) TakeBlock(nextBlock);
                if (left > 0)
                {
                    var value = next;
                    next = unchecked(next + increment);
                    if (--left <= blockSize / 2) nextBlock ??= Task.Run(Reserve, CancellationToken.None);
                    return value;
                }
                pending = nextBlock ??= Task.Run(Reserve, CancellationToken.None);
            }
            await pending.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Drops a failed reservation: its waiters got the error, and a later caller tries again.</summary>
    private void TakeBlock(Task<PawlSequenceRange> done)
    {
        nextBlock = null;
        if (done is { Exception: null, IsCanceled: false })
            (next, increment, left) = (done.Result.Start, done.Result.Increment, done.Result.Count);
    }

    private async Task<PawlSequenceRange> Reserve()
    {
        var count = blockSize;
        while (true)
        {
            try
            {
                return await client.ReserveSequenceRange(name, count).ConfigureAwait(false);
            }
            catch (PawlException error) when (error.Code == PawlErrorCode.Exhausted && count > 1)
            {
                count /= 2;
            }
        }
    }
}
