"""Simulates edits, restarts and kills during outages for contract_test.py.

A seed draws a graph of sources, processors and writers, and 3 to 6 events, at least half of them during an outage
(plan.py). Numbered items flow all the time (run.py). Then all backends recover, and oracle.py holds what they saw
against the contract. A seed always gives the same plan, but not the same timing.
"""
import pathlib
import sys

sys.path.append(str(pathlib.Path(__file__).parents[2] / "conformance"))  # For the codecs in conformlib.
