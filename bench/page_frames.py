#!/usr/bin/env python3
"""Prints the longest frame of each page of the web UI with 5,000 components and 50,000 targets, in
milliseconds of the browser's processor time. The aim is 100. It is the best of three walks, because other
work on the same core slows frames down.

    ALLOY=build/release/bin/alloy bench/page_frames.py
"""
import importlib
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).parents[1] / "tests/e2e"))


def main() -> None:
    story = importlib.import_module("many_components_test").ManyComponents()
    story.setUp()
    try:
        browser = story.open_browser()
        walks: list[dict[str, int]] = [story.walk(browser) for _ in range(3)]
    finally:
        story.doCleanups()
    for page in walks[0]:
        print(f"{min(walk[page] for walk in walks):5} ms  {page}")


if __name__ == "__main__":
    main()
