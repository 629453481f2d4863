"""The store campaign's check of watchers rejects each kind of wrong event stream."""

import unittest

from operated import nodes
from store_events import Event, check_events

FIRST, SECOND, UNKNOWN = Event("k", 1, 10, 1), Event("k", 2, 20, 2), Event("k", 3, 30, 3)


def check(*events, final=()):
    check_events(events, {("k", 1): 10, ("k", 2): 20}, {("k", 3)}, final)


class Events(unittest.TestCase):
    def test_a_write_of_unknown_outcome_is_optional_until_it_is_read(self):
        check(FIRST, SECOND)
        check(FIRST, SECOND, UNKNOWN, final=[UNKNOWN])
        with self.assertRaisesRegex(nodes.ClusterError, "missed"):
            check(FIRST, SECOND, final=[UNKNOWN])

    def test_violations(self):
        for message, events in (("missed", [FIRST]), ("twice", [FIRST, SECOND, SECOND]),
                                ("directly after", [SECOND, FIRST]),
                                ("directly after", [FIRST, SECOND._replace(version=3)]),
                                ("directly after", [FIRST, SECOND, UNKNOWN._replace(revision=15)]),
                                ("failed or unsent", [FIRST, SECOND, UNKNOWN._replace(number=4)]),
                                ("but its event", [FIRST, SECOND._replace(revision=21)])):
            with self.subTest(events), self.assertRaisesRegex(nodes.ClusterError, message):
                check(*events)


if __name__ == "__main__":
    unittest.main()
