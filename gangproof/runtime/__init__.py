"""What every part of gangproof needs from the process that it runs in: errors, files, time limits and Ctrl-C.

The same engine runs in a command, a test and a notebook, and should not have to know which. So it states what has
happened, and this package decides what that means there. For example, a reader raises a `UserError` about line 3 of
jobs.csv. A command prints that as one line and exits with 2, and a notebook shows it without our traceback.

Every other package of the project may import this one, which therefore imports none of them.

    errors, arguments                 the exceptions for bad input, and the checks of common options; begin here
    diagnostic                        a warning with a code and a place
    display_names                     show a gang with a generated name by the name of its owner
    files, streams                    whether an output may replace a file, and what may be printed on a terminal
    code_cache                        keep compiled code between runs
    deadline, interrupts, progress    limit, stop and show long work
    parallel, forks, capacity         spread a search over the CPUs that this process may use
    workers, backends                 run a sweep in other processes, or on a Ray or Dask cluster
    user_files, imports, cells        load a user's file, and notice when it or a notebook's cell has changed
    user_modules                      name that file, so that the workers of its process pool can import it
    hangs                             tell a hang of a user's code from a pause of the machine
    signatures                        read the parameters of a user's function
    owners, shared_names              tell a user's code from ours, even if their packages have the same name
"""
