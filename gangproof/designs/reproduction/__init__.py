"""`check --manifests`: turns a counterexample into input for a real scheduler, and tries it on the reference scheduler.

`runs` replays the counterexample on the bundled spec as its scheduler ships, which finds any step that needs another
design. The scenes of that run give the objects, the order of the inputs and the fault. A `RunTranslation` adds only
what a picture does not show, such as the scheduler's configuration. `trial` sees nothing of the spec but the fault and
the order, and reads the cluster from the written files.
"""
