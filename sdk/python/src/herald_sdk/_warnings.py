from __future__ import annotations

import logging
from functools import lru_cache


@lru_cache(maxsize=1000)
def log_once(text: str) -> None:
    """Logs a warning, unless it is among the last thousand. It is the default of on_warning."""
    logging.getLogger("herald_sdk").warning("herald: %s", text)
