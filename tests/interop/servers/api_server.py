"""Runs etcd and kube-apiserver with RBAC, and stands in for the kubelet of one node.

It needs a network in which 10.9.0.0/16 is local, because the API refuses loopback addresses for pods
and nodes, and a /run of its own for the credentials of "our pod". The script `run` provides both."""
import contextlib
import json
import os
import pathlib
import ssl
import subprocess
import threading
import time
import urllib.error
import urllib.request

from http_targets import Listener, Quiet
from peers import ALLOY, Certificate, Process, eventually, free_port

NODE_ADDRESS = "10.9.0.2"
CREDENTIALS = pathlib.Path("/var/run/secrets/kubernetes.io/serviceaccount")
AUDIT_POLICY = {"apiVersion": "audit.k8s.io/v1", "kind": "Policy", "omitStages": ["RequestReceived"],
                "rules": [{"level": "Metadata", "userGroups": ["system:serviceaccounts"]}, {"level": "None"}]}
CLUSTER_WIDE = {"Namespace", "Node", "ClusterRole", "ClusterRoleBinding", "CustomResourceDefinition"}


def plural(kind):
    name = kind.lower()
    return name if kind in ("Endpoints", "PodLogs") else name + ("es" if name.endswith("s") else "s")


def path_of(thing):
    version = thing["apiVersion"]
    place = "" if thing["kind"] in CLUSTER_WIDE else f"/namespaces/{thing['metadata'].get('namespace', 'd')}"
    return f"/{'apis' if '/' in version else 'api'}/{version}{place}/{plural(thing['kind'])}"


