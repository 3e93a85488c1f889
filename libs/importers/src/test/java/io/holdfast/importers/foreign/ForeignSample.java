package io.holdfast.importers.foreign;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.holdfast.chunk.FileAttributes;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.Timestamp;
import io.holdfast.importers.ForeignBackup;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** A folder with every kind of entry, for the real programs to back up. */
final class ForeignSample {
    /** user::rwx, user:54321:r-x, group::r-x, group:54322:r--, mask::r-x, other::--- */
    static final String ACL =
            "0200000001000700ffffffff0200050031d4000004000500ffffffff0800040032d4000010000500ffffffff20000000ffffffff";

    private ForeignSample() {}

    static String shell(Path folder, Map<String, String> environment, String script) throws IOException {
        ForeignProgram bash = new ForeignProgram(List.of("bash", "-ec"), environment, "the sample", script);
        try (InputStream output = bash.start("cd \"$0\"\n" + script, folder.toString())) {
            return new String(output.readAllBytes(), ISO_8859_1);
        }
    }

    /** Creates it as {@code source}. Needs root, and setfattr. */
    static void create(Path folder) throws IOException {
        shell(folder, Map.of("ACL", ACL), """
                mkdir -p source/{folder,empty1,empty2}; cd source
                printf content > file; ln file folder/link; : > empty
                chown 1:4000000000 file; chmod 6751 file; chmod 1777 empty1
                setfattr -n user.binary -v 0x00ff0a file; setfattr -n user.empty file
                setfattr -n system.posix_acl_access -v 0x$ACL folder
                setfattr -n system.posix_acl_default -v 0x$ACL empty2
                touch -d @1500000000.987654321 file; touch -d @-1.25 empty; touch -d @10000000000.5 empty1
                printf odd > $'odd\\xff\\n"%s'; ln -s file symlink; ln -s $'to\\xff' odd-link
                mkfifo fifo; ln fifo $'folder/fifo\\xfe\\n\\\\\\xc3\\xa9\\xc2\\xa0'
                mknod folder/char c 1 3; mknod block b 259 300
                """);
    }

    /** Checks all but extreme times and the target of {@code odd-link}, which not every program stores. */
    static void verify(CollectedEntries read, String prefix) {
        var file = read.get(prefix + "file");
        assertThat(file.data()).isEqualTo("content");
        assertThat(file.attributes())
                .isEqualTo(new FileAttributes(
                        06751,
                        1,
                        (int) 4_000_000_000L,
                        "daemon",
                        "",
                        new Timestamp(1_500_000_000, 987_654_321),
                        0,
                        new TreeMap<>(Map.of("user.binary", new byte[] {0, -1, 10}, "user.empty", new byte[0]))));
        assertThat(read.get(prefix + "folder/link")).isSameAs(file);
        assertThat(read.get(prefix + "empty").data()).isEmpty();
        assertThat(read.get(prefix + "empty1").attributes().mode()).isEqualTo(01777);
        assertThat(read.get(prefix + "folder").xattrs()).isEqualTo(Map.of("system.posix_acl_access", ACL));
        assertThat(read.get(prefix + "empty2").xattrs()).isEqualTo(Map.of("system.posix_acl_default", ACL));
        assertThat(read.get(prefix + "odd\377\n\"%s").data()).isEqualTo("odd");
        assertThat(read.get(prefix + "symlink").data()).isEqualTo("file");
        assertThat(read.get(prefix + "fifo").type()).isEqualTo(ManifestEntry.Type.FIFO);
        assertThat(read.get(prefix + "folder/fifo\376\n\\\303\251\302\240")).isSameAs(read.get(prefix + "fifo"));
        assertThat(read.get(prefix + "folder/char").type()).isEqualTo(ManifestEntry.Type.CHARACTER_DEVICE);
        assertThat(read.get(prefix + "block").type()).isEqualTo(ManifestEntry.Type.BLOCK_DEVICE);
        assertThat(read.get(prefix + "block").device()).isEqualTo(0x11032c);
        assertThat(read.entries.keySet())
                .filteredOn(path -> path.startsWith(prefix) && !path.equals("."))
                .hasSize(13);
    }

    static String repositoryChecksums(Path folder) throws IOException {
        return shell(folder, Map.of(), "find repository -type f -exec sha256sum {} + | sort");
    }

    /** Checks that no program is left running when the sink fails on the file {@code rejected}. */
    static void verifyStops(ForeignBackup backup) {
        List<ProcessHandle> before = ProcessHandle.current().children().toList();
        assertThatIOException().isThrownBy(() -> CollectedEntries.of(backup)).withMessage("The sink is full");
        assertThat(ProcessHandle.current().children().toList()).isSubsetOf(before);
    }
}
