"""An editor writes a pasted picture as a data: URL, which can be larger than a request may be.

No email can show it, so the gateway would empty it anyway. The rules are those of
internal/base/dataurl.
"""

from __future__ import annotations

import re

from .schema import Email

_START_TAG = re.compile(r"""<[a-zA-Z](?:[^=>]+|=\s*(?:"[^"]*"|'[^']*')?)*""")
_ATTRIBUTE = re.compile(r"""=\s*(?:"[^"]*"|'[^']*'|[^\s>]*)""")
_IN_STYLE = re.compile(r"""url\(\s*(?:&quot;|["'])?data:[^)]*\)?""", re.IGNORECASE)
_EMBEDDED = re.compile(r"data:[\w+.-]*(?:/[\w+.-]*)?;base64,[a-z\d+/=]*", re.IGNORECASE)
_IS_DATA = re.compile(r"""=\s*["']?\s*data:[\w+.-]*[/,;]""", re.IGNORECASE)


def without_data(email: Email) -> Email:
    """Returns an email in whose HTML each data: URL in an attribute has no content."""
    html = email.get("html")
    if not isinstance(html, str) or "data:" not in html.lower():
        return email

    emptied = _START_TAG.sub(lambda tag: _ATTRIBUTE.sub(_empty_attribute, tag[0]), html)

    return {**email, "html": emptied}


def _empty_attribute(value: re.Match[str]) -> str:
    if _IS_DATA.match(value[0]):
        return '="data:,"'

    emptied = _IN_STYLE.sub(lambda url: "url()" if url[0].endswith(")") else url[0], value[0])

    return _EMBEDDED.sub("data:,", emptied)
