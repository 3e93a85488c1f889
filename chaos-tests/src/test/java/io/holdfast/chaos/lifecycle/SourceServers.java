package io.holdfast.chaos.lifecycle;

import io.holdfast.chaos.vm.PrivateLibvirt;
import io.holdfast.common.Waits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The MariaDB, libvirt or WebDAV server that has a client's source, with its data in the client's folder. It ends with the cluster. */
final class SourceServers {
    private static final String WEBDAV = "127.28.3.1:8081";

    private final LiveCluster cluster;
    private @Nullable PrivateLibvirt libvirt;

    SourceServers(LiveCluster cluster) {
        this.cluster = cluster;
    }

    void start(SourceKind kind, Path folder) throws IOException {
        switch (kind) {
            case MARIADB -> startMariaDb(folder);
            case LIBVIRT -> {
                libvirt = new PrivateLibvirt(folder);
                cluster.processes.start("libvirt", _ -> libvirt.process());
                libvirt.sh("qemu-img create -f qcow2 disk.qcow2 128M");
                libvirt.define("guest", "", "disk.qcow2");
                libvirt.sh("virsh start --paused guest");
            }
            case RCLONE -> startDrive();
            case FILES, DISK, SQLITE, POSTGRES -> {}
        }
    }

    /** Tells an agent where the server is. */
    void configure(SourceKind kind, Path folder, Path agentConfig) throws IOException {
        switch (kind) {
            case MARIADB ->
                write(
                        agentConfig.resolveSibling("data/databases/mariadb.conf"),
                        "socket = " + folder.resolve("socket"));
            case LIBVIRT -> libvirt.serve(agentConfig);
            case RCLONE ->
                write(
                        agentConfig.resolveSibling("data/conf/rclone/rclone.conf"),
                        "[drive]\ntype = webdav\nvendor = owncloud\nurl = http://" + WEBDAV);
            case FILES, DISK, SQLITE, POSTGRES -> {}
        }
    }

    private static void write(Path file, String text) throws IOException {
        Files.createDirectories(file.getParent());
        Files.writeString(file, text + "\n");
    }

    private void startMariaDb(Path folder) throws IOException {
        Commands.system("chown", "mysql", folder);
        String options = "--no-defaults --user=mysql --innodb-log-file-size=16M --tmpdir=%s --datadir=%<s/data"
                .formatted(folder);
        Commands.system("sh", "-c", "mariadb-install-db " + options + " --skip-test-db");
        serve(
                "mariadb-" + folder.getFileName(),
                "mariadbd %s --socket=%s --skip-networking --log-bin=bin --binlog-format=ROW"
                        .formatted(options, folder.resolve("socket")));
        Waits.await().ignoreException(IOException.class).untilAsserted(() -> mariaDb(folder, "CREATE DATABASE crm"));
    }

    static String mariaDb(Path folder, String sql) throws IOException {
        return Commands.system("mariadb", "--no-defaults", "-NS", folder.resolve("socket"), "-e", sql);
    }

    static void guestIo(Path folder, String command) throws IOException {
        Commands.system(
                "env",
                "LIBVIRT_DEFAULT_URI=" + PrivateLibvirt.uri(folder),
                "sh",
                "-ec",
                PrivateLibvirt.io("guest", 0, command));
    }

    private void startDrive() throws IOException {
        serve(
                "webdav",
                "rclone serve webdav . --include=/drive/** --config=/dev/null --dir-cache-time=0 --addr=" + WEBDAV);
        String home = System.getProperty("holdfast.home");
        Path zip = cluster.methodPackage();
        cluster.commands
                .withoutContext("method", "keygen", "inhouse", "--dir", cluster.folder)
                .orFail();
        cluster.commands
                .withoutContext(
                        "method",
                        "sign",
                        home + "/media-agent/methods/rclone",
                        "--key",
                        cluster.folder.resolve("inhouse.key"),
                        "--out",
                        zip)
                .orFail();
        cluster.commands.must("method", "trust", cluster.folder.resolve("inhouse.pem"));
        cluster.commands.must("method", "add", zip);
    }

    private void serve(String name, String command) throws IOException {
        cluster.processes.start(name, List.of("sh", "-fc", "exec " + command), cluster.folder);
    }
}
