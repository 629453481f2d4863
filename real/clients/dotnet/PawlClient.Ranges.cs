namespace Pawl.Client;

/// <summary>A range of a ranged space. The last one has an empty end. A cluster of one group names no group.</summary>
public sealed record PawlRange(PawlBytes Start, PawlBytes End, uint? Group, uint? MovingTo, ulong Keys, ulong Bytes);

/// <summary>The number of ranges in a space, and how many of them have yet to move.</summary>
public sealed record PawlRangeCounts(ulong Ranges, ulong Moving);

public sealed partial class PawlClient
{
    /// <summary>Lists the ranges of a space whose name begins with "ranged:".</summary>
    public async Task<IReadOnlyList<PawlRange>> ListRanges(string space,
        PawlCallOptions options = default, CancellationToken cancellationToken = default) =>
        (await Call<RangeList>(new("GET", "ranges", "Store/ListRanges"), new { space }, options, cancellationToken)
            .ConfigureAwait(false)).Ranges;

    /// <summary>Starts a new range at the key, and optionally moves it.</summary>
    public Task<PawlRangeCounts> SplitRange(string space, PawlBytes key, uint? group = null,
        PawlCallOptions options = default, CancellationToken cancellationToken = default) =>
        Call<PawlRangeCounts>(new("POST", "ranges:split", "Store/SplitRange"),
            new { space, key, group }, options, cancellationToken);

    /// <summary>Removes the boundary at the key.</summary>
    public Task<PawlRangeCounts> MergeRanges(string space, PawlBytes key,
        PawlCallOptions options = default, CancellationToken cancellationToken = default) =>
        Call<PawlRangeCounts>(new("POST", "ranges:merge", "Store/MergeRanges"),
            new { space, key }, options, cancellationToken);

    /// <summary>Starts moving the range that contains the key.</summary>
    public Task<PawlRangeCounts> MoveRange(string space, PawlBytes key, uint group,
        PawlCallOptions options = default, CancellationToken cancellationToken = default) =>
        Call<PawlRangeCounts>(new("POST", "ranges:move", "Store/MoveRange"),
            new { space, key, group = (uint?)group }, options, cancellationToken);

    /// <summary>Stops moving the range that contains the key.</summary>
    public Task<PawlRangeCounts> CancelRangeMove(string space, PawlBytes key,
        PawlCallOptions options = default, CancellationToken cancellationToken = default) =>
        Call<PawlRangeCounts>(new("POST", "ranges:move", "Store/MoveRange"),
            new { space, key, cancel = true }, options, cancellationToken);

    private sealed record RangeList(PawlRange[] Ranges);
}
