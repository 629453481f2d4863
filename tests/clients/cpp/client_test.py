"""Runs the program of client_test.cc against a new node. Usage: client_test.py PROGRAM"""

import os
import subprocess
import sys

import manual

with manual.running_cluster(1) as cluster:
    sys.exit(subprocess.call(sys.argv[1:], env={**os.environ, "PAWL_TEST_ENDPOINT": cluster.nodes[0].grpc}))
