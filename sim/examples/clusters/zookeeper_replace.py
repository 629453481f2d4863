"""Puts n4 in the place of n3. It may be repeated."""

from kazoo.client import KazooClient  # type: ignore

session = KazooClient("n1:2181,n2:2181")
session.start()
session.reconfig(joining="server.4=n4:2888:3888;2181", leaving="3", new_members=None)
