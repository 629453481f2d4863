"""Records a client's calls in $PAWL_HISTORY, as pawl-check's JSON lines."""

import json
import os
from typing import Any, Callable

# Each line must be written when it happens, so the file is line-buffered.
HISTORY = open(os.environ["PAWL_HISTORY"], "a", buffering=1)


def record(function: str, value: Any, call: Callable[[], Any]) -> bool:
    """Makes the call, and returns whether it succeeded. A read returns its result."""
    def note(kind: str, **fields: Any) -> None:
        HISTORY.write(json.dumps({"type": kind, "f": function, "value": value, **fields}) + "\n")

    note("invoke")
    try:
        result = call()
    except Exception as error:
        # A failed write may still take effect.
        note("fail" if function == "read" else "info", error=repr(error))
        return False
    note("ok", value=result if function == "read" else value)
    return True
