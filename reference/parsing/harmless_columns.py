"""The columns that we do not read and that change no answer. ``unread_columns`` has the rule that uses them.

A name belongs here only if it is harmless in every meaning that people give it. So ``type``, ``size`` and ``number``
are missing. Case, spaces and underscores do not matter.
"""

from typing import Final

from reference.parsing.unread_columns import column_keys

_OF_ANY_TABLE: Final = column_keys(
    """
    row index idx id uid uuid name display_name title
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
    start start_time started_at end end_time ended_at finish_time finished_at completed_at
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
    state status job_state job_status phase reason started ended finished node_list node_name host hostname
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

# The public formats. These lists hold only in a file of their own format.

OF_OPENB: Final = column_keys("qos pod_phase")

OF_HELIOS: Final = column_keys("user jobname type state queue gpu_time fail_time stop_time shared_mem_per_pod")
"""With those of Acme. Their ``queue`` is the wait, and shared memory is a part of a pod's memory."""

OF_SACCT: Final = column_keys(
    """
    Account AdminComment AssocID AveCPU AveCPUFreq AveDiskRead AveDiskWrite AvePages AveRSS AveVMSize BlockID Cluster
    Comment ConsumedEnergy ConsumedEnergyRaw Container CPUTime CPUTimeRAW DBIndex DerivedExitCode ExitCode Extra
    FailedNode Flags GID Group JobName Layout Licenses MaxDiskRead MaxDiskReadNode MaxDiskReadTask MaxDiskWrite
    MaxDiskWriteNode MaxDiskWriteTask MaxPages MaxPagesNode MaxPagesTask MaxRSS MaxRSSNode MaxRSSTask MaxVMSize
    MaxVMSizeNode MaxVMSizeTask McsLabel MinCPU MinCPUNode MinCPUTask NTasks OriginalSLUID OverSubscribe Planned
    PlannedCPU PlannedCPURAW QOSRAW QOSREQ Reason ReqCPUFreq ReqCPUFreqGov ReqCPUFreqMax ReqCPUFreqMin ReqReservation
    ReservationId Reserved Restarts ResvCPU ResvCPURAW SegmentSize SLUID StdErr StdIn StdOut SubmitLine SystemComment
    SystemCPU TotalCPU TRESUsageInAve TRESUsageInMax TRESUsageInMaxNode TRESUsageInMaxTask TRESUsageInMin
    TRESUsageInMinNode TRESUsageInMinTask TRESUsageInTot TRESUsageOutAve TRESUsageOutMax TRESUsageOutMaxNode
    TRESUsageOutMaxTask TRESUsageOutMin TRESUsageOutMinNode TRESUsageOutMinTask TRESUsageOutTot UID User UserCPU WCKey
    WCKeyID WorkDir
    """
)

OF_SQUEUE: Final = column_keys(
    """
    ACCOUNT ACCRUE_TIME ACTIVE_SIBLINGS ACTIVE_SIBLINGS_RAW ADMIN_COMMENT ALLOC_NODES ALLOC_SID ARRAY_JOB_ID
    ARRAY_TASK_ID ASSOC_ID BATCH_FLAG BOARDS_PER_NODE BURST_BUFFER BURST_BUFFER_STATE CLUSTER CLUSTER_FEATURES COMMAND
    COMMENT CONTAINER CONTAINERID CONTIGUOUS CORES_PER_SOCKET CORE_SPEC CPUS CPUS_PER_TASK CPUS_PER_TRES CPU_FREQ
    CRON_JOB DEADLINE DELAY_BOOT DEPENDENCY DERIVED_EC ELIGIBLE_TIME END_TIME EXCLUSIVE EXC_NODES EXC_NODES_BY_INX
    EXEC_HOST EXIT_CODE FEATURES GRES GROUP HET_JOB_ID HET_JOB_ID_SET HET_JOB_OFFSET JOBID LAST_SCHED_EVAL LICENSES
    LICENSES_ALLOC MAX_CPUS MAX_NODES MCSLABEL MEM_PER_TRES MIN_CPUS MIN_MEMORY MIN_TMP_DISK NAME NETWORK NICE NODELIST
    NODELIST(REASON) NODES NODE_BY_INDEX NODE_INDEX NTASKS_PER_BOARD NTASKS_PER_CORE NTASKS_PER_NODE NTASKS_PER_SOCKET
    NUM_CPUS ORIGIN ORIGIN_RAW OVER_SUBSCRIBE PARTITION PENDING_TIME PREEMPT_TIME PREFER PRIORITY PROFILE QOS REASON
    REBOOT REQUEUE REQ_NODES REQ_NODES_BY_INX REQ_SWITCH RESERVATION RESERVED_PORTS RESIZE_TIME RESTART_COUNT RUNTIME
    S:C:T SCHEDNODES SEGMENT_SIZE SLUID SOCKETS_PER_BOARD SOCKETS_PER_NODE ST START_TIME STATE STDERR STDIN STDOUT
    SUBMIT_TIME SYSTEM_COMMENT TASKS THREADS_PER_CORE TIME TIME_LEFT TIME_LIMIT TIME_MIN TRES_ALLOC TRES_BIND TRES_FREQ
    TRES_PER_JOB TRES_PER_NODE TRES_PER_SOCKET TRES_PER_TASK UID USER VIABLE_SIBLINGS VIALBLE_SIBLINGS_RAW WAIT4SWITCH
    WCKEY WORK_DIR
    """
)
"""All that it prints for jobs, in its own spelling. Its field Reason shows when another keeps a job waiting."""

OF_SINFO: Final = column_keys(
    """
    ACTIVE_FEATURES ALLOCNODES AVAIL CLUSTER COMMENT CORES CPUS(A/I/O/T) CPU_LOAD DEFAULTTIME EXTRA FREE_MEM GROUPS
    JOB_SIZE MAX_CPUS_PER_NODE NODES NODES(A/I) NODES(A/I/O/T) NODE_ADDR OVERSUBSCRIBE PORT PREEMPT_MODE PRIO_JOB_FACTOR
    PRIO_TIER REASON RESERVATION ROOT S:C:T SOCKETS THREADS TIMELIMIT TIMESTAMP TMP_DISK USER WEIGHT
    """
)
