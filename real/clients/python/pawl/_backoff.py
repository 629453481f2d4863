"""Pauses between attempts."""

import random

from ._deadline import now


class Backoff:
    """Retries quickly for a second, in which most elections end, and then slows down."""

    def __init__(self) -> None:
        self._pauses = 0
        self._began = 0.0

    def next(self) -> float:
        if not self._pauses:
            self._began = now()
        self._pauses += 1
        age = now() - self._began
        return random.uniform(0.5, 1) * (min(0.003 * self._pauses, 0.025) if age < 1 else min(age / 4, 2))
