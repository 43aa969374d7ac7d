"""A busy program that sends its profiles with pyroscope-io. It ends after ten minutes.

shop.py URL"""
import sys
import time

import pyroscope


def crunch_numbers():
    total = 0
    for i in range(100_000):
        total = (total * 31 + i) % 1_000_003


pyroscope.configure(application_name="shop", server_address=sys.argv[1], upload_interval=1,
                    tags={"region": "north", "private": "yes"}, enable_logging=True)
end = time.monotonic() + 600
while time.monotonic() < end:
    crunch_numbers()
    time.sleep(0.03)
