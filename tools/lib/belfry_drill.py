"""`belfry drill` runs this file, with the path of its binary as the first argument (node/local/drill.c)."""
import sys

if __name__ == "__main__":
    if sys.version_info < (3, 11):  # before the imports, which need it
        print(f"belfry: the drill needs Python 3.11 or later, not {sys.version.split()[0]}", file=sys.stderr)
        sys.exit(2)
    from rig.real import failover_command, installed_command
    sys.exit(failover_command.guarded("belfry drill", lambda: installed_command.main(sys.argv[1], sys.argv[2:])))
