"""Prints the state of a Ray cluster as one line of JSON. It runs in the user's Python, so it imports only Ray.

It never calls ``ray.init``, which would register a job. Every field is copied by name, so runtime environments,
arguments and error messages stay in the cluster.
"""

import importlib
import json
import socket
import sys
from pathlib import Path
from typing import Any

_NODE = (
    "node_id instance_id ray_node_type_name available_resources total_resources dynamic_labels labels status "
    "idle_duration_ms"
)
_DEMAND = "pending_resource_requests pending_gang_resource_requests cluster_resource_constraints"
_LAUNCH = "ray_node_type_name instance_id count"


def _only(mapping: dict[str, Any], keys: str) -> dict[str, Any]:
    return {key: mapping[key] for key in keys.split() if key in mapping}


def _as_dict(message: Any) -> dict[str, Any]:
    convert = importlib.import_module("google.protobuf.json_format").MessageToDict
    return dict(convert(message, preserving_proto_field_name=True))


def _status(client: Any) -> dict[str, Any]:
    messages = importlib.import_module("ray.core.generated.autoscaler_pb2")
    reply = _as_dict(messages.GetClusterStatusReply.FromString(client.get_cluster_status()))
    state, launches = reply.get("cluster_resource_state", {}), reply.get("autoscaling_state", {})
    nodes = [_only(each, _NODE) for each in state.get("node_states", []) if each.get("status") != "DEAD"]
    parts = ("pending_instance_requests", "pending_instances")
    return {
        "cluster_resource_state": {"node_states": nodes, **_only(state, _DEMAND)},
        "autoscaling_state": {part: [_only(each, _LAUNCH) for each in launches.get(part, [])] for part in parts},
    }


def _tables(raylet: Any, client: Any, address: str) -> dict[str, Any]:
    """Return the rows of the placement groups and the detached actors, as ``ray list`` has them."""
    messages = importlib.import_module("ray.core.generated.gcs_pb2")
    if hasattr(raylet.GcsClientOptions, "create"):
        options = raylet.GcsClientOptions.create(address, client.cluster_id.hex(), False, False)
    else:
        options = raylet.GcsClientOptions.from_gcs_address(address)
    accessor = raylet.GlobalStateAccessor(options)
    accessor.connect()
    groups, actors = [], []
    for each in map(messages.PlacementGroupTableData.FromString, accessor.get_placement_group_table()):
        if (state := messages.PlacementGroupTableData.PlacementGroupState.Name(each.state)) != "REMOVED":
            key = each.placement_group_id.hex()
            groups.append(
                {"placement_group_id": key, "name": each.name, "state": state, "is_detached": each.is_detached}
            )
    for each in map(messages.ActorTableData.FromString, accessor.get_actor_table(None, "ALIVE")):
        if each.is_detached:
            row = {"actor_id": each.actor_id.hex(), "state": "ALIVE", "is_detached": True, "name": each.name}
            actors.append({**row, "node_id": each.node_id.hex(), "required_resources": dict(each.required_resources)})
    return {"placement_groups": groups, "actors": actors}


def _config_file(session: str) -> str:
    """Return the file of this cluster's autoscaler, if that runs here. Its log folder names the session."""
    for process in importlib.import_module("psutil").process_iter(["cmdline"]):  # Ray bundles it
        flags = dict(word.partition("=")[::2] for word in process.info["cmdline"] or ())
        if flags.get("--autoscaling-config") and session and session in Path(flags.get("--logs-dir", "")).parts:
            path = Path(flags["--autoscaling-config"]).expanduser()
            return str(path if path.is_absolute() else Path(process.cwd(), path))
    return ""


def main(address: str) -> int:
    """Print the state. Return 3 if Ray is not installed."""
    sys.path[:] = filter(None, sys.path)  # a folder named ray in the working directory is not Ray
    try:
        ray, raylet = importlib.import_module("ray"), importlib.import_module("ray._raylet")
    except ImportError:
        return 3
    if address == "auto":
        address = importlib.import_module("ray._private.services").canonicalize_bootstrap_address_or_die(address)
    host, _, port = address.rpartition(":")
    try:  # Ray's client would retry for minutes
        socket.create_connection((host.strip("[]"), int(port)), 15).close()
    except (OSError, OverflowError) as error:
        sys.exit(str(error))
    client = raylet.GcsClient(address=address)
    session = (client.internal_kv_get(b"session_name", b"session") or b"").decode()
    found = {"ray_version": ray.__version__, "status": _status(client), "config_file": _config_file(session)}
    sys.stdout.write("\n" + json.dumps({**found, **_tables(raylet, client, address)}) + "\n")
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1]))
