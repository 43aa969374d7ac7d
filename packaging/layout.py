"""Says which files an installation has below its prefix. All formats and `make install` share
this layout."""
from dataclasses import dataclass

import contents
from file_tree import File, Tree
from program import Program
from release import TOP

CONFIG = "/etc/alloy/config.alloy"
DATA = "/var/lib/alloy/data"
SET_UP = "share/alloy/set-up-service"


@dataclass(frozen=True)
class Service:
    """What differs between the units of the formats. The values are those of Grafana's packages."""
    prefix: str
    settings: str = "/etc/default/alloy"
    deploy_mode: str = "binary"


def source(path: str) -> File:
    return File((TOP / path).read_bytes())


def files(program: Program) -> Tree:
    tree: Tree = {
        "bin/alloy": File(program.content, 0o755),
        "share/doc/alloy/copyright": source("LICENSE")}
    for example in sorted(path.name for path in (TOP / "examples").iterdir() if path.is_file()):
        tree[f"share/doc/alloy/examples/{example}"] = source(f"examples/{example}")
    if program.parts:
        tree["share/doc/alloy/CONTENTS"] = File(list_of_contents(program).encode())
        tree["share/doc/alloy/LICENSES"] = File(contents.licence_texts(program.parts).encode())
    return tree


def files_with_service(program: Program, service: Service) -> Tree:
    def filled_in(name: str) -> bytes:
        text = (TOP / "packaging" / name).read_text()
        for key, value in vars(service).items():
            text = text.replace(f"@{key.upper()}@", value)
        return text.encode()

    return files(program) | {
        "lib/systemd/system/alloy.service": File(filled_in("alloy.service")),
        SET_UP: File(filled_in("set-up-service"), 0o755),
        "share/alloy/config.alloy": source("packaging/config.alloy"),
        "share/alloy/settings": source("packaging/alloy.default")}


def list_of_contents(program: Program) -> str:
    return contents.table(f"The program for {program.architecture} is under the Apache License 2.0"
                          " and contains these.\nTheir licences are in share/doc/alloy/LICENSES.",
                          program.parts)
