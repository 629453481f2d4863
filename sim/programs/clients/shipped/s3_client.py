"""A client of object stores that speak S3's protocol. Each key is an object in a bucket that must exist."""
# Names: s3
# Workloads: register delete-register
# Needs: botocore, Debian's python3-botocore or conda-forge's botocore

import argparse
import http.client
from typing import Optional

from botocore import auth, awsrequest, credentials  # type: ignore

from client_loop import Client, new_parser, serve


class NotConnected(Exception):
    pass


class S3(Client):
    def __init__(self, options: argparse.Namespace) -> None:
        self.options = options
        account = credentials.Credentials(options.access_key, options.secret_key)
        self.signer = auth.S3SigV4Auth(account, "s3", options.region)

    def connect(self, server: str) -> None:
        self.address = f"{server}:{self.options.port}"

    def close(self) -> None:
        pass

    def had_no_effect(self, error: BaseException) -> bool:
        return isinstance(error, NotConnected)

    def send(self, method: str, key: int, body: bytes) -> Optional[str]:
        """The library only signs. Its own client takes seconds to load, and repeats failed requests."""
        path = f"/{self.options.bucket}/{key}"
        request = awsrequest.AWSRequest(method, f"http://{self.address}{path}", data=body)
        self.signer.add_auth(request)
        connection = http.client.HTTPConnection(self.address)
        try:
            try:
                connection.connect()
            except OSError as error:
                raise NotConnected(error) from error
            connection.request(method, path, body, dict(request.headers))
            response = connection.getresponse()
            text = response.read().decode(errors="replace")
        finally:
            connection.close()
        if method == "GET" and response.status == 404:
            return None
        if response.status not in (200, 204):
            raise RuntimeError(f"status {response.status}: {text[:200]}")
        return text

    def register_read(self, key: int) -> Optional[str]:
        return self.send("GET", key, b"")

    def register_write(self, key: int, value: str) -> None:
        self.send("PUT", key, value.encode())

    def register_delete(self, key: int) -> None:
        self.send("DELETE", key, b"")


parser = new_parser(__doc__, 9000)
parser.add_argument("--bucket", default="pawl")
parser.add_argument("--region", default="us-east-1")
parser.add_argument("--access-key", required=True)
parser.add_argument("--secret-key", required=True)
serve(S3(parser.parse_args()))
