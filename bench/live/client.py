"""A small Kubernetes client for the test bed's own API server."""

import http.client
import json
import re
import ssl
import threading
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

import urllib3

from bench.peers.kubernetes.control_plane import ApiError

Object = dict[str, Any]


def until[T](condition: Callable[[], T], what: str, seconds: float = 120) -> T:
    """Poll until `condition` returns a true value without an API or connection error."""
    deadline, problem = time.monotonic() + seconds, ""
    while time.monotonic() < deadline:
        try:
            if result := condition():
                return result
        except (ApiError, OSError, urllib3.exceptions.HTTPError) as error:
            problem = f": {error}"
        time.sleep(0.5)
    raise TimeoutError(f"waited {seconds:g} s for {what}{problem}")


def make(api_version: str, kind: str, name: str, namespace: str | None = None, **fields: Any) -> Object:
    """Return an object. `labels` and `annotations` go into its metadata."""
    metadata = {"name": name, "namespace": namespace} | {
        key: fields.pop(key, None) for key in ("labels", "annotations")
    }
    return {"apiVersion": api_version, "kind": kind, "metadata": {k: v for k, v in metadata.items() if v}, **fields}


def collection(api_version: str, kind: str, namespace: str | None = None) -> str:
    """Return the path of the objects of a kind."""
    plural = re.sub("y$", "ie", kind.lower()) + ("es" if kind.endswith("s") else "s")
    scope = f"/namespaces/{namespace}" if namespace else ""
    return f"/{'apis' if '/' in api_version else 'api'}/{api_version}{scope}/{plural}"


def path_of(obj: Object) -> str:
    """Return the path of an object."""
    metadata = obj["metadata"]
    return f"{collection(obj['apiVersion'], obj['kind'], metadata.get('namespace'))}/{metadata['name']}"


class Client:
    """Calls the API as the user of a kubeconfig. Threads may share it."""

    def __init__(self, kubeconfig: Path) -> None:
        config = json.loads(kubeconfig.read_text())
        cluster = config["clusters"][0]["cluster"]
        context = ssl.create_default_context(cafile=cluster["certificate-authority"])
        self._pool = urllib3.connection_from_url(cluster["server"], ssl_context=context, maxsize=8, retries=False)
        self._headers = {"Authorization": f"Bearer {config['users'][0]['user']['token']}"}

    def request(self, method: str, path: str, body: Any = None) -> Any:
        """Return the decoded answer. PATCH is a JSON merge patch, but a strategic one for the status of a pod.

        That keeps the conditions which others have set, such as DisruptionTarget, as a kubelet does.
        """
        merge = "strategic-merge" if re.search("/pods/[^/]+/status$", path) else "merge"
        content = f"application/{merge}-patch+json" if method == "PATCH" else "application/json"
        data = None if body is None else json.dumps(body)
        response = self._pool.urlopen(method, path, data, self._headers | {"Content-Type": content}, timeout=120)
        if response.status >= 400:
            raise ApiError(response.status, response.data.decode())
        return json.loads(response.data)

    def create(self, obj: Object) -> Any:
        return self.request("POST", path_of(obj).rpartition("/")[0], obj)

    def list(self, path: str) -> list[Object]:
        """Return the items of a collection as `kubectl get` prints them."""
        answer = self.request("GET", path)
        kind = {"apiVersion": answer["apiVersion"], "kind": answer["kind"].removesuffix("List")}
        for item in answer["items"]:
            item["metadata"].pop("managedFields", None)
        return [kind | item for item in answer["items"]]

    def if_present(self, method: str, path: str, body: Any = None) -> None:
        """Send a request about an object that may be gone or replaced by now."""
        try:
            self.request(method, path, body)
        except ApiError as error:
            if error.status not in (404, 409):
                raise

    def watch(self, path: str, handle: Callable[[str, Object], None]) -> threading.Thread:
        """Call `handle` with the type and object of each event, in a thread that ends with the server."""

        def run() -> None:
            url = f"{path}?watch=true&resourceVersion=0&timeoutSeconds=86400"
            response = self._pool.urlopen("GET", url, headers=self._headers, preload_content=False, timeout=None)
            rest = b""
            try:
                for chunk in response.read_chunked():
                    *lines, rest = (rest + chunk).split(b"\n")
                    for event in map(json.loads, lines):
                        handle(event["type"], event["object"])
            except urllib3.exceptions.HTTPError, http.client.HTTPException:
                return

        thread = threading.Thread(target=run, daemon=True)
        thread.start()
        return thread
