"""A service that caches each user's page in Redis, and gives up on a request after a time."""

import asyncio
import contextlib
import importlib
import json

TIMEOUT_SECONDS = 1.5
# The library is installed only beside this program, where the type checker does not look.
redis = importlib.import_module("redis.asyncio")
cache = redis.Redis(host="redis", decode_responses=True)


async def page(user: str) -> list[str]:
    text = await cache.get(f"page:{user}")
    if text is None:
        text = f"{user}: page"
        await cache.set(f"page:{user}", text, ex=60)
    return [text]


async def serve_connection(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    with contextlib.closing(writer), contextlib.suppress(OSError, asyncio.IncompleteReadError):
        while True:
            path = (await reader.readuntil(b"\r\n\r\n")).split()[1].decode()
            try:
                status, body = 200, json.dumps(await asyncio.wait_for(page(path.split("/")[2]), TIMEOUT_SECONDS))
            except (OSError, redis.RedisError) as error:
                status, body = 503, json.dumps(repr(error))
            writer.write(f"HTTP/1.1 {status} \r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())


async def main() -> None:
    await (await asyncio.start_server(serve_connection, "0.0.0.0", 8000)).serve_forever()


asyncio.run(main())
