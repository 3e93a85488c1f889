package io.holdfast.chaos.bench;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.holdfast.chaos.vm.PrivateLibvirt;
import io.holdfast.drill.process.CliDriver;
import io.holdfast.drill.process.ClusterProcesses;
import io.holdfast.drill.process.ProgramCommandLines;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A machine that can run the shop. Its programs share the mount and process namespaces of its libvirt, so all of them end with
 * that, and each machine has its own folder {@code disk} at the same path {@code srv}.
 */
final class ShopMachine {

    static final List<String> CLIENTS = List.of("db1", "web1", "host1");
    static final String URL = "http://127.0.0.1:8080/";
    static final Path GUEST =
            Path.of(System.getenv().getOrDefault("HOLDFAST_TEST_PROGRAMS", "/opt/holdfast-test"), "guest");

    final PrivateLibvirt libvirt;
    private final String name;
    private final ClusterProcesses processes;
    private final Path srv;
    private final List<String> enter;

    /** Starts a machine, with the disk that it had before, if any. */
    ShopMachine(Path folder, String name, ClusterProcesses processes) throws IOException {
        this.name = name;
        this.processes = processes;
        this.srv = Files.createDirectories(folder.resolve("srv"));
        this.libvirt = new PrivateLibvirt(folder.resolve(name));
        processes.start(name, _ -> libvirt.process());
        long init = libvirt.process().children().findFirst().orElseThrow().pid();
        this.enter = List.of("nsenter", "--target", "" + init, "--mount", "--pid", "--wdns=" + libvirt.folder());
        Files.writeString(libvirt.folder().resolve("app"), hookProgram(srv));
        sh("""
                install -d -o postgres disk/pg; mount --bind disk %s; mount -t tmpfs private /dev/shm
                for client in %s; do install -D app hooks/$client/app; echo $client >hooks/$client/role; done
                """.formatted(srv, String.join(" ", CLIENTS)));
    }

    /** One program for all hooks. The file {@code role} beside it names the client. */
    private static String hookProgram(Path srv) {
        return """
        #!/bin/bash
        set -e
        role=$(<"${0%%/*}/role"); cd %s
        pg() { runuser -u postgres -- "$(ls -dv /usr/lib/postgresql/*/bin | tail -1)/pg_ctl" -s -D pg/data -l pg/log "$@"; }
        case $role-$HOLDFAST_ACTION in
            db1-start) pg status >/dev/null || pg start ;;
            db1-shutdown) ! pg status >/dev/null || pg stop ;;
            web1-start) [ -e /run/web ] || { setsid %s/bin/jwebserver -p 8080 -d "$PWD/www" -o none &>/dev/null & echo $! >/run/web; } ;;
            web1-stop) [ ! -e /run/web ] || { kill "$(</run/web)"; rm /run/web; } ;;
        esac
        """.formatted(srv, System.getProperty("java.home"));
    }

    /** Runs a script on the machine, where {@code psql} and {@code virsh} reach its own servers. */
    @CanIgnoreReturnValue
    String sh(String script) throws IOException {
        return libvirt.sh(String.join(" ", enter)
                + " bash -ec "
                + CliDriver.shellQuote("export PGHOST=%s/pg PGPORT=5432 PGUSER=postgres PGDATABASE=postgres\n%s"
                        .formatted(srv, script)));
    }

    @CanIgnoreReturnValue
    String sql(String statement) throws IOException {
        return sh("psql -XqAt -v ON_ERROR_STOP=1 -c " + CliDriver.shellQuote(statement));
    }

    /** Runs a hook as a plan would. */
    void hook(String client, String action) throws IOException {
        sh("HOLDFAST_ACTION=%s $PWD/hooks/%s/app".formatted(action, client));
    }

    void startAgents(ProgramCommandLines programs) throws IOException {
        for (String client : CLIENTS) {
            String agent = client + "-" + name;
            libvirt.serve(programs.agentConfig(agent));
            sh("""
                    data=%s; mkdir -p $data/hooks; cp hooks/%s/* $data/hooks
                    printf 'socket = %%s\\nscratch = %%s\\n' $PGHOST $PGHOST | install -D -m 600 /dev/stdin $data/databases/postgres.conf
                    """.formatted(programs.agentConfig(agent).resolveSibling("data"), client));
            List<String> command = new ArrayList<>(enter);
            command.addAll(programs.agent(agent));
            processes.start(agent, command, libvirt.folder());
        }
    }

    /** Also ends the programs that they have started for a backup. */
    void killAgents() {
        for (String client : CLIENTS) {
            processes.get(client + "-" + name).process().descendants().toList().forEach(ProcessHandle::destroyForcibly);
        }
    }

    /** Defines the guest with the images {@code root.qcow2} and {@code data.qcow2}. */
    void defineGuest() throws IOException {
        libvirt.define(
                "cart",
                "<kernel>%1$s/vmlinuz</kernel><initrd>%1$s/initrd</initrd><cmdline>quiet no_timer_check panic=-1</cmdline>"
                        .formatted(GUEST),
                "root.qcow2",
                "data.qcow2");
    }

    /** The image of one of the guest's disks, or nothing if there is no guest. */
    String image(String disk) throws IOException {
        return libvirt.sh("virsh -q domblklist cart 2>/dev/null | awk '$1 == \"%s\" {print $2}'".formatted(disk));
    }

    /** The host name in which the guest reports its boots and its damaged files, or nothing until it has booted. */
    String guestReport() throws IOException {
        return libvirt.sh("virsh domhostname cart --source agent 2>/dev/null || true");
    }

    /** As a power failure. */
    void kill() throws IOException, InterruptedException {
        processes.kill(List.of(name));
    }
}
