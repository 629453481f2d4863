// The scale of time. While it is compressed, no stretch in which nothing happens is wider than a few messages take.
const idle = { isCompressed: false, gaps: [], longest: 0, saved: 0 };
{
  const travels = flights.filter(it => it.fate !== LOST && it.end > it.at).map(it => it.end - it.at).sort((a, b) => a - b);
  idle.longest = Math.max(2e3, 8 * (travels[travels.length >> 1] || 0));
  const times = [0, data.end, ...(bad ? [bad.at] : []), ...[flights, writes, moments, calls, faults, standings].flatMap(list => list.flatMap(it => [it.at, it.end]))].sort((a, b) => a - b);
  for (let i = 1; i < times.length; i++) {
    const at = times[i - 1], end = times[i];
    if (end - at <= idle.longest) continue;
    idle.gaps.push({ at, end, scaledAt: at - idle.saved });
    idle.saved += end - at - idle.longest;
  }
}
/// A time as a distance on the chart, in microseconds of busy time.
function scaled(us) {
  const gap = idle.isCompressed && idle.gaps[firstOf(idle.gaps, it => it.at > us) - 1];
  if (!gap) return us;
  return gap.scaledAt + (us < gap.end ? (us - gap.at) / (gap.end - gap.at) * idle.longest : idle.longest + us - gap.end);
}
function unscaled(distance) {
  const gap = idle.isCompressed && idle.gaps[firstOf(idle.gaps, it => it.scaledAt > distance) - 1];
  if (!gap) return distance;
  const inside = distance - gap.scaledAt;
  return inside < idle.longest ? gap.at + inside / idle.longest * (gap.end - gap.at) : gap.end + inside - idle.longest;
}
