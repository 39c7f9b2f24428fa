"""Time limits that also work on slow machines: they limit the time without progress, not the total time."""

import time


class Progress:
    """The last known state, and the time of its last change."""

    def __init__(self, seconds_max: float) -> None:
        self.seconds_max = seconds_max
        self.state: object = None
        self.since = time.monotonic()
        self.processor_seconds = time.process_time()

    def pause(self) -> None:
        """Waits between two checks. An expensive check gets a longer pause, so that it leaves the processors to others."""
        time.sleep(min(max(8 * (time.process_time() - self.processor_seconds), 0.5), 5))
        self.processor_seconds = time.process_time()

    def is_stuck(self, state: object) -> bool:
        """True if the state has not changed for `seconds_max`."""
        if state != self.state:
            self.state, self.since = state, time.monotonic()
        return time.monotonic() > self.since + self.seconds_max
