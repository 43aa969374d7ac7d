"""Tests import.git with a repository that disappears or refers to files of this machine: the last
good module stays."""
import base64
import http.server
import ssl
import subprocess
import threading
import unittest

from certificates import AUTHORITY, NAMES, issue
from peers import ALLOY, Alloy, Story, eventually

MODULE = 'declare "give" {{\n  export "value" {{\n    value = {}\n  }}\n}}\n'
CONFIG = """
import.git "m" {{
  repository     = "{repository}"
  path           = "{path}"
  pull_frequency = "300ms"
}}
m.give "g" {{ }}
"""
UNHEALTHY = 'alloy_component_controller_running_components{controller_id="",controller_path="/",health_type="unhealthy"}'


class Elsewhere:
    """A web server that redirects each request to another address, or asks for a password."""

    def __init__(self, target=None):
        self.asked = []
        outer = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                outer.asked.append(self.headers.get("Authorization"))
                self.send_response(301 if target else 401)
                if target:
                    self.send_header("Location", target + self.path)
                else:
                    self.send_header("WWW-Authenticate", 'Basic realm="x"')
                self.send_header("Content-Length", "0")
                self.end_headers()

            def log_message(self, *_):
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)

    def url(self, host="127.0.0.1"):
        return f"http://{host}:{self.server.server_port}"

    def __enter__(self):
        threading.Thread(target=self.server.serve_forever, daemon=True).start()
        return self

    def __exit__(self, *_):
        self.server.shutdown()
        self.server.server_close()


class GitOverTls:
    """Serves a repository with Git's smart protocol over HTTPS."""

    def __init__(self, repository, issued):
        class Handler(http.server.BaseHTTPRequestHandler):
            def answer(self, kind, head, *flags, request=b""):
                body = head + subprocess.run(["git", "upload-pack", "--stateless-rpc", *flags, repository],
                                             input=request, capture_output=True, check=True).stdout
                self.send_response(200)
                self.send_header("Content-Type", f"application/x-git-upload-pack-{kind}")
                self.send_header("Content-Length", str(len(body)))
                self.send_header("Connection", "close")
                self.end_headers()
                self.wfile.write(body)

            def do_GET(self):
                self.answer("advertisement", b"001e# service=git-upload-pack\n0000", "--advertise-refs")

            def do_POST(self):
                self.answer("result", b"", request=self.rfile.read(int(self.headers["Content-Length"])))

            def log_message(self, *_):
                pass

        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(issued.cert, issued.key)
        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.server.socket = context.wrap_socket(self.server.socket, server_side=True)
        self.url = f"https://localhost:{self.server.server_port}/m.git"

    __enter__ = Elsewhere.__enter__
    __exit__ = Elsewhere.__exit__


