"""Compares what a watcher saw with what the clients wrote.

Every write has a unique number, which is the last word of the value that it leaves.
"""

import collections

from operated import require

Event = collections.namedtuple("Event", "key number revision version")


def event_of(entry):
    return Event(entry.key.decode(), int(entry.value.split()[-1]), entry.revision, entry.version)


def check_events(events, acknowledged, unknown, final):
    """`acknowledged` maps (key, number) to the write's revision, and `unknown` is a set of such pairs. `final` holds
    the entries that a scan returned before the watcher stopped."""
    latest, seen = {}, {}
    for event in events:
        write = event.key, event.number
        require(write not in seen, f"a watcher saw a write twice: {event}")
        require(write in acknowledged or write in unknown, f"a watcher saw a failed or unsent write: {event}")
        previous = latest.get(event.key, Event(event.key, None, 0, 0))
        # Versions also reveal the loss of a write whose outcome its client never learned.
        require(event.revision > previous.revision and event.version == previous.version + 1,
                f"a watcher saw {event} directly after {previous}")
        latest[event.key], seen[write] = event, event.revision
    for write, revision in [*acknowledged.items(), *(((it.key, it.number), it.revision) for it in final)]:
        require(write in seen, f"a watcher missed the write {write} at revision {revision}")
        require(seen[write] == revision, f"the write {write} has revision {revision}, but its event {seen[write]}")
