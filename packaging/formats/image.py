"""Writes a container image that starts as Grafana's does. The archive is an OCI image layout, with
the manifest.json that `docker load` needs."""
import datetime
import gzip
import hashlib
import json
from pathlib import Path

import contents
import layout
from file_tree import File, Tree, as_tar, below
from formats import Order, image_system

# There is no user, because only root may read the logs of pods. There is no volume either: it
# would hide the data folder of whoever mounts /var/lib/alloy.
SETTINGS: dict[str, object] = {
    "Entrypoint": ["/bin/alloy"],
    "Cmd": ["run", layout.CONFIG, f"--storage.path={layout.DATA}"],
    "Env": ["PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
            "ALLOY_DEPLOY_MODE=docker"]}
MEDIA_TYPE = "application/vnd.oci.image."
Json = dict[str, object]


def _encode(value: object) -> bytes:
    return json.dumps(value, separators=(",", ":"), sort_keys=True).encode()


def _digest(content: bytes) -> str:
    return f"sha256:{hashlib.sha256(content).hexdigest()}"


def _path(content: bytes) -> str:
    return "blobs/" + _digest(content).replace(":", "/")


def _descriptor(kind: str, content: bytes) -> Json:
    return {"mediaType": MEDIA_TYPE + kind, "digest": _digest(content), "size": len(content)}


def _archive(order: Order, layers: list[bytes]) -> Tree:
    version = order.release.version
    platform = {"architecture": order.program.architecture, "os": "linux"}
    created = datetime.datetime.fromtimestamp(order.release.time, datetime.timezone.utc)
    config = _encode({
        **platform, "created": created.strftime("%Y-%m-%dT%H:%M:%SZ"),
        "config": dict(SETTINGS, Labels={"org.opencontainers.image.version": version}),
        "rootfs": {"type": "layers", "diff_ids": [_digest(layer) for layer in layers]}})
    packed = [gzip.compress(layer, order.compression_level, mtime=0) for layer in layers]
    manifest = _encode({
        "schemaVersion": 2, "mediaType": MEDIA_TYPE + "manifest.v1+json",
        "config": _descriptor("config.v1+json", config),
        "layers": [_descriptor("layer.v1.tar+gzip", layer) for layer in packed]})
    names = {"org.opencontainers.image.ref.name": f"alloy:{version}",
             "io.containerd.image.name": f"docker.io/library/alloy:{version}"}
    listed = _descriptor("manifest.v1+json", manifest)
    listed.update(platform=platform, annotations=names)
    return {
        "oci-layout": File(_encode({"imageLayoutVersion": "1.0.0"})),
        "index.json": File(_encode({"schemaVersion": 2, "manifests": [listed]})),
        "manifest.json": File(_encode([{"Config": _path(config), "RepoTags": [f"alloy:{version}"],
                                        "Layers": [_path(layer) for layer in packed]}])),
        **{_path(blob): File(blob) for blob in (config, manifest, *packed)}}


def write(order: Order) -> list[Path]:
    system = image_system.assemble(order.program)
    listing = contents.table("Beside the program, the image contains these packages.", system.parts)
    ours = below("usr", layout.files(order.program)) | {
        "usr/share/doc/alloy/IMAGE-CONTENTS": File(listing.encode()),
        layout.CONFIG[1:]: layout.source("packaging/config.alloy")}
    # The system's layer has no time, so that two releases with the same packages share it.
    layers = [as_tar(system.tree, 0), as_tar(ours, order.release.time)]
    image = order.folder / f"{order.name}.oci.tar"
    image.write_bytes(as_tar(_archive(order, layers), order.release.time))
    beside = order.folder / f"{order.name}.image-contents.txt"
    beside.write_text(listing)
    return [image, beside]
