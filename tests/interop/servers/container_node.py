"""Runs containerd, a kubelet and a Docker engine. They need the node that the script `fenced-node` makes."""
import hashlib
import io
import json
import pathlib
import shutil
import socket
import subprocess
import tarfile

from api_server import NODE_ADDRESS, ApiServer
from peers import Certificate, Process, eventually

IMAGE = "lab.test/box:1"
CONTAINERD = "/run/containerd/containerd.sock"
RBAC = "rbac.authorization.k8s.io"


def output_of(*argv):
    done = subprocess.run(argv, capture_output=True, text=True, timeout=300)
    assert done.returncode == 0, (argv, done.stderr)
    return done.stdout


def packed(files, links=()):
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w") as archive:
        for name, content in files.items():
            entry = tarfile.TarInfo(name)
            entry.size, entry.mode = len(content), 0o755
            archive.addfile(entry, io.BytesIO(content))
        for name in links:
            entry = tarfile.TarInfo(f"bin/{name}")
            entry.type, entry.linkname = tarfile.SYMTYPE, "busybox"
            archive.addfile(entry)
    return out.getvalue()


def image():
    """Returns an image of BusyBox. It serves the pods' sandboxes too, so nothing is pulled."""
    layer = packed({"bin/busybox": pathlib.Path(shutil.which("busybox")).read_bytes()},
                   set(output_of("busybox", "--list").split()) - {"busybox"})
    config = {"architecture": output_of("dpkg", "--print-architecture").strip(), "os": "linux",
              "config": {"Env": ["PATH=/bin"], "Cmd": ["/bin/sleep", "99999"]},
              "rootfs": {"type": "layers", "diff_ids": [f"sha256:{hashlib.sha256(layer).hexdigest()}"]}}
    manifest = [{"Config": "config.json", "RepoTags": [IMAGE], "Layers": ["layer.tar"]}]
    return packed({"layer.tar": layer, "config.json": json.dumps(config).encode(),
                   "manifest.json": json.dumps(manifest).encode()})


def await_server(server, is_ready):
    try:
        eventually(is_ready, 30, server.log_path.stem, step=1)
    except AssertionError as error:
        raise AssertionError(f"{error}\n{server.log()[-4000:]}") from None


def start_containerd(folder, enter):
    """`enter` starts a process, and ends it after the tests."""
    assert socket.gethostname() == "n1", "these servers would change the machine outside of fenced-node"
    (folder / "image.tar").write_bytes(image())
    (folder / "containerd.toml").write_text(f"""version = 2
        disabled_plugins = ["io.containerd.internal.v1.opt"]
        [plugins."io.containerd.grpc.v1.cri"]
        sandbox_image = "{IMAGE}"
        disable_apparmor = true
        restrict_oom_score_adj = true
        disable_hugetlb_controller = true
        """)
    server = enter(Process(["containerd", "--config", folder / "containerd.toml"], folder, "containerd"))
    await_server(server, lambda: output_of("ctr", "-n", "k8s.io", "images", "import", folder / "image.tar"))


def start_docker(folder, enter):
    server = enter(Process([
        "dockerd", f"--containerd={CONTAINERD}", "--bridge=none", "--iptables=false", "--ip6tables=false",
        "--ip-forward=false", "--ip-masq=false", "--storage-driver=overlay2", "--exec-opt",
        "native.cgroupdriver=cgroupfs", "--oom-score-adjust=0"], folder, "dockerd"))
    await_server(server, lambda: output_of("docker", "load", "-i", folder / "image.tar"))


def start_kubelet(folder, enter):
    """Returns the API server. Logs are rotated and containers restarted much sooner than usual."""
    client = Certificate(folder, "client")
    api = enter(ApiServer(folder, [f"--kubelet-client-certificate={client.cert}",
                                   f"--kubelet-client-key={client.key}"]))
    api.create(f"{RBAC}/v1", "ClusterRoleBinding", "client", subjects=[{"kind": "User", "name": "client"}],
               roleRef={"apiGroup": RBAC, "kind": "ClusterRole", "name": "system:kubelet-api-admin"})
    (folder / "kubeconfig").write_text(json.dumps({
        "apiVersion": "v1", "kind": "Config", "current-context": "c",
        "clusters": [{"name": "c", "cluster": {"server": f"https://127.0.0.1:{api.port}",
                                               "certificate-authority": str(api.certificate.cert)}}],
        "users": [{"name": "c", "user": {"token": "boss"}}],
        "contexts": [{"name": "c", "context": {"cluster": "c", "user": "c"}}]}))
    (folder / "static-pods").mkdir()
    (folder / "kubelet.yaml").write_text(json.dumps({
        "apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration", "cgroupDriver": "cgroupfs",
        "failSwapOn": False, "containerRuntimeEndpoint": f"unix://{CONTAINERD}", "makeIPTablesUtilChains": False,
        "oomScoreAdj": 0, "enforceNodeAllocatable": [], "evictionHard": {"memory.available": "1Mi"},
        "imageGCHighThresholdPercent": 100, "tlsCertFile": api.certificate.cert,
        "tlsPrivateKeyFile": api.certificate.key, "authentication": {"x509": {"clientCAFile": client.cert}},
        "containerLogMaxSize": "200Ki", "containerLogMaxFiles": 20, "containerLogMonitorInterval": "3s",
        "featureGates": {"KubeletCrashLoopBackOffMax": True}, "staticPodPath": folder / "static-pods",
        "crashLoopBackOff": {"maxContainerRestartPeriod": "10s"}}, default=str))
    server = enter(Process(["kubelet", f"--config={folder}/kubelet.yaml", f"--kubeconfig={folder}/kubeconfig",
                            "--hostname-override=n1", f"--node-ip={NODE_ADDRESS}"], folder, "kubelet"))
    await_server(server, lambda: api.ask("GET", "/api/v1/nodes/n1"))
    return api


def on_node(spec):
    """Changes a pod so that it needs no scheduler, no registry and no network plugin."""
    for container in spec["containers"] + spec.get("initContainers", []):
        container.update(image=IMAGE, imagePullPolicy="Never")
    return {**spec, "nodeName": "n1", "hostNetwork": True, "dnsPolicy": "Default", "terminationGracePeriodSeconds": 1}
