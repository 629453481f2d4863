"""Runs the command lines of the Compose file and the Containerfile as processes."""

import json
import re
import shlex

import machines
from support import DEB, DEPLOY, output, require


class Compose(machines.MachineTest):
    def test_three_nodes(self):
        rendered = json.loads(output("docker-compose", "-f", DEPLOY / "compose.yaml", "config", "--format", "json"))
        services = {self.container(name): service for name, service in rendered["services"].items()}
        for machine, service in services.items():
            self.assertEqual("pawl:" + output("dpkg-deb", "--field", DEB, "Version").strip(), service["image"])
            machine.start_as_image_user(*service["entrypoint"], *service["command"])
        for value, (machine, service) in enumerate(services.items(), 1):
            machine.wait_for(shlex.join(service["healthcheck"]["test"][1:]))
            self.assertIn(f"next orders {value}", machine.shell("pawl next-sequence orders --create"))
            machine.run("test", "-e", service["volumes"][0]["target"] + "/identity")
            for port in service["ports"]:
                self.assertEqual("127.0.0.1", port["host_ip"])
                machine.shell(f": </dev/tcp/{machine.name}/{port['target']}")
        self.assertIn("tolerated: 1", machine.wait_for("pawl health"))

    def test_default_command_of_the_image(self):
        image = dict(re.findall(r"^([A-Z]+) (.*)", (DEPLOY / "Containerfile").read_text(), re.MULTILINE))
        machine, client = self.container("one"), self.container("client")
        command = [*json.loads(image["ENTRYPOINT"]), *json.loads(image["CMD"])]
        with self.assertRaisesRegex(AssertionError, "PAWLD_INSECURE"):
            machine.shell(shlex.join(command))
        machine.start_as_image_user("env", "PAWLD_INSECURE=1", *command)
        machine.shell("pawl init")
        self.assertIn("next orders 1", client.shell("pawl --endpoints one:7420 next-sequence orders --create"))
        machine.run("test", "-e", image["VOLUME"] + "/pawl-data/identity")


if __name__ == "__main__":
    require("docker-compose")
    machines.main()