class ApiServer:
    """Objects are in the namespace d unless they name another."""

    def __init__(self, folder, flags=()):
        self.folder = pathlib.Path(folder)
        self.port = free_port()
        self.certificate = Certificate(folder, "api", f"DNS:localhost,IP:127.0.0.1,IP:{NODE_ADDRESS}")
        self.audit = self.folder / "audit.log"
        self.accounts = 0
        self.trust = ssl.create_default_context(cafile=self.certificate.cert)
        subprocess.run(["openssl", "genrsa", "-out", self.folder / "sign.key", "2048"], check=True,
                       capture_output=True)
        (self.folder / "tokens").write_text("boss,boss,1,system:masters\n")
        (self.folder / "policy.json").write_text(json.dumps(AUDIT_POLICY))
        self.storage = storage = f"http://127.0.0.1:{free_port()}"
        self.etcd = Process(["etcd", f"--data-dir={folder}/etcd", "--unsafe-no-fsync",
                             f"--listen-client-urls={storage}", f"--advertise-client-urls={storage}",
                             f"--listen-peer-urls=http://127.0.0.1:{free_port()}"], folder, "etcd")
        self.server = Process([
            "kube-apiserver", f"--etcd-servers={storage}", "--advertise-address=10.9.0.1",
            f"--secure-port={self.port}", f"--tls-cert-file={self.certificate.cert}",
            f"--tls-private-key-file={self.certificate.key}", f"--token-auth-file={folder}/tokens",
            "--authorization-mode=RBAC", "--service-account-issuer=https://api.test",
            f"--service-account-key-file={folder}/sign.key", f"--service-account-signing-key-file={folder}/sign.key",
            "--service-cluster-ip-range=10.8.0.0/24", "--disable-admission-plugins=ServiceAccount",
            "--kubelet-preferred-address-types=InternalIP", f"--audit-policy-file={folder}/policy.json",
            f"--audit-log-path={self.audit}", *flags], folder, "kube-apiserver")

    def __enter__(self):
        self.etcd.start()
        self.server.start()
        try:
            eventually(lambda: self.ask("GET", "/readyz", as_json=False), 60, "the API server", step=1)
        except AssertionError as error:
            self.__exit__()
            raise AssertionError(f"{error}\n{self.server.log()[-3000:]}") from None
        return self

    def __exit__(self, *_):
        self.server.__exit__()
        self.etcd.__exit__()

    def ask(self, method, path, body=None, as_json=True):
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        request = urllib.request.Request(
            f"https://127.0.0.1:{self.port}{path}", None if body is None else json.dumps(body).encode(),
            {"Authorization": "Bearer boss", "Content-Type": kind}, method=method)
        try:
            with urllib.request.urlopen(request, timeout=120, context=self.trust) as response:
                return json.load(response) if as_json else response.read()
        except urllib.error.HTTPError as error:
            raise AssertionError(f"{method} {path}: {error.code} {error.read().decode()}") from None

    def create(self, version, kind, name, meta=None, status=None, **rest):
        thing = {"apiVersion": version, "kind": kind, "metadata": {"name": name, **(meta or {})}, **rest}
        made = self.ask("POST", path_of(thing), thing)
        if status:
            self.ask("PATCH", f"{path_of(thing)}/{name}/status", {"status": status})
        return made

    def define(self, version, kind):
        """Adds a kind of custom resource that takes any content."""
        group, number = version.split("/")
        schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
        self.create("apiextensions.k8s.io/v1", "CustomResourceDefinition", f"{plural(kind)}.{group}", spec={
            "group": group, "scope": "Namespaced", "names": {"plural": plural(kind), "kind": kind},
            "versions": [{"name": number, "served": True, "storage": True, "schema": schema}]})
        eventually(lambda: self.ask("GET", f"/apis/{version}/{plural(kind)}"), what=kind, step=0.5)

    def forget_history(self):
        """Compacts etcd, as the API server does every five minutes."""
        revision = self.ask("GET", "/api/v1/namespaces/d/events?limit=1")["metadata"]["resourceVersion"]
        subprocess.run(["etcdctl", f"--endpoints={self.storage}", "compact", revision], check=True,
                       capture_output=True)

    def log_in(self):
        """Makes a service account without permissions, which the programs that start next use."""
        self.accounts += 1
        name = f"account-{self.accounts}"
        self.create("v1", "ServiceAccount", name)
        answer = self.ask("POST", f"/api/v1/namespaces/d/serviceaccounts/{name}/token", {"spec": {}})
        CREDENTIALS.mkdir(parents=True, exist_ok=True)
        (CREDENTIALS / "token").write_text(answer["status"]["token"])
        (CREDENTIALS / "ca.crt").write_text(self.certificate.cert.read_text())
        (CREDENTIALS / "namespace").write_text("d")
        os.environ.update(KUBERNETES_SERVICE_HOST="127.0.0.1", KUBERNETES_SERVICE_PORT=str(self.port))
        return name

    def allow(self, account, permissions):
        """Takes pairs such as ("list", "endpointslices.discovery.k8s.io"), and waits until they count."""
        group = "rbac.authorization.k8s.io"
        rules = [{"verbs": [verb], "resources": [what.partition(".")[0]], "apiGroups": [what.partition(".")[2]]}
                 for verb, what in sorted(permissions)]
        self.create(f"{group}/v1", "ClusterRole", account, rules=rules)
        self.create(f"{group}/v1", "ClusterRoleBinding", account,
                    roleRef={"apiGroup": group, "kind": "ClusterRole", "name": account},
                    subjects=[{"kind": "ServiceAccount", "name": account, "namespace": "d"}])
        resource, _, part = rules[0]["resources"][0].partition("/")
        review = {"spec": {"user": f"system:serviceaccount:d:{account}", "resourceAttributes": {
            "verb": rules[0]["verbs"][0], "group": rules[0]["apiGroups"][0], "resource": resource,
            "subresource": part}}}
        eventually(lambda: self.ask("POST", "/apis/authorization.k8s.io/v1/subjectaccessreviews",
                                    review)["status"]["allowed"], what="the role")

    def requests_of(self, account):
        """Returns {(verb, resource): statuses} from the audit log."""
        found = {}
        for line in self.audit.read_text().splitlines(keepends=True):
            if f'"system:serviceaccount:d:{account}"' not in line or not line.endswith("\n"):
                continue
            event = json.loads(line)
            thing = event.get("objectRef")
            if thing:
                what = "/".join(filter(None, [thing["resource"], thing.get("subresource")]))
                what = ".".join(filter(None, [what, thing.get("apiGroup")]))
                found.setdefault((event["verb"], what), set()).add(event["responseStatus"]["code"])
        return found


