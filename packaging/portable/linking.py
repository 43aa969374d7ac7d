"""Links the program's object files with archives and an old glibc, and checks the result."""
import re
import shlex
import sys
from pathlib import Path

from libraries import FUNCTION_PREFIXES
from processes import Word, output_of, write_if_changed
from target import GLIBC, HERE, TARGETS, TOP, Target

PARTS_OF_GLIBC = {"libc.so.6", "libdl.so.2", "libm.so.6", "libpthread.so.0", "libresolv.so.2",
                  "librt.so.1"}
HARDENING = ["-fPIE", "-fstack-protector-strong", "-fstack-clash-protection", "-D_FORTIFY_SOURCE=2"]
COMPILER_FLAGS = ["-O2", "-ffunction-sections", "-fdata-sections", *HARDENING]


def objects_of(build: Path) -> list[Path]:
    """Returns our own files among those from which CMake links the program."""
    command = output_of("ninja", "-C", build, "-t", "commands", "-s", "bin/alloy")
    return [build / word for word in dict.fromkeys(shlex.split(command))
            if word.endswith((".o", ".a")) and not word.startswith(("/", "-"))]


def _table_of_functions(objects: list[Path], replacements: dict[str, Path]) -> str:
    """Returns the source of base/system/linked_functions.h's table. It has only the functions whose names
    are texts in our code, so that the linker can drop the rest of each library."""
    code = b"".join(path.read_bytes() for path in objects)
    functions = []
    for file, archive in replacements.items():
        if file.encode() not in code:
            sys.exit(f"The program doesn't load {file}, which {archive.name} is meant to replace.")
        texts = re.findall(rf"{FUNCTION_PREFIXES[file]}\w+(?=\0)".encode(), code)
        symbols = output_of("llvm-nm-19", "--extern-only", "--defined-only", archive)
        names = set(map(bytes.decode, texts)) & set(re.findall(r" T (\w+)$", symbols, re.M))
        functions += [(file, name) for name in sorted(names)]
    return "".join([
        '#include "base/system/linked_functions.h"\n',
        *(f'extern "C" void {name}();\n' for _, name in functions),
        "const alloy::LinkedFunction alloy::linked_functions[] = {\n",
        *(f'    {{"{file}", "{name}", {name}}},\n' for file, name in functions),
        "    {}};\n"])


def _compile(target: Target, source: Path) -> Path:
    result = target.folder / f"{source.stem}.o"
    output_of("clang++-19", f"--target={target.processor}-linux-gnu", f"--sysroot={target.debian}",
              "-std=c++23", "-Wall", "-Wextra", "-Werror", *COMPILER_FLAGS, f"-I{TOP}/src",
              "-c", source, "-o", result)
    return result


def link(target: Target, objects: list[Path], archives: list[Path],
         replacements: dict[str, Path], program: Path) -> None:
    """`replacements` has the archive for each shared library that the program mustn't load."""
    table = write_if_changed(target.folder / "linked_functions.cc",
                             _table_of_functions(objects, replacements))
    additions = [_compile(target, source) for source in (table, *sorted(HERE.glob("*.cc")))]
    glibc = target.old_glibc / "usr/lib64"
    # Packed relocations, which other releases have, would need glibc 2.36.
    options: list[Word] = ["-pie", "-z", "relro", "-z", "now", "-z", "noexecstack", "-O2",
                           "--gc-sections", "--icf=safe", "--eh-frame-hdr", "--hash-style=gnu",
                           "--build-id", f"--dynamic-linker={target.loader}"]
    # import.git never logs in with Kerberos. This is what libgit2 calls if it is built without.
    options.append("--defsym=git_http_auth_negotiate=git_http_auth_dummy")
    if target.architecture == "arm64":
        options.append("--fix-cortex-a53-843419")
    order = TOP / "build/release/functions.order"
    if order.exists():
        options += [f"--symbol-ordering-file={order}", "--no-warn-symbol-ordering"]
    output_of("ld.lld-19", *options, f"--sysroot={target.old_glibc}", "-o", program,
              glibc / "Scrt1.o", glibc / "crti.o", target.gcc_libraries / "crtbeginS.o",
              *additions, *objects,
              # glibc comes first, because libpg_query has a slow strnlen of its own.
              f"-L{glibc}", "--as-needed", "-lpthread", "-ldl", "-lm", "-lresolv", "-lrt", "-lc",
              *archives, target.gcc_libraries / "crtendS.o", glibc / "crtn.o")


def obstacles(program: Path) -> list[str]:
    """Says why a program isn't portable."""
    headers = output_of("llvm-readelf-19", "--wide", "--dynamic", "--version-info", "--dyn-syms",
                        program)
    allowed = PARTS_OF_GLIBC | {Path(target.loader).name for target in TARGETS.values()}
    found = [f"it needs {name}" for name in re.findall(r"\(NEEDED\).*\[(.*)\]", headers)
             if name not in allowed]
    for version in sorted(set(re.findall(r"Name: (\S+) +Flags", headers))):
        number = re.fullmatch(r"GLIBC_(\d+)\.(\d+)(\.\d+)?", version)
        if not number or (int(number[1]), int(number[2])) > GLIBC:
            found.append(f"it needs symbols of {version}")
    if "(RELR)" in headers:
        found.append("its relocations are packed")
    # A library that is loaded later would call this instead of the system's, and mix two versions.
    found += [f"it exports {name}"
              for name in re.findall(r" FUNC +\w+ +DEFAULT +\d+ (\w+)$", headers, re.M)]
    return found


def check(program: Path) -> None:
    if found := obstacles(program):
        sys.exit(f"{program} isn't portable: {'; '.join(found)}.")
    output_of(sys.executable, TOP / "tests/hardening_test.py", program)
