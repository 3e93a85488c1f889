package io.holdfast.chaos.feature;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The real command reads backups without an agent: through a node, and from a copy of a store's disk. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ExtractIT {
    private static final String PASSPHRASE = " --passphrase-file passphrase ";
    private static final String DISK = " --store sample/store" + PASSPHRASE;

    private SmallCluster cluster;
    private UUID first;

    @BeforeAll
    void backUpTwiceAndLoseTheAgents() throws Exception {
        cluster = SmallCluster.oneSite();
        sh(0, "rm -r source; $KIT/make-tree source; $KIT/check --describe source >first.json");
        first = cluster.backup();
        sh(0, "cd source; echo edited >>docs/note.txt; rm many/0007; echo new >docs/new; chmod 600 many/0008");
        sh(0, "$KIT/check --describe source >second.json");
        UUID second = cluster.backup();
        cluster.processes.kill(List.of("agent-crit-local", "agent-crit-dr"));
        sh(0, "mkdir sample; cp -a passphrase cluster/nodes/l1/data/store sample");
        sh(
                0,
                "echo \"{\\\"%s\\\": $(<first.json), \\\"%s\\\": $(<second.json)}\" >sample/expected.json"
                        .formatted(first, second));
    }

    @AfterAll
    void stop() throws IOException {
        cluster.close();
    }

    private String sh(int exit, String script) throws Exception {
        return ClusterShell.run(cluster, exit, script);
    }

    @Test
    @Tag("gate")
    void oneCommandBringsAFileBackFromABareDisk() throws Exception {
        sh(0, "mkdir here; HOLDFAST_CONTEXT=none holdfast extract crit:$S/docs/note.txt --target here" + DISK);
        assertThat(cluster.folder.resolve("here/note.txt"))
                .hasSameBinaryContentAs(cluster.source.resolve("docs/note.txt"));
        assertThat(sh(0, "holdfast ls crit:$S/docs" + DISK)).contains("-rw-------", "docs/note.txt");
        assertThat(sh(0, "holdfast cat crit:$S/docs/new --json" + DISK)).contains("\"base64\" : \"bmV3Cg==\"");
        assertThat(sh(1, "holdfast extract crit:$S/docs/none --target here" + DISK))
                .contains("docs/none is not in backup");
    }

    Stream<Path> samples() throws IOException {
        try (Stream<Path> files = Files.list(Path.of("../standard/kit/samples").toRealPath())) {
            List<Path> frozen = files.sorted().toList();
            assertThat(frozen)
                    .extracting(file -> file.getFileName().toString())
                    .contains("whole.tar.xz", "damaged.tar.xz");
            return Stream.concat(Stream.of(Path.of("sample")), frozen.stream());
        }
    }

    @ParameterizedTest
    @MethodSource("samples")
    void bothReadersPassTheKitAndANewStore(Path sample) throws Exception {
        for (String reader : List.of("$KIT/holdfast-reader", "/usr/bin/python3 $KIT/../reader.py")) {
            assertThat(sh(0, "$KIT/check --sample '" + sample + "' -- " + reader))
                    .contains(sample.getFileName() + ": passed");
        }
    }

    @Test
    void theOmissionsOfAFrozenBackupAreReported() throws Exception {
        sh(0, "mkdir frozen; tar -xf $KIT/samples/omissions.tar.xz -C frozen");
        String from = " --store frozen/store --passphrase-file frozen/passphrase --target drive";
        // The sample has no cluster state, so the refusal names the id.
        String id = sh(3, "holdfast extract office" + from).replaceAll("(?s).*name its id: ([-0-9a-f]+).*", "$1");
        assertThat(sh(6, "holdfast extract " + id + from)).contains("incomplete at /rclone:/drive:/refused");
    }

    @Test
    @Tag("gate")
    void aMountEqualsTheSource() throws Exception {
        sh(0, """
                mkdir mnt
                holdfast mount mnt %s & mount=$!
                trap 'umount -l mnt 2>/dev/null || true' EXIT
                until [ -d mnt/crit ]; do kill -0 $mount; sleep 0.2; done
                shown=mnt/crit/latest$S
                cmp <(tail -c 100000 $shown/large) <(tail -c 100000 source/large)
                diff -r --no-dereference -x pipe -x 'latin-1*' source $shown
                cmp "$shown/odd names/latin-1 \\\\xe9" source/odd*/latin-1*
                test -p $shown/pipe
                for tree in source $shown; do (cd $tree; stat -c '%%n %%a %%u %%y' docs/* link; getfattr -d docs/note.txt) >stat-${#tree}; done
                cmp stat-*
                [ $(ls mnt/crit | wc -l) = 3 ]
                touch $shown/new && exit 1
                umount mnt
                wait $mount
                """.formatted(DISK));
    }

    @Test
    void aNodePassesFramesOnAndAuditsIt() throws Exception {
        sh(0, "holdfast cat crit:$S/docs/report.txt" + PASSPHRASE + "| cmp - source/docs/report.txt");
        assertThat(sh(0, "holdfast diff crit" + PASSPHRASE).replace(cluster.source.toString(), ""))
                .contains(
                        "+  /docs/new\nM  /docs/note.txt\n-  /many/0007\n1 added (4 B), 1 removed (7 B), 1 changed (37 B), 3 with");
        assertThat(sh(0, "holdfast ls --no-agent crit:$S/docs" + PASSPHRASE)).contains("docs/report.txt");
        cluster.await(() -> cluster.says(0, "audit", "list"), log -> log.contains("open piece " + first));
    }

    @Test
    void tarAndUnzipUnpackTheArchives() throws Exception {
        sh(0, """
                mkdir untarred
                holdfast cat crit --archive tar %1$s | tar -xp --warning=no-timestamp -C untarred
                diff -r --no-dereference -x pipe source untarred/source
                test -p untarred/source/pipe -a untarred/source/docs/report.txt -ef 'untarred/source/second name'
                holdfast cat crit:$S/docs --archive zip %1$s >docs.zip
                unzip -q docs.zip -d unzipped
                diff -r source/docs unzipped/docs
                [ $(stat -c %%a {untarred/source,unzipped}/docs/note.txt | uniq) = 600 ]
                """.formatted(DISK));
    }

    @Test
    void theStoreAloneProvesARecovery() throws Exception {
        assertThat(sh(0, "holdfast verify-mbr --pieces 0" + DISK)).contains("PASSED");
    }

    @Test
    void aStoreWithoutKeysOpensWithTheMbr() throws Exception {
        sh(0, "cp -a sample/store old; rm old/KEYS old/packs/KEYS");
        String cat = "holdfast cat " + first + ":$S/docs/note.txt --store old" + PASSPHRASE;
        assertThat(sh(1, cat)).contains("Add --mbr FILE");
        assertThat(sh(0, cat + "--mbr cluster/mbr.json")).endsWith("A backup outlives its vendor.\n");
    }

    @Test
    void aStoreWhoseMarksAreLostGivesABackupOnlyByItsId() throws Exception {
        sh(0, "cp -a sample/store unmarked; rm -f unmarked/RECORD*");
        String from = ":$S/docs/note.txt --store unmarked" + PASSPHRASE;

        assertThat(sh(3, "holdfast cat crit" + from))
                .contains("RECORD is missing", "may be marked as bad", "name its id");
        assertThat(sh(0, "holdfast cat " + first + from)).endsWith("A backup outlives its vendor.\n");
    }

    @Test
    void versionsAndFindNeedNoAgent() throws Exception {
        for (String from : List.of(DISK, " --no-agent" + PASSPHRASE)) {
            assertThat(sh(0, "holdfast versions crit:$S/docs/note.txt" + from))
                    .containsPattern("(?s) 37 .* 30 .*" + first);
            assertThat(sh(0, "holdfast find 0007" + from))
                    .contains("then deleted", "/many/0007", "1 found in 2 backups");
        }
        assertThat(sh(0, "holdfast versions crit:$S/large --json" + DISK)).contains("\"backups\" : 2");
    }

    @Test
    void aClientReadsItsBackupsWithItsOwnKeysAndNoOthers() throws Exception {
        String cat = "holdfast cat crit:$S/docs/new --agent-config cluster/agents/";
        assertThat(sh(0, cat + "crit-local/agent.json")).endsWith("new\n");
        cluster.says(0, "client", "add", "other", "--address", cluster.local(23) + ":3456", "--source", "/srv");
        assertThat(sh(1, cat + "other-local/agent.json")).contains("Cannot open");
    }
}
