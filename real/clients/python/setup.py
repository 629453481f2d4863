"""Adds the API's descriptors to the package. The build needs protoc and the repository's core/wire."""

import pathlib
import shutil
import subprocess

import setuptools
from setuptools.command.build_py import build_py


class BuildWithDescriptors(build_py):
    def run(self) -> None:
        if not shutil.which("protoc"):
            raise SystemExit("building pawl-client needs protoc (Debian: protobuf-compiler and libprotobuf-dev)")
        super().run()
        output = pathlib.Path(self.build_lib, "pawl", "api.binpb").resolve()
        subprocess.run(["protoc", "--include_imports", f"--descriptor_set_out={output}",
                        "core/wire/transactions.proto"], cwd=pathlib.Path(__file__).resolve().parents[3], check=True)


setuptools.setup(cmdclass={"build_py": BuildWithDescriptors})
