"""The columns that we do not read and that change no answer. ``unread_columns`` has the rule that uses them.

A name belongs here only if it is harmless in every meaning that people give it. So ``type``, ``size`` and ``nodes`` are
missing. Case, spaces and underscores do not matter. The public formats list their own columns beside their readers.
"""

from __future__ import annotations

from typing import Final

from reference.parsing.unread_columns import column_keys

_OF_ANY_TABLE: Final = column_keys(
    """
    # no nr number row index idx id uid uuid name display_name title
    note notes comment comments remark remarks description desc details memo
    email e-mail contact url link ticket jira cost_center currency
    date timestamp created created_at created_by creation_time creation_timestamp updated updated_at modified
    last_updated age
    """
)

OF_JOBS: Final = _OF_ANY_TABLE | column_keys(
    """
    job job_id job_name job_uuid run_id run_name experiment experiment_id experiment_name purpose
    submitter submitted_by requester author submit_host
    command cmd args script entrypoint image container_image framework dataset model model_name checkpoint
    commit git_commit git_sha branch repo version workdir log log_path log_file output output_dir stdout stderr
    exit_code exit_status return_code result error message
    cost price gpu_hours cpu_hours gpu_time cpu_time gpu_util gpu_utilization cpu_util cpu_utilization
    arrival arrival_s arrival_ms arrival_time submit submitted submit_time submit_date submitted_at submission_time
    start started start_time started_at end ended end_time ended_at finished finish_time finished_at completed_at
    duration duration_s duration_ms runtime run_time elapsed wait wait_time queue_time
    """
)
"""Who ran what, and what came of it. A trace must have its arrival and duration, so further times only repeat those."""

OF_TENANTS: Final = column_keys(
    "user username user_id owner team group project account department organization org tenant lab namespace"
)
"""These are harmless unless the cluster has queues to choose from, and the table does not name them."""

OF_WAITING_JOBS: Final = column_keys("requested_s requested_ms time_limit walltime")
"""One placement does not look at time. In a simulation, a limit decides what may be backfilled."""

OF_LOGS: Final = column_keys(
    """
    state status job_state job_status phase reason node_list node_name host hostname
    policy seed start_ms end_ms wait_ms queued_ms completion_ms bounded_slowdown restarts preemptions
    """
)
"""How and where a job once ran, which a simulation decides anew. The second line is what ``--jobs-csv`` writes."""

OF_RANKS: Final = column_keys("priority priority_class qos")
"""These are harmless if all jobs have the same value."""

OF_NODES: Final = _OF_ANY_TABLE | column_keys(
    """
    sn serial serial_number asset_tag node_id ip address ip_address internal_ip external_ip mac
    rack row room hall block switch leaf spine zone availability_zone region site location datacenter dc
    topology.kubernetes.io/zone topology.kubernetes.io/region kubernetes.io/hostname nvidia.com/gpu.product
    vendor manufacturer instance_type cpu_model cpu_type arch architecture os os_image kernel kernel_version version
    container_runtime driver driver_version cuda cuda_version gpu_driver gpu_vendor gpu_arch gpu_generation
    gpu_memory gpu_mem gpu_memory_gb gpu_memory_gib vram vram_gb cost price purchased warranty
    """
)
"""Where a node stands, and what it is made of. Each stays a label, which a job may select."""

OF_POOLS: Final = column_keys("pool node_pool node_group partition cluster")
"""These are harmless if the rows are plainly single nodes. Otherwise a row may add up a whole pool."""
