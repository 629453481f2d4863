using System.Diagnostics;

namespace Pawl.Client;

/// <summary>Retries quickly for a second, in which most elections end, and then slows down.</summary>
internal sealed class Backoff
{
    private int pauses;
    private long began;

    public TimeSpan Next()
    {
        if (pauses++ == 0) began = Stopwatch.GetTimestamp();
        var age = Stopwatch.GetElapsedTime(began).TotalMilliseconds;
        var limit = age < 1000 ? Math.Min(3 * pauses, 25) : Math.Min(age / 4, 2000);
        return TimeSpan.FromMilliseconds(limit * (1 - (Random.Shared.NextDouble() / 2)));
    }
}
