"""A driver that sees its own /etc/hosts, in a mount namespace. Its names have only loopback addresses, and no DNS."""

import functools
import subprocess

from drivers import Driver

UNSHARE = ["unshare", "--map-root-user", "--mount"]
MOUNT = 'mount --bind "$0/hosts" /etc/hosts && mount --bind "$0/nsswitch.conf" /etc/nsswitch.conf && exec "$@"'
# The secured node's certificate has this name, and the address 127.0.0.1. Its REST port accepts no other name.
CERTIFIED = "localhost"
ADDRESS_COUNTS = {"three.pawl.test": 3, "two.pawl.test": 2, "moving.pawl.test": 2, CERTIFIED: 2}


@functools.cache
def can_mount():
    command = [*UNSHARE, "mount", "--bind", "/etc/hosts", "/etc/hosts"]
    return subprocess.run(command, capture_output=True).returncode == 0


class HostNames:
    """All names exist from the start, because Go keeps the file's content for five seconds."""

    def __init__(self, language, programs, directory, network):
        directory.mkdir()
        self.file, self.network = directory / "hosts", network
        self.addresses = {name: network.new_hosts(count) for name, count in ADDRESS_COUNTS.items()}
        self.addresses["uncertified.pawl.test"] = ["127.0.0.1", "127.0.0.2"]
        self.file.write_text(self.text())
        (directory / "nsswitch.conf").write_text("passwd: files\ngroup: files\nhosts: files\n")
        # Otherwise glibc may return only the first address of a name.
        self.driver = Driver(language, programs, {"RESOLV_MULTI": "on"}, [*UNSHARE, "sh", "-c", MOUNT, directory])

    def text(self):
        return "".join(f"{address:15} {name}\n" for name, all_ in self.addresses.items() for address in all_)

    def move(self, name):
        """Gives the name new addresses. The file keeps its length, so that no reader sees it empty."""
        self.addresses[name] = self.network.new_hosts(len(self.addresses[name]))
        with self.file.open("r+") as file:
            file.write(self.text())

    def close(self):
        self.driver.close()
