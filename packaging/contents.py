"""Lists the work of others that a package contains, with its licences."""
import json
import re
from dataclasses import dataclass
from pathlib import Path

COMMON_LICENCE = r"/usr/share/common-licenses/[\w.-]*\w"


@dataclass(frozen=True)
class Part:
    name: str
    version: str
    origin: str
    licence: str
    licence_text: str = ""
    replaces: tuple[str, ...] = ()  # The program has no use for the libraries with these sonames.


def read_parts(listing: Path) -> list[Part]:
    """Reads the contents.json of the portable build."""
    return [Part(part["name"], part["version"], part["origin"], part["licence"],
                 (listing.parent / part["licence_file"]).read_text(errors="replace"),
                 tuple(part.get("replaces", ())))
            for part in json.loads(listing.read_text())]


def table(title: str, parts: list[Part]) -> str:
    rows = [("name", "version", "origin", "licence"),
            *((part.name, part.version, part.origin, part.licence) for part in parts)]
    widths = [max(map(len, column)) for column in zip(*rows)]
    lines = ("  ".join(map(str.ljust, row, widths)).rstrip() for row in rows)
    return "\n".join([title, "", *lines, ""])


def licence_texts(parts: list[Part]) -> str:
    texts = {f"{part.name} {part.version}": part.licence_text for part in parts}
    # Debian's files only refer to the usual licences, which other systems don't have there.
    for path in sorted(set(re.findall(COMMON_LICENCE, "\n".join(texts.values())))):
        if Path(path).is_file():
            texts[path] = Path(path).read_text()
    return "\n".join(f"==== {title} ====\n\n{text.rstrip()}\n" for title, text in texts.items())
