"""Installs the .deb on machines that run systemd, and runs the commands of docs/deploy.md."""

import machines
from support import eventually, require, shell_blocks

# /mnt holds every machine's home directory, where all copies go.
# Exports last from one block to the next, as in one terminal.
TERMINAL = """
scp() { local host=${!#}; cp "${@:1:$#-1}" "/mnt/${host%%:*}/"; }
touch .exports; . ./.exports; trap 'export -p >.exports' EXIT
"""


def unit(machine, name):
    return machine.run("systemctl", "show", "pawld", "--value", "--property", name)


def override(machine, *settings):
    directory = machine.root / "etc/systemd/system/pawld.service.d"
    directory.mkdir()
    (directory / "test.conf").write_text("\n".join(["[Service]", *settings, ""]))
    machine.shell("systemctl daemon-reload")


class ServiceTest(machines.MachineTest):
    def node(self, name):
        machine = self.server(name)
        self.addCleanup(lambda: print(machine.shell("journalctl -u pawld -n 15")))
        return machine

    def secured_cluster(self):
        nodes, workstation = [self.node(name) for name in "abc"], self.server("workstation")
        places = {"# On all machines": [*nodes, workstation], "# On each node": nodes,
                  "# On the workstation": [workstation]}
        for block in shell_blocks("docs/deploy.md", "Three nodes"):
            for number, machine in enumerate(places[block.splitlines()[0]], 1):
                if "\nID=1 " in block:
                    machine.shell("mv ca.crt node-* /etc/pawl/")
                printed = machine.shell(TERMINAL + block.replace("\nID=1 ", f"\nID={number} "))
        self.assertIn("next shop/orders 1", printed)
        return nodes, workstation


