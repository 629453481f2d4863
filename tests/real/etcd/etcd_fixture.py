"""Shared by the unittest programs here. Each is run as: NAME_test.py BIN [unittest arguments]"""

import sys
import unittest

from etcd_client import Refused, programs

BIN = programs(sys.argv.pop(1))
pawl_only = unittest.skipUnless(BIN, "etcd 3.4 behaves differently")


class EtcdTest(unittest.TestCase):
    def refused(self, code, message, call, /, *arguments, **fields):
        """A message of None accepts any."""
        with self.assertRaises(Refused) as caught:
            call(*arguments, **fields)
        self.assertEqual(caught.exception.args[:2], (code, message or caught.exception.args[1]))

    def watch(self, client, **fields):
        call = client.open("Watch", create_request=fields)
        response = call.read()
        self.assertEqual((response.created, response.canceled), (True, False), response)
        return call
