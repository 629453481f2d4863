"""Sorts the responses of one watch stream by watch, and checks the rules for batching events."""

import collections

from etcd_client import campaign


def revision_of(event):
    return int(event["kv"]["mod_revision"])


class WatchLog:
    def __init__(self, call):
        self.call = call
        self.events = {}
        self.controls = collections.deque()

    def receive(self):
        response = self.call.read_json()
        watch_id = int(response.get("watch_id", 0))
        if events := response.get("events"):
            campaign.require(watch_id in self.events, f"events for a watch that does not exist: {response}")
            earlier = self.events[watch_id]
            campaign.require(response.keys() <= {"header", "watch_id", "events"}, f"unexpected fields: {response}")
            campaign.require(not earlier or revision_of(earlier[-1]) < revision_of(events[0]),
                             f"a revision is split or repeated: {response}")
            campaign.require(revision_of(events[-1]) <= int(response["header"]["revision"]),
                             f"the header is older than its events: {response}")
            earlier += events
        elif response.get("created") or response.get("canceled") or watch_id == -1:
            if response.get("created") and not response.get("canceled"):
                self.events[watch_id] = []
            self.controls.append(response)

    def control(self):
        """The next response that is neither events nor a periodic progress notification."""
        while not self.controls:
            self.receive()
        return self.controls.popleft()

    def release(self, watch_id):
        """Cancels a watch that has ended. The refusal of an empty range marks the end of any response."""
        self.call.send(cancel_request={"watch_id": watch_id})
        self.call.send(create_request={"key": b"a", "range_end": b"a"})
        while not self.control().get("created"):
            pass
        campaign.require(not self.events.pop(watch_id), "a compacted watch delivered events")

    def wait_for(self, watch_id, revision):
        events = self.events[watch_id]
        while not events or revision_of(events[-1]) < revision:
            campaign.require(not self.controls, f"unexpected response: {self.controls}")
            self.receive()
