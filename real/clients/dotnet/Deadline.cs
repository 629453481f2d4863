using System.Diagnostics;

namespace Pawl.Client;

/// <summary>A time limit that starts now, on the monotonic clock.</summary>
internal sealed class Deadline(TimeSpan limit)
{
    /// <summary>Timers accept little more than this.</summary>
    private static readonly TimeSpan Longest = TimeSpan.FromDays(24);

    private readonly long start = Stopwatch.GetTimestamp();

    public TimeSpan Left => limit == Timeout.InfiniteTimeSpan
        ? Longest
        : Min(Longest, Max(TimeSpan.Zero, limit - Stopwatch.GetElapsedTime(start)));

    public bool HasPassed => Left == TimeSpan.Zero;

    /// <summary>Returns early at the deadline or a cancellation. Rounds up, as timers count in milliseconds.</summary>
    public async Task Sleep(TimeSpan time, CancellationToken cancel) =>
        await Task.Delay((int)Math.Ceiling(Min(time, Left).TotalMilliseconds), cancel)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    public static TimeSpan Min(TimeSpan a, TimeSpan b) => a < b ? a : b;

    public static TimeSpan Max(TimeSpan a, TimeSpan b) => a > b ? a : b;
}
