"""Follows docs/tutorial.md with the configurations that stand on that page."""
import pathlib
import re
import unittest

from peers import Alloy, Prometheus, Story, eventually

PAGE = (pathlib.Path(__file__).parents[2] / "docs/tutorial.md").read_text()


class Tutorial(Story):

    def test_it_works_from_start_to_end(self):
        metrics, logs = re.findall(r"```alloy\n(.*?)```", PAGE, re.S)
        prometheus = self.enter(Prometheus(self.folder, "secret"))
        metrics = metrics.replace("http://localhost:9090", prometheus.base_url.replace("//", "//alloy:secret@"))
        alloy = self.enter(Alloy(self.folder, metrics))
        eventually(lambda: prometheus.query("node_load1"), what="the load to arrive")

        log = self.folder / "app.log"
        log.write_text("".join(line + "\n" for line in re.findall(r"echo '(.*)' >> app\.log", PAGE)))
        self.assertEqual(alloy.reload(metrics + logs.replace("app.log", str(log)))[0], 200)
        printed = eventually(lambda: re.search(".*payment failed.*", alloy.log()), what="the line to be printed")
        self.assertIn(r'level=\"error\"', printed[0])
        self.assertNotIn("cache hit", alloy.log())


if __name__ == "__main__":
    unittest.main()
