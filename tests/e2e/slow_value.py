"""Holds a reload up between a writer and the source in front of it."""
import time

from http_targets import Quiet, Server


class SlowValue(Server):
    """Answers with the last part of the path. During each request after the first, it calls `meanwhile`."""
    CONTENT = "remote.http.slow.content"

    def __init__(self, meanwhile):
        asked = []

        class Handler(Quiet):
            def do_GET(self):
                if asked:
                    meanwhile()
                    time.sleep(2)  # A correct program does nothing in this time, so there is no event to wait for.
                asked.append(self.path)
                self.answer(200, self.path[1:].encode(), "text/plain")
        super().__init__(Handler)

    def config(self, value, after):
        """The component is updated after the one that has the export `after`."""
        return (f'remote.http "slow" {{\nurl = [{after}, "http://{self.address}/{value}"][1]\n'
                'poll_frequency = "1h"\npoll_timeout = "10m"\n}\n')
