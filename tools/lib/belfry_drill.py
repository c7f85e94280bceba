"""`belfry drill` runs this file, with the path of its binary as the first argument (node/local/drill.c)."""
import sys

from rig.interpreter import require_supported_python

if __name__ == "__main__":
    require_supported_python()
    from rig.real import failover_command, installed_command
    sys.exit(failover_command.guarded("belfry drill", lambda: installed_command.main(sys.argv[1], sys.argv[2:])))
