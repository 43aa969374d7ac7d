"""Lists the work of others that a package contains, with its licences."""
import json
from dataclasses import dataclass
from pathlib import Path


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
    return "\n".join(f"==== {part.name} {part.version} ====\n\n{part.licence_text.rstrip()}\n"
                     for part in parts)