class Service(ServiceTest):
    def test_the_page_gives_a_secured_cluster(self):
        nodes, workstation = self.secured_cluster()

        def refusal(command):
            return workstation.shell(f"! {command} 2>&1")

        for node in nodes:
            plain = f"pawl --endpoints {node.name}:7420"
            tls = f"{plain} --tls-ca certs/ca.crt"
            self.assertIn("unauthenticated", refusal(f"{tls} next-sequence shop/orders"))
            self.assertIn("denied", refusal(f"{tls} --token-file shop.token next-sequence other --create"))
            refusal(f"{plain} --timeout 0.5 --token-file shop.token next-sequence shop/orders")
            workstation.wait_for(f"curl -fsS --cacert certs/ca.crt https://{node.name}:7423/readyz")

        for value, node in enumerate(nodes, 2):
            node.shell("systemctl stop pawld")
            self.assertEqual(("success", "0"), (unit(node, "Result"), unit(node, "NRestarts")))
            self.assertIn(f"next shop/orders {value}", workstation.shell(TERMINAL + "pawl next-sequence shop/orders"))
            node.shell("systemctl start pawld")
            workstation.wait_for(TERMINAL + "pawl health")

        for node in nodes:
            node.shell("systemctl stop pawld; rm -r /var/lib/pawl/*")
        for node in nodes:
            node.shell("systemctl start pawld")
            node.wait_for("journalctl -u pawld -n 5 | grep 'pawl init'")
        for login in "", "env -u PAWL_TLS_CERT -u PAWL_TLS_KEY ":
            workstation.shell(TERMINAL + f"! {login}pawl --timeout 4 next-sequence shop/orders --create || exit 1")
        self.assertIn("next shop/orders 1",
                      workstation.shell(TERMINAL + "pawl init; pawl next-sequence shop/orders --create"))

    def test_continuous_backup(self):
        nodes, workstation = self.secured_cluster()
        for block in shell_blocks("docs/backups.md", "Back up continuously"):
            (workstation if block.startswith("# On the workstation") else nodes[0]).shell(TERMINAL + block)
        nodes[0].wait_for("pawld restore --check /var/lib/pawl-backups | grep 'It covers'")
        # An upgrade turns the enabled timer of 0.5.0 into the service.
        nodes[0].shell("systemctl disable --now pawl-backup; mkdir -p /etc/systemd/system/timers.target.wants; "
                       "ln -s /usr/lib/systemd/system/pawl-backup.timer /etc/systemd/system/timers.target.wants/; "
                       "dpkg-reconfigure pawl")
        nodes[0].shell("systemctl is-enabled pawl-backup && systemctl is-active pawl-backup")

    def test_life_cycle_keeps_the_data(self):
        node = self.node("a")
        install, allocate = "dpkg -i pawl_*.deb", "pawl next-sequence orders --create"
        node.shell(install)
        self.assertEqual(("inactive", "disabled"), (unit(node, "ActiveState"), unit(node, "UnitFileState")))

        # An unconfigured node creates no cluster, and is not restarted.
        node.shell("! systemctl enable --now pawld || exit 1")
        node.wait_for("systemctl is-failed pawld")
        self.assertEqual(("65", "0"), (unit(node, "ExecMainStatus"), unit(node, "NRestarts")))

        node.shell("echo 'alone: true' >>/etc/pawl/pawld.conf; systemctl start pawld")
        self.assertIn("next orders 1", node.shell(allocate))
        pid = unit(node, "MainPID")
        self.assertEqual("pawl", node.shell(f"ps -o user= {pid}"))
        self.assertIn("Seccomp:\t2", node.shell(f"cat /proc/{pid}/status"))
        self.assertRegex(node.shell(f"findmnt --task {pid} -no VFS-OPTIONS /etc"), "^ro,")

        node.shell("sed -i 's/^alone: true/ready_ms: 3000/' /etc/pawl/pawld.conf; systemctl reload pawld")
        node.wait_for("journalctl -u pawld | grep ready.ms")
        node.shell(f"{install}; grep ready_ms /etc/pawl/pawld.conf")
        self.assertEqual(pid, unit(node, "MainPID"))

        node.shell(f"kill -KILL {pid}")
        eventually(lambda: self.assertEqual("1", unit(node, "NRestarts")))
        self.assertIn("next orders 2", node.shell(allocate))

        node.shell("touch /etc/pawl/node.key; dpkg --remove pawl; test -e /etc/pawl/pawld.conf; ! pgrep pawld")
        self.assertEqual("node.key", node.shell("dpkg --purge pawl >&2; ls /etc/pawl"))
        node.shell(f"{install}; systemctl start pawld")
        self.assertEqual("disabled", unit(node, "UnitFileState"))
        self.assertIn("next orders 3", node.shell(allocate))

    def test_a_reload_waits_for_the_readiness_notice(self):
        node = self.node("a")
        node.shell("dpkg -i pawl_*.deb; echo 'alone: true' >>/etc/pawl/pawld.conf")
        override(node, "ExecStart=", "ExecStart=/bin/sh -c 'until [ -e /run/proceed ]; do sleep 0.1; done; "
                                     "exec pawld --config /etc/pawl/pawld.conf'")
        node.shell("systemctl start --no-block pawld")
        eventually(lambda: self.assertEqual("activating", unit(node, "ActiveState")))
        node.shell("systemctl reload --no-block pawld; touch /run/proceed")
        eventually(lambda: self.assertEqual("active", unit(node, "ActiveState")))
        self.assertIn("next orders 1", node.shell("pawl next-sequence orders --create"))
        self.assertEqual(("success", "0"), (unit(node, "ReloadResult"), unit(node, "NRestarts")))

    def test_the_page_restores_a_backup_and_then_recovers_from_quorum_loss(self):
        nodes = [self.node(name) for name in "abc"]
        for number, node in enumerate(nodes, 1):
            node.shell(f"""dpkg -i pawl_*.deb; sed -i 's/^id: 1/id: {number}/' /etc/pawl/pawld.conf
                echo 'members: "1=a:7421,2=b:7421,3=c:7421" grpc: "0.0.0.0:7420" insecure: true' >>/etc/pawl/pawld.conf
                systemctl start pawld""")
        first = nodes[0]
        first.shell("pawl init")
        first.shell("pawl reserve-sequence invoices 500 --create; pawl backup pawl.backup")
        places = {"# On each node": nodes, "# On a": [first], "# On the workstation": [first]}
        for block in shell_blocks("docs/recovery.md", "Restore a backup"):
            for node in places[block.splitlines()[0]]:
                node.shell(block)
        first.wait_for("pawl health | grep 'tolerated: 1'")
        self.assertIn("next invoices 500000", nodes[2].shell("pawl next-sequence invoices"))
        self.assertEqual("suspended: none", first.shell("pawl resume"))

        set_aside, _, start, resume = shell_blocks("docs/recovery.md", "Restore a backup")
        [recover] = shell_blocks("docs/recovery.md", "Quorum loss")
        for node in nodes:
            with self.assertRaisesRegex(AssertionError, "mv: cannot move"):
                node.shell(set_aside)
            node.shell("mv /var/lib/pawl.old /var/lib/pawl.older\n" + set_aside)
        nodes[2].shell("cp -r /var/lib/pawl.old .")
        self.assertIn("writes may be missing", first.shell('scp() { cp -r /mnt/c/pawl.old "$3"; }\n' + recover))
        self.assertEqual("500000 invoices", first.shell("cat /var/lib/pawl/recovered-sequences"))
        for node in nodes:
            node.shell(start)
        first.shell(resume.replace("500000", "600000"))
        first.wait_for("pawl health | grep 'tolerated: 1'")
        self.assertIn("next invoices 600000", nodes[2].shell("pawl next-sequence invoices"))

    def test_restarts_until_the_address_exists(self):
        node = self.node("a")
        node.shell("""dpkg -i pawl_*.deb
            echo 'alone: true insecure: true resp: "192.0.2.99:7422"' >>/etc/pawl/pawld.conf""")
        override(node, "RestartSec=10ms")
        node.shell("systemctl start --no-block pawld")
        for count in range(5, 40, 5):
            eventually(lambda: self.assertGreater(int(unit(node, "NRestarts")), count))
        node.shell("ip address add 192.0.2.99/24 dev eth0")
        self.assertIn("next orders 1", node.shell("pawl init; pawl next-sequence orders --create"))


if __name__ == "__main__":
    require("/lib/systemd/systemd")
    machines.main()
