"""Makes one table of certificates with the verdicts of Go's crypto/x509, for every user of TLS.

    for case in cases(folder, "serverAuth"):
        ...  # A peer shows case.cert and case.key; whoever trusts case.ca decides case.is_trusted.
"""
import dataclasses
import pathlib
import subprocess

AUTHORITY = "basicConstraints=critical,CA:TRUE"
NAMES = "subjectAltName=DNS:localhost,IP:127.0.0.1"


@dataclasses.dataclass
class Issued:
    cert: pathlib.Path
    key: pathlib.Path


@dataclasses.dataclass
class Case:
    name: str
    is_trusted: bool
    cert: pathlib.Path  # The peer's certificate, and the rest of its chain.
    key: pathlib.Path
    ca: pathlib.Path
    server_name: str = ""  # The name to verify in place of localhost or 127.0.0.1.


def issue(folder, name, *extensions, by=None, subject=None, key="ec", options=()):
    """Makes a certificate that `by` has signed, or one that is self-signed."""
    made = Issued(folder / f"{name}.crt", folder / f"{name}.key")
    (folder / f"{name}.ext").write_text("\n".join(extensions) + "\n")
    kind = ["ec", "-pkeyopt", "ec_paramgen_curve:P-256"] if key == "ec" else [key]
    request = subprocess.run(["openssl", "req", "-new", "-newkey", *kind, "-nodes", "-keyout", made.key,
                              "-subj", f"/CN={subject or name}"], check=True, capture_output=True).stdout
    signer = ["-CA", by.cert, "-CAkey", by.key] if by else ["-key", made.key]
    subprocess.run(["openssl", "x509", "-req", *signer, "-days", "2", "-extfile", folder / f"{name}.ext",
                    "-out", made.cert, *options], input=request, check=True, capture_output=True)
    return made


def cases(folder, usage):
    """Returns the cases for servers (`usage` is serverAuth) or for clients (clientAuth)."""
    folder = pathlib.Path(folder) / usage
    folder.mkdir()
    table = []

    def make(name, *extensions, **rest):
        return issue(folder, name, *extensions, **rest)

    def add(name, is_trusted, chain, trusted, server_name=""):
        def join(suffix, parts):
            path = folder / f"{name}.{suffix}"
            path.write_text("".join(p if isinstance(p, str) else p.cert.read_text() for p in parts))
            return path
        table.append(Case(name, is_trusted, join("chain", chain), chain[0].key, join("ca", trusted), server_name))

    root = make("root", AUTHORITY)
    issuing = make("issuing", AUTHORITY + ",pathlen:0", by=root)
    leaf = make("leaf", NAMES, f"extendedKeyUsage={usage}", by=issuing)
    add("whole_chain", True, [leaf, issuing], [root])
    add("issuing_authority_without_its_root", True, [leaf, issuing], [issuing])
    add("own_certificate_in_the_file", True, [leaf], [leaf])
    damaged = "-----BEGIN CERTIFICATE-----\nnot base64!\n-----END CERTIFICATE-----\n"
    add("damaged_block_first", True, [leaf, issuing], [damaged, root])
    twin = make("twin", AUTHORITY, subject="root")
    unmarked = make("unmarked", NAMES, "authorityKeyIdentifier=none", by=root)
    add("two_authorities_of_one_name", True, [unmarked], [twin, root])
    add("same_subject_as_its_authority", True,
        [make("namesake", NAMES, "authorityKeyIdentifier=none", by=root, subject="root")], [root])
    short = make("short", AUTHORITY, key="rsa:1024")
    add("keys_of_1024_bits", True, [make("short_leaf", NAMES, by=short, key="rsa:1024")], [short])
    add("key_usage_without_signature", True,
        [make("encipher", NAMES, "keyUsage=dataEncipherment", by=root, key="rsa:1024")], [root])

    add("stranger", False, [leaf, issuing], [make("stranger", AUTHORITY)])
    add("authority_of_the_same_name_only", False, [unmarked], [twin])
    add("root_sent_along_but_not_trusted", False, [leaf, issuing, root], [twin])
    add("missing_intermediate", False, [leaf], [root])
    add("expired", False, [make("old", NAMES, by=root, options=["-days", "-1"])], [root])
    old_root = make("old_root", AUTHORITY, options=["-days", "-1"])
    add("expired_authority", False, [make("orphan", NAMES, by=old_root)], [old_root])
    add("signed_with_sha1", False, [make("sha1", NAMES, by=root, options=["-sha1"])], [root])
    add("issued_by_no_authority", False, [make("forged", NAMES, by=unmarked), unmarked], [root])
    deeper = make("deeper", AUTHORITY, by=issuing)
    add("path_too_long", False, [make("deep", NAMES, by=deeper), deeper, issuing], [root])
    fenced = make("fenced", AUTHORITY, "nameConstraints=critical,permitted;DNS:corp.test", by=root)
    add("outside_the_name_constraints", False, [make("outside", NAMES, by=fenced), fenced], [root])
    add("for_another_purpose", False, [make("mail", NAMES, "extendedKeyUsage=emailProtection", by=root)], [root])
    add("unknown_critical_extension", False, [make("odd", NAMES, "1.2.3.4=critical,ASN1:NULL", by=root)], [root])
    if usage == "clientAuth":
        return table

    wild = make("wild", "subjectAltName=DNS:*.monitoring,DNS:*.corp.test,DNS:tempo.test", by=root)
    add("wildcard_before_one_label", True, [wild], [root], "loki.monitoring")
    add("wildcard_for_an_underscore", True, [wild], [root], "my_app.corp.test")
    add("final_dot", True, [wild], [root], "tempo.test.")
    add("address_as_server_name", True, [make("v6", "subjectAltName=IP:::1", by=root)], [root], "::1")
    add("wildcard_for_two_labels", False, [wild], [root], "a.b.corp.test")
    add("wildcard_for_no_label", False, [wild], [root], "corp.test")
    add("subject_beside_other_names", False, [wild], [root], "wild")
    add("subject_past_the_name_constraints", False,
        [make("sly", "basicConstraints=CA:FALSE", by=fenced, subject="*.other.test"), fenced], [root], "a.other.test")
    add("inside_the_name_constraints", True,
        [make("inside", "subjectAltName=DNS:a.corp.test", by=fenced), fenced], [root], "a.corp.test")
    add("another_address", False, [wild], [root])
    return table
