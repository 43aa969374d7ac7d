"""Holds the environment variables of the manual against the sources."""
import fnmatch
import pathlib
import re
import unittest

TOP = pathlib.Path(__file__).parents[2]
PAGES = "".join((TOP / "docs" / page).read_text() for page in ("reference/environment.md", "clouds.md"))
LISTED = set(re.findall(r"`([A-Z][A-Z0-9_]+\*?)`", PAGES))
SOURCES = [path.read_text() for path in (TOP / "src").rglob("*")
           if path.suffix in (".cc", ".h") and not path.stem.endswith("_test") and path.parent.name != "testing"]
READS_THE_ENVIRONMENT = re.compile(r"\b(getenv|environment|variable)\([^)]")
# Names reach these calls through tables and constants, so any text in capitals in such a file counts, except these.
OTHER_TEXTS = {
    "ACTIVE", "AWS", "EC2", "FALSE", "FARGATE", "GCP", "GET", "JWT", "NORMAL", "POST", "PS256", "PUT", "RS256",
    "RUNNING", "TRUE", "UTC", "UTF8",
    # These are keys of /etc/os-release.
    "BUILD_ID", "ID", "NAME", "PRETTY_NAME", "VERSION", "VERSION_ID",
    # The program sets these for the command that fetches a token.
    *(f"GOOGLE_EXTERNAL_ACCOUNT_{name}"
      for name in ("AUDIENCE", "IMPERSONATED_EMAIL", "INTERACTIVE", "OUTPUT_FILE", "TOKEN_TYPE")),
}


def capitals_in(sources):
    return {name for source in sources for name in re.findall(r'"([A-Z][A-Z0-9_]+)"', source)}


class EnvironmentPage(unittest.TestCase):

    def test_every_variable_that_is_read_is_listed(self):
        read = capitals_in(filter(READS_THE_ENVIRONMENT.search, SOURCES)) - OTHER_TEXTS
        self.assertGreater(len(read), 100)
        covered = {name for pattern in LISTED for name in fnmatch.filter(read, pattern)}
        self.assertEqual(sorted(read - covered), [], "add them to docs/reference/environment.md, or to OTHER_TEXTS")

    def test_every_listed_variable_is_in_the_sources(self):
        known = capitals_in(SOURCES)
        self.assertEqual([pattern for pattern in sorted(LISTED) if not fnmatch.filter(known, pattern)], [])


if __name__ == "__main__":
    unittest.main()
