"""Everything of others that is in the portable program: where it comes from, and its licence."""
from dataclasses import dataclass, field

from debian_archive import DEBIAN_12, DEBIAN_13


@dataclass(frozen=True)
class Packaged:
    """A library of which Debian 12 has an archive, or which consists of headers."""
    name: str
    package: str
    licence: str
    archives: tuple[str, ...] = ()
    replaces: str = ""  # The shared library that other builds load on first use.


@dataclass(frozen=True)
class Built:
    """A library that is built with CMake from Debian's source package of this name."""
    name: str
    release: str
    licence: str
    cmake_target: str
    archive: str  # Its path in the build folder.
    options: dict[str, str] = field(default_factory=dict)
    replaces: str = ""


def _all(value: str, names: str) -> dict[str, str]:
    return dict.fromkeys(names.split(), value)


GCC_LICENCE = "GPL-3.0-or-later WITH GCC-exception-3.1"

PACKAGED = (
    Packaged("boost", "libboost1.81-dev", "BSL-1.0"),
    Packaged("bzip2", "libbz2-dev", "bzip2-1.0.6", ("libbz2.a",)),
    Packaged("http-parser", "libhttp-parser-dev", "MIT", ("libhttp_parser.a",)),
    Packaged("icu", "libicu-dev", "Unicode-DFS-2016"),  # Its names of months and days.
    Packaged("libdeflate", "libdeflate-dev", "MIT", ("libdeflate.a",)),
    Packaged("libgcc", "libgcc-12-dev", GCC_LICENCE, ("libgcc.a", "libgcc_eh.a")),
    Packaged("libgit2", "libgit2-dev", "GPL-2.0-only WITH GCC-exception-2.0", ("libgit2.a",),
             replaces="libgit2.so.1.5"),
    Packaged("libmaxminddb", "libmaxminddb-dev", "Apache-2.0", ("libmaxminddb.a",)),
    Packaged("libpg_query", "libpg-query-dev", "BSD-3-Clause AND BSD-2-Clause AND PostgreSQL",
             ("libpg_query.a",), replaces="libpg_query.so.1504.0"),
    Packaged("libssh2", "libssh2-1-dev", "BSD-3-Clause", ("libssh2.a",)),
    Packaged("libstdc++", "libstdc++-12-dev", GCC_LICENCE, ("libstdc++.a",)),
    Packaged("libxcrypt", "libcrypt-dev", "LGPL-2.1-or-later", ("libcrypt.a",)),
    Packaged("libyaml", "libyaml-dev", "MIT", ("libyaml.a",)),
    Packaged("lz4", "liblz4-dev", "BSD-2-Clause", ("liblz4.a",)),
    Packaged("mbedtls", "libmbedtls-dev", "Apache-2.0",
             ("libmbedtls.a", "libmbedx509.a", "libmbedcrypto.a")),
    Packaged("nghttp2", "libnghttp2-dev", "MIT", ("libnghttp2.a",)),
    Packaged("openssl", "libssl-dev", "Apache-2.0", ("libssl.a", "libcrypto.a")),
    Packaged("pcre2", "libpcre2-dev", "BSD-3-Clause", ("libpcre2-8.a",)),
    Packaged("pugixml", "libpugixml-dev", "MIT", ("libpugixml.a",)),
    Packaged("re2", "libre2-dev", "BSD-3-Clause", ("libre2.a",)),
    Packaged("snappy", "libsnappy-dev", "BSD-3-Clause", ("libsnappy.a",)),
    Packaged("xxhash", "libxxhash-dev", "BSD-2-Clause", ("libxxhash.a",)),
    Packaged("zlib", "zlib1g-dev", "Zlib", ("libz.a",)),
    Packaged("zstd", "libzstd-dev", "BSD-3-Clause", ("libzstd.a",)),
)

BUILT = (
    # Debian's archive needs thirty other libraries. Ours speaks only HTTP/1.1, and has no
    # authorities of its own, because our verifier checks every connection.
    Built("curl", DEBIAN_12, "curl", "libcurl", "lib/libcurl.a", replaces="libcurl.so.4", options={
        **_all("ON", "HTTP_ONLY CURL_USE_OPENSSL CURL_DISABLE_OPENSSL_AUTO_LOAD_CONFIG "
                     "CURL_DISABLE_ALTSVC CURL_DISABLE_COOKIES CURL_DISABLE_DOH CURL_DISABLE_HSTS "
                     "CURL_DISABLE_NETRC CURL_DISABLE_NTLM"),
        **_all("OFF", "BUILD_CURL_EXE CURL_USE_LIBPSL CURL_USE_LIBSSH2 CURL_ZLIB USE_LIBIDN2 "
                      "ENABLE_MANUAL PICKY_COMPILER"),
        **_all("none", "CURL_CA_BUNDLE CURL_CA_PATH"),
        # A cross build doesn't test this, and select() fails from the 1024th descriptor on.
        "HAVE_POLL_FINE": "1"}),
    Built("fmtlib", DEBIAN_12, "MIT", "fmt", "libfmt.a", _all("OFF", "FMT_DOC FMT_TEST")),
    # Kafka 4 refuses the SCRAM of Debian 12's version.
    Built("librdkafka", DEBIAN_13, "BSD-2-Clause AND BSD-3-Clause AND MIT AND ISC AND Zlib",
          "rdkafka", "src/librdkafka.a", replaces="librdkafka.so.1", options={
              **_all("ON", "RDKAFKA_BUILD_STATIC WITH_SASL WITH_SSL WITH_ZLIB WITH_ZSTD"),
              **_all("OFF", "RDKAFKA_BUILD_EXAMPLES RDKAFKA_BUILD_TESTS WITH_CURL WITH_PLUGINS")}),
    Built("simdjson", DEBIAN_12, "Apache-2.0", "simdjson", "libsimdjson.a"),
)

# How the names of functions begin in each library that is replaced.
FUNCTION_PREFIXES = {"libcurl.so.4": "curl_", "libgit2.so.1.5": "git_",
                     "libpg_query.so.1504.0": "pg_query_", "librdkafka.so.1": "rd_kafka_"}

# Compiling needs these too, but none of their archives is linked.
HEADERS = ("libc6-dev", "libcurl4-openssl-dev", "libfmt-dev", "libmariadb-dev", "libmongoc-dev",
           "libpq-dev", "librdkafka-dev", "libsasl2-dev", "libsimdjson-dev", "libsystemd-dev",
           "unixodbc-dev")

# The build embeds the files of these packages from the machine, with their licences.
INSTALLED = {"uap-core": "Apache-2.0"}

# It only bundles the other packages of the web UI.
NPM_TOOLS = ("esbuild", "@esbuild/")