class ImportGit(Story):
    def setUp(self):
        super().setUp()
        self.repository = self.folder / "repository"
        subprocess.run(["git", "init", "-q", "-b", "main", self.repository], check=True)
        self.secret = self.folder / "secret.alloy"
        self.secret.write_text(MODULE.format(666))
        self.module = self.repository / "module.alloy"
        self.module.write_text(MODULE.format(1))
        self.commit()

    def commit(self):
        git = ["git", "-C", self.repository, "-c", "user.name=a", "-c", "user.email=a@b"]
        subprocess.run([*git, "add", "-A"], check=True)
        subprocess.run([*git, "commit", "-qm", "a change"], check=True)

    def config(self, path="module.alloy"):
        return CONFIG.format(repository=self.repository, path=path)

    def value(self):
        [export] = self.alloy.component("m.give.g")["exports"]
        return export["value"]["value"]

    def unhealthy(self):
        return self.alloy.metrics().get(UNHEALTHY, 0)

    def check_stays_and_recovers(self, mend):
        eventually(lambda: self.unhealthy() == 1, 30, "the import to be unhealthy")
        self.assertEqual(self.value(), 1)
        mend()
        eventually(lambda: self.unhealthy() == 0, 30, "the import to be healthy again")
        self.module.unlink()
        self.module.write_text(MODULE.format(2))
        self.commit()
        eventually(lambda: self.value() == 2, 30, "the new content")

    def git(self, *arguments, text=""):
        return subprocess.run(["git", "-C", self.repository, "-c", "user.name=a", "-c", "user.email=a@b", *arguments],
                              input=text, text=True, capture_output=True, check=True).stdout.strip()

    def test_no_damaged_file_of_the_clone_keeps_a_newer_commit_from_a_start(self):
        with Alloy(self.folder, self.config()) as self.alloy:
            clone = self.alloy.storage / "import.git.m/repo/.git"
        for version, pattern in enumerate(("**/*.pack", "**/*.idx", "HEAD", "index", "config", "refs/remotes/*/*"), 2):
            with self.subTest(pattern):
                files = list(clone.glob(pattern))
                self.assertTrue(files)
                for file in files:
                    file.unlink()
                    file.touch()
                self.module.write_text(MODULE.format(version))
                self.commit()
                with Alloy(self.folder, self.config()) as self.alloy:
                    self.assertEqual(self.value(), version)

    def test_a_small_repository_that_is_huge_when_it_is_checked_out(self):
        self.alloy = self.enter(Alloy(self.folder, self.config()))
        large = "100644 blob " + self.git("hash-object", "-w", "--stdin", text="x" * (1 << 20))
        empty = "040000 tree " + self.git("mktree")
        for entry, name, levels, limit in [(large, "f", 2, "8 GiB of files"),
                                           ("160000 commit " + "1" * 40, "f", 2, "1000 submodules"),
                                           (empty, "f" * 200, 9, "128 MiB of paths"),
                                           (empty, "f" * 2000, 4, "4096 bytes in a path"),
                                           (empty, "f", 4, "1000000 files and folders")]:
            for _ in range(levels):
                entry = "040000 tree " + self.git("mktree", text="".join(f"{entry}\t{name}{i}\n" for i in range(100)))
            self.git("update-ref", "refs/heads/main", self.git("commit-tree", "-m", "huge", entry.split()[-1]))
            eventually(lambda: f"more than {limit}" in self.alloy.log(), 60, limit)
        self.assertEqual(self.value(), 1)

    def test_the_other_files_of_a_refused_commit_reach_nobody_nor_the_next_start(self):
        def commit(text, more=""):
            (self.repository / "text").write_text(text)
            self.module.write_text(MODULE.format('local.file.f.content\n}\nlocal.file "f" {\nfilename = module_path + "/text"' + more))
            self.commit()
        flags = ["--config.on-failure=keep"]
        commit("first")
        self.alloy = self.enter(Alloy(self.folder, self.config(), flags))
        commit("second")
        eventually(lambda: "second" in str(self.value()))
        commit("refused", "\nno_such_argument = 1")
        eventually(lambda: "refused the new content of a module" in self.alloy.log())
        self.assertEqual(self.alloy.reload(self.config() + "// Unrelated.")[0], 200)
        self.assertEqual([path.read_text() for path in self.folder.glob("*/import.git.m/repo/text")], ["second"])
        self.alloy.stop()
        away = self.repository.rename(self.folder / "away")
        self.alloy = self.enter(Alloy(self.folder, self.config(), flags))
        self.assertIn("second", str(self.value()))
        away.rename(self.repository)
        commit("third")
        eventually(lambda: "third" in str(self.value()))
        # A start takes a commit that no poll has seen, and an outage must not bring the former one back.
        self.alloy.stop()
        commit("fourth")
        rarely = self.config().replace("300ms", "1h")
        self.alloy = self.enter(Alloy(self.folder, rarely, flags))
        self.repository.rename(away)
        self.assertEqual(self.alloy.reload(rarely + "// Unrelated.")[0], 200)
        self.assertEqual([path.read_text() for path in self.folder.glob("*/import.git.m/repo/text")], ["fourth"])
        self.assertIn("fourth", str(self.value()))

    def test_a_refused_commit_is_taken_during_an_outage_once_it_fits(self):
        flags = ["--config.on-failure=keep"]
        self.alloy = self.enter(Alloy(self.folder, self.config(), flags))
        self.module.write_text(MODULE.format(2).replace("give", "renamed"))
        self.commit()
        eventually(lambda: "refused the new content of a module" in self.alloy.log())
        self.repository.rename(self.folder / "away")
        fitting = self.config().replace("m.give", "m.renamed")
        self.assertEqual(self.alloy.reload(fitting)[0], 200)
        self.alloy.stop()
        self.alloy = self.enter(Alloy(self.folder, fitting, flags))
        self.assertEqual(self.alloy.component("m.renamed.g")["exports"][0]["value"]["value"], 2)

    def test_the_files_of_a_module_share_one_limit(self):
        self.alloy = self.enter(Alloy(self.folder, self.config(".")))
        (self.repository / "blanks").write_text(" " * (1 << 20))
        for number in range(257):
            (self.repository / f"{number}.alloy").symlink_to("blanks")
        self.commit()
        eventually(lambda: "the module has more than 256 MiB" in self.alloy.log())
        self.assertEqual(self.value(), 1)

    def test_a_tag_with_the_name_of_a_locked_commit_changes_nothing(self):
        inner = self.repository / "inner.alloy"
        inner.write_text(MODULE.format(1))
        self.module.write_text('import.file "i" {\n filename = module_path + "/inner.alloy"\n}\n'
                               'declare "give" {\n i.give "g" { }\n export "value" {\n value = i.give.g.value\n}\n}\n')
        self.commit()
        locked, flag = self.git("rev-parse", "HEAD"), f"--config.lock-file={self.folder}/modules.lock"
        self.alloy = Alloy(self.folder, self.config(), [flag])
        subprocess.run([ALLOY, "lock", flag, self.alloy.config_path], capture_output=True, check=True)
        inner.write_text(MODULE.format(2))
        self.commit()
        self.git("tag", locked)
        self.enter(self.alloy)
        self.assertEqual(self.value(), 1)

    def test_a_poll_during_a_reload_does_not_bring_the_former_revision_back(self):
        self.git("tag", "v1")
        self.module.write_text(MODULE.format(2))
        self.commit()
        self.git("tag", "v2")

        def config(revision, frequency):
            return self.config().replace('"300ms"', f'"{frequency}"\nrevision = "{revision}"')
        self.alloy = self.enter(Alloy(self.folder, config("v1", "1ms")))
        for _ in range(10):
            self.assertEqual(self.alloy.reload(config("v1", "1ms"))[0], 200)
            self.assertEqual(self.alloy.reload(config("v2", "0s"))[0], 200)
            self.assertEqual(self.value(), 2)
            self.assertEqual((self.alloy.storage / "import.git.m/repo/module.alloy").read_text(), MODULE.format(2))

    def test_an_error_hides_a_token_in_the_address(self):
        address = self.enter(Elsewhere()).url() + "/r?token=hunter2"
        alloy = self.enter(Alloy(self.folder, CONFIG.format(repository=address, path=".")).start_only())
        eventually(lambda: not alloy.alive())
        self.assertRegex(alloy.log(), r"fetching \S+token=xxxxx")
        self.assertNotIn("hunter2", alloy.log())

    def test_a_login_in_the_address_may_have_special_characters(self):
        for login, end, is_sent in (("me@corp.com:hunter@2", "\\n", True), ("me:hunter/2", "", False), ("me:hunter2\\n", "", False)):
            with self.subTest(login):
                server = self.enter(Elsewhere())
                (self.folder / "c.alloy").write_text(CONFIG.format(repository=server.url(f"{login}@127.0.0.1") + f"/r{end}", path="."))
                done = self.run_to_the_end()
                self.assertEqual(f"Basic {base64.b64encode(login.encode()).decode()}" in server.asked, is_sent)
                error, = (line for line in done.stderr.splitlines() if line.startswith("Error: ") and "fetching" in line)
                self.assertNotIn("hunter", error)

    def test_a_repository_that_is_gone_for_a_while(self):
        self.alloy = self.enter(Alloy(self.folder, self.config()))
        self.assertEqual(self.value(), 1)
        away = self.folder / "away"
        self.repository.rename(away)
        self.check_stays_and_recovers(lambda: away.rename(self.repository))

    def test_a_commit_with_a_link_out_of_the_repository(self):
        self.alloy = self.enter(Alloy(self.folder, self.config()))
        self.module.unlink()
        self.module.symlink_to(self.secret)
        self.commit()

        def mend():
            self.module.unlink()
            self.module.write_text(MODULE.format(1))
            self.commit()

        self.check_stays_and_recovers(mend)
        self.assertIn("leads out of the repository", self.alloy.log())

    def test_a_password_does_not_follow_a_redirect_to_another_host(self):
        login = 'basic_auth {\n  username = "ann"\n  password = "secret"\n}'
        for credentials, is_asked in (("", True), (login, False)):
            with self.subTest(credentials):
                stranger = self.enter(Elsewhere())
                moved = self.enter(Elsewhere(stranger.url("localhost")))
                (self.folder / "c.alloy").write_text(
                    f'import.git "m" {{\n  repository = "{moved.url()}/m.git"\n  path = "m"\n'
                    f'{credentials}\n}}\n')
                self.assertEqual(self.run_to_the_end().returncode, 1)
                self.assertTrue(moved.asked)
                self.assertEqual(bool(stranger.asked), is_asked)

    def test_https_trusts_the_authorities_of_the_system_wherever_they_are(self):
        authority = issue(self.folder, "authority", AUTHORITY)
        server = self.enter(GitOverTls(self.repository, issue(self.folder, "server", NAMES, by=authority)))
        config = CONFIG.format(repository=server.url, path="module.alloy")
        (self.folder / "c.alloy").write_text(config)
        refused = self.run_to_the_end()
        self.assertEqual(refused.returncode, 1)
        self.assertIn("certificate", refused.stderr)
        self.alloy = self.enter(Alloy(self.folder, config, wrap=["env", f"SSL_CERT_FILE={authority.cert}"]))
        self.assertEqual(self.value(), 1)

    def run_to_the_end(self):
        return subprocess.run(
            [ALLOY, "run", self.folder / "c.alloy", f"--storage.path={self.folder}/storage",
             "--server.http.listen-addr=127.0.0.1:0"],
            capture_output=True, text=True, timeout=300)

    def test_paths_and_folders_that_lead_out_end_the_start(self):
        folder = self.repository / "folder"
        folder.mkdir()
        (folder / "module.alloy").symlink_to(self.secret)
        self.commit()
        for path in ("../../../secret.alloy", "folder"):
            with self.subTest(path):
                (self.folder / "c.alloy").write_text(self.config(path))
                ended = self.run_to_the_end()
                self.assertEqual(ended.returncode, 1)
                self.assertRegex(ended.stderr, "leads out of the repository|no such file")
                self.assertIn("Failed to evaluate node for config block", ended.stderr)


if __name__ == "__main__":
    unittest.main()
