"""Input for mypy: the derived methods keep their parameter and result types. An unused ignore is an error."""

from typing import assert_type

import pawl


async def check(client: pawl.Client, async_client: pawl.AsyncClient) -> None:
    assert_type(client.with_options(timeout=1).next("a"), int)
    assert_type(client.get("a"), pawl.Entry | None)
    assert_type(await async_client.reserve("a", 2), range)
    assert_type(client.transaction(lambda transaction: transaction.exists("a")), bool)
    client.set("a", 1)  # type: ignore[arg-type]
    await async_client.next("a", unknown=True)  # type: ignore[call-arg]