class Node:
    """The kubelet of the node n1. The log of each container has one line, and then stays open. `pages` has its
    other answers. As a real one does, it lets the API server judge a token; `judged` has the subresources."""

    def __init__(self, api, port=None):
        self.api = api
        self.pages = {}
        self.judged = set()
        self.is_over = threading.Event()
        outer = self

        class Kubelet(Quiet):
            def do_GET(self):
                if self.path in outer.pages:
                    return self.answer(*outer.page(self.path, self.headers.get("Authorization")))
                is_over = outer.is_over
                self.send_response(200)
                self.end_headers()
                pod = self.path.split("/")[3]
                with contextlib.suppress(OSError):  # The reader may have gone.
                    self.wfile.write(f"{time.strftime('%FT%TZ', time.gmtime())} line of {pod}\n".encode())
                    is_over.wait()

        self.listener = Listener((NODE_ADDRESS, port or free_port()), Kubelet)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(api.certificate.cert, api.certificate.key)
        self.listener.socket = context.wrap_socket(self.listener.socket, server_side=True)

    def __enter__(self):
        threading.Thread(target=self.listener.serve_forever, daemon=True).start()
        self.api.create("v1", "Node", "n1", {"labels": {"zone": "z1"}}, status={
            "addresses": [{"type": "InternalIP", "address": NODE_ADDRESS}],
            "daemonEndpoints": {"kubeletEndpoint": {"Port": self.listener.server_address[1]}}})
        return self

    def __exit__(self, *_):
        self.is_over.set()
        self.listener.shutdown()
        self.listener.server_close()

    def page(self, path, authorization):
        """Returns a status and a body. A request without a token stands for one of the API server."""
        if authorization:
            user = self.api.ask("POST", "/apis/authentication.k8s.io/v1/tokenreviews", {
                "spec": {"token": authorization.split()[1]}})["status"]["user"]["username"]
            part = path.split("/")[1]
            self.judged.add(part)
            if not self.api.ask("POST", "/apis/authorization.k8s.io/v1/subjectaccessreviews", {"spec": {
                    "user": user, "resourceAttributes": {"verb": "get", "resource": "nodes", "subresource": part}}
                    })["status"]["allowed"]:
                return 403, f"Forbidden (user={user}, verb=get, resource=nodes, subresource={part})".encode()
        return 200, json.dumps(self.pages[path]()).encode()

    def end_logs(self):
        """Ends the logs that are open, after which their readers ask for the state of the pod."""
        ended, self.is_over = self.is_over, threading.Event()
        ended.set()
        return True

    def add_pod(self, name, address, port=80, **meta):
        container = {"name": "c", "image": "img:1"}
        return self.api.create(
            "v1", "Pod", name, meta,
            spec={"nodeName": "n1", "containers": [{**container, "ports": [{"name": "web", "containerPort": port}]}]},
            status={"phase": "Running", "podIP": address, "podIPs": [{"ip": address}], "containerStatuses": [
                {**container, "imageID": "", "ready": True, "restartCount": 0, "state": {"running": {}}}]})


class CollectorPod(Process):
    """Runs a Collector's file as the Collector's Helm chart does: under the name otelcol, with only `--config`, and
    with only the variables of a pod. It uses the service account of the last log_in()."""

    def __init__(self, api, folder, config, address="10.9.5.1", flags=()):
        folder = pathlib.Path(folder)
        (folder / "relay.yaml").write_text(config)
        (folder / "otelcol").symlink_to(ALLOY)
        variables = {"KUBERNETES_SERVICE_HOST": "127.0.0.1", "KUBERNETES_SERVICE_PORT": api.port,
                     "MY_POD_IP": address, "K8S_NODE_NAME": "n1", "K8S_NODE_IP": NODE_ADDRESS,
                     "OTEL_K8S_NODE_NAME": "n1", "OTEL_K8S_NODE_IP": NODE_ADDRESS, "OTEL_K8S_NAMESPACE": "d",
                     "OTEL_K8S_POD_NAME": folder.name, "OTEL_K8S_POD_IP": address}
        super().__init__(["env", "-i", "-C", folder, *(f"{name}={value}" for name, value in variables.items()),
                          folder / "otelcol", f"--config={folder}/relay.yaml", *flags], folder, "otelcol")
