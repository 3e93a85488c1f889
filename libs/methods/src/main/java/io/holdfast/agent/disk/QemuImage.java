package io.holdfast.agent.disk;

import io.holdfast.agent.nbd.NbdClient;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.ExternalProgram;
import io.holdfast.agent.stream.RunningProgram;
import io.holdfast.standard.Json;
import io.holdfast.standard.JsonView;
import java.io.IOException;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;

/**
 * An image file, read and written by QEMU's tools. The format is always named: a guest can write a header into its raw disk.
 *
 * @param path absolute, so that it is taken for neither an option nor a protocol
 */
record QemuImage(Path path, String format) {
    static final String RAW_FORMAT = "raw";
    static final String QCOW2 = "qcow2";

    /** Work on an open image. */
    interface Use {
        void accept(NbdClient disk) throws IOException;
    }

    /** What an overlay reads where it has not been written, named by a path or an NBD URI. */
    record Backing(String name, String format) {}

    /** Refuses a format whose programs are not installed. */
    static void requirePrograms(String format) throws JobFailed {
        if (!format.equals(RAW_FORMAT)) {
            var _ = ExternalProgram.of("qemu-img").executable();
            var _ = ExternalProgram.of("qemu-nbd").executable();
        }
    }

    void create(long size, JobMonitor monitor) throws IOException {
        ExternalProgram.of("qemu-img", "create", "-q", "-f", format, path.toString(), "" + size)
                .runForText(monitor, "");
    }

    /** Creates a qcow2 overlay without opening its backing file. */
    void createOverlay(long size, Backing backing, JobMonitor monitor) throws IOException {
        ExternalProgram.of("qemu-img", "create", "-q", "-f", format, "-u", "-b", backing.name())
                .and("-F", backing.format(), path.toString(), "" + size)
                .runForText(monitor, "");
    }

    /** Whether it can store a dirty bitmap, which only qcow2 of version 3 does. */
    boolean canTrackChanges(JobMonitor monitor) throws IOException {
        return format.equals(QCOW2) && !formatDetails(monitor).string("compat").equals("0.10");
    }

    /** The names of the dirty bitmaps that are stored in a qcow2 file. */
    List<String> bitmaps(JobMonitor monitor) throws IOException {
        return formatDetails(monitor).optional("bitmaps").map(JsonView::list).orElse(List.of()).stream()
                .map(bitmap -> bitmap.string("name"))
                .toList();
    }

    /** Whether a bitmap has recorded every write to an image that is closed. One that a crash has left in use has not. */
    boolean hasIntactBitmap(String name, JobMonitor monitor) throws IOException {
        return formatDetails(monitor).optional("bitmaps").map(JsonView::list).orElse(List.of()).stream()
                .filter(bitmap -> bitmap.string("name").equals(name))
                .anyMatch(bitmap -> bitmap.list("flags").stream()
                        .map(JsonView::string)
                        .toList()
                        .equals(List.of("auto")));
    }

    /** The {@link #backingChain}, and the external data files of its images. */
    List<Path> allFiles(JobMonitor monitor) throws IOException {
        List<Path> files = new ArrayList<>();
        for (JsonView image : info(monitor, "--backing-chain").list()) {
            files.add(Path.of(image.string("filename")));
            image.optional("format-specific")
                    .flatMap(specific -> specific.get("data").optional("data-file"))
                    .ifPresent(file -> files.add(Path.of(file.string())));
        }
        return files;
    }

    /** This image and its backing files. */
    List<Path> backingChain(JobMonitor monitor) throws IOException {
        if (format.equals(RAW_FORMAT)) {
            return List.of(path);
        }
        return info(monitor, "--backing-chain").list().stream()
                .map(image -> Path.of(image.string("filename")))
                .toList();
    }

    /** Cannot be cancelled, because it modifies a guest's image. */
    void removeBitmap(String name) throws IOException {
        ExternalProgram.of("qemu-img", "bitmap", "--remove", "-f", format, path.toString(), name)
                .runForText(new JobMonitor((_, _, _) -> {}), "");
    }

    private JsonView formatDetails(JobMonitor monitor) throws IOException {
        return info(monitor).get("format-specific").get("data");
    }

    private JsonView info(JobMonitor monitor, String... options) throws IOException {
        ExternalProgram info = ExternalProgram.of("qemu-img", "info", "-U", "--output=json");
        String text = info.and(options).and("-f", format, path.toString()).runForText(monitor, "");
        return new JsonView(Json.parse(text), "qemu-img info");
    }

    /** QEMU's image lock refuses an image that a guest has open, and keeps one from starting meanwhile. */
    void read(JobMonitor monitor, Use action) throws IOException {
        serve(List.of("--read-only", "--format=" + format, path.toString()), Optional.empty(), monitor, action);
    }

    /** Reads without a lock, so that the guest can start meanwhile. The caller must notice writes. */
    void readUnlocked(Optional<String> bitmap, JobMonitor monitor, Use action) throws IOException {
        List<String> arguments = new ArrayList<>(List.of("--read-only", "--image-opts"));
        bitmap.ifPresent(name -> arguments.add("--bitmap=" + name));
        arguments.add("driver=%s,force-share=on,file.driver=file,file.filename=%s"
                .formatted(format, path.toString().replace(",", ",,")));
        serve(arguments, bitmap, monitor, action);
    }

    void write(JobMonitor monitor, Use action) throws IOException {
        serve(List.of("--cache=writeback", "--format=" + format, path.toString()), Optional.empty(), monitor, disk -> {
            action.accept(disk);
            disk.flush();
        });
    }

    private void serve(List<String> arguments, Optional<String> bitmap, JobMonitor monitor, Use action)
            throws IOException {
        Path folder = Files.createTempDirectory("holdfast-nbd-");
        Path socket = folder.resolve("socket");
        try (RunningProgram server = ExternalProgram.of("qemu-nbd", "--socket=" + socket)
                .and(arguments)
                .start(monitor)) {
            try (NbdClient disk = connect(server, socket, bitmap, monitor)) {
                action.accept(disk);
            }
            server.finish(); // qemu-nbd exits when its only client disconnects
        } finally {
            Files.deleteIfExists(socket);
            Files.delete(folder);
        }
    }

    private NbdClient connect(RunningProgram server, Path socket, Optional<String> bitmap, JobMonitor monitor)
            throws IOException {
        while (server.isAlive()) {
            monitor.checkCancelled();
            try {
                return NbdClient.connect(socket, "", path.toString(), bitmap);
            } catch (SocketException notYet) {
                LockSupport.parkNanos(Duration.ofMillis(10).toNanos());
            } catch (IOException e) {
                server.finish(); // throws with qemu-nbd's own error
                throw e;
            }
        }
        server.finish();
        throw new JobFailed("qemu-nbd has ended without serving " + path);
    }
}
