package io.holdfast.agent.database;

import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.ExternalProgram;
import io.holdfast.agent.stream.RunningProgram;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Confines the programs that load a dump for a test: a dump is code, and at DR it is another machine's (ADR 39). They run as an
 * unused user, in namespaces without a network, and see the installed software and one scratch folder. The kernel ends them all
 * when this is closed, or the agent dies.
 */
final class ScratchSandbox implements AutoCloseable {
    /** In a range that neither the distributions nor systemd hand out. */
    private static final String SANDBOX_UID = "65530";

    /** The first process of the namespaces. Arguments: scratch folder, user, further folders of programs. */
    private static final String INIT_SCRIPT = """
            umask 022
            read -r pid _ </proc/self/stat
            root=$1/root work=$1/work user=$2
            shift 2
            mount --make-rprivate /
            install -d -o "$user" "$work" "$work/tmp"
            mkdir "$root"
            mount -t tmpfs -o size=512m,mode=755 scratch "$root"
            mkdir "$root/etc" "$root/dev" "$root/proc" "$root/tmp"
            mkdir -m 1777 "$root/dev/shm"
            mount --bind "$work/tmp" "$root/tmp"
            mount -t proc proc "$root/proc"
            for path in /usr /bin /sbin /lib /lib64 /etc/alternatives /etc/ld.so.cache /dev/null /dev/zero /dev/urandom "$work" "$@"; do
              if [ -d "$path" ]; then mkdir -p "$root$path"; elif [ -e "$path" ]; then : >"$root$path"; else continue; fi
              mount --rbind "$path" "$root$path"
            done
            echo "scratch:x:$user:$user::/tmp:/bin/false" >"$root/etc/passwd"
            exec chroot "$root" sh -c "echo $pid; read -r _; exit 0"
            """;

    private final RunningProgram initProcess;
    private final DatabaseConnectionConfig server;
    private final Path workFolder;

    /** @param configured the real server, of which only the programs are used */
    ScratchSandbox(DatabaseConnectionConfig configured, ScratchFolder folder, JobMonitor monitor) throws IOException {
        // The installation around the programs, with their libraries; never the whole file system.
        List<String> installation = configured
                .get("programs")
                .map(programs -> Path.of(programs).normalize())
                .filter(programs -> programs.getNameCount() > 1)
                .map(programs -> String.valueOf(programs.getParent()))
                .stream()
                .toList();
        String nsenter = ExternalProgram.of("nsenter").executable().toString();
        String setpriv = ExternalProgram.of("setpriv").executable().toString();
        workFolder = folder.path().resolve("work");
        initProcess = ExternalProgram.of(
                        "unshare",
                        "--fork",
                        "--pid",
                        "--mount",
                        "--net",
                        "--ipc",
                        "sh",
                        "-ec",
                        INIT_SCRIPT,
                        "sh",
                        folder.path().toString(),
                        SANDBOX_UID)
                .and(installation)
                .start(RestoreUndoLog.uncancellableMonitor(monitor));
        server = configured.sandboxed(List.of(
                nsenter,
                "--target=" + initProcess.readLine(),
                "--pid",
                "--mount",
                "--net",
                "--ipc",
                "--root",
                "--wd",
                "--",
                setpriv,
                "--reuid=" + SANDBOX_UID,
                "--regid=" + SANDBOX_UID,
                "--clear-groups",
                "--no-new-privs",
                "--",
                "setsid"));
    }

    /** Returns settings that run every program inside the sandbox. */
    DatabaseConnectionConfig server() {
        return server;
    }

    /** Returns the writable folder, which has the same path inside and outside. */
    Path workFolder() {
        return workFolder;
    }

    @Override
    public void close() throws IOException {
        initProcess.finish();
    }
}
