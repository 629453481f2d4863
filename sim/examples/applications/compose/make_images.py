"""Writes the shop's four images to images.tar. In your own project, `docker compose build` does this job."""

import glob
import pathlib
import subprocess
import tempfile

from image_archive import Layer, save

HERE = pathlib.Path(__file__).parent
PGDATA = "/var/lib/postgresql/data"

base = Layer().add_packages("bash", "dash", "coreutils", "findutils", "util-linux", "libc-bin")
base.add("/tmp", mode=0o1777).add("/run").link("/var/run", "/run")

programs = max(glob.glob("/usr/lib/postgresql/*/bin"), default="/usr/lib/postgresql/15/bin")
version = pathlib.Path(programs).parent.name
db = Layer().add_packages(f"postgresql-{version}").add_user("postgres", 999, "/var/lib/postgresql")
db.add("/usr/share/zoneinfo").add("/run/postgresql", mode=0o2775).add(PGDATA, mode=0o1777)
db.add("/usr/local/bin/entrypoint", (HERE / "db-entrypoint.sh").read_bytes())

queue = Layer().add_packages("redis-server").add_user("redis", 998, "/data").add("/data")
queue.add("/usr/local/bin/entrypoint", (HERE / "queue-entrypoint.sh").read_bytes())

web = Layer().add_packages("python3", "python3-psycopg2", "python3-redis").add_user("shop", 1001, "/app")

with tempfile.TemporaryDirectory() as directory:
    subprocess.run(["musl-gcc", "-O1", "-o", f"{directory}/worker", HERE / "worker.c"], check=True)
    worker = Layer().add("/worker", pathlib.Path(directory, "worker").read_bytes())
worker.add("/lib/ld-musl-x86_64.so.1", pathlib.Path("/lib/ld-musl-x86_64.so.1").read_bytes())

save("images.tar", {
    "shop-db": ([base, db], {"Entrypoint": ["entrypoint"], "Cmd": ["postgres", "-h", "*"], "Volumes": {PGDATA: {}},
                             "Env": [f"PATH={programs}:/usr/local/bin:/usr/bin", f"PGDATA={PGDATA}"],
                             "StopSignal": "SIGINT"}),
    "shop-queue": ([base, queue], {"Entrypoint": ["entrypoint"], "Cmd": ["redis-server", "--protected-mode", "no"],
                                   "Volumes": {"/data": {}}, "WorkingDir": "/data"}),
    "shop-web": ([web], {"Entrypoint": ["python3", "web.py"], "User": "shop", "WorkingDir": "/app"}),
    "shop-worker": ([worker], {"Cmd": ["/worker"], "User": "65534"}),
})
print("wrote images.tar")
