package io.holdfast.chaos.feature;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** The real command imports what restic, borg, tar and format 1 wrote, and an agent restores it. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ImportIT {
    private static final String PRELUDE = """
            export RESTIC_PASSWORD=secret RESTIC_CACHE_DIR=$PWD/cache BORG_PASSPHRASE=secret BORG_BASE_DIR=$PWD/cache TZ=UTC
            PATH=${HOLDFAST_TEST_PROGRAMS:-/opt/holdfast-test}/restic/bin:$PATH
            import() { holdfast import "$@" --passphrase-file passphrase; }
            tree() {
                mkdir -p $1/{docs,empty}; head -c 5M /dev/urandom >$1/large; echo one >$1/docs/note; touch $1/$'odd\\n\\xe9'
                ln $1/docs/note $1/twin; ln -s docs/note $1/link; mkfifo $1/pipe
                chown 1234:5678 $1/large; chmod 4750 $1/large; setfattr -n user.a -v b $1/docs/note
            }
            describe() (
                cd $1; find . -printf '%p %y %m %U:%G %T@ %n %l\\n' | sort; find . -type f -exec sha256sum {} + | sort; getfattr -Rhd .
            )
            """;

    private SmallCluster cluster;

    @BeforeAll
    void start() throws Exception {
        cluster = new SmallCluster();
    }

    @AfterAll
    void stop() throws IOException {
        cluster.close();
    }

    private String sh(int exit, String script) throws Exception {
        return ClusterShell.run(cluster, exit, PRELUDE + script);
    }

    /** Oldest first. */
    private List<JsonNode> imported(String program) throws IOException {
        return new ObjectMapper()
                .readTree(cluster.says(0, "backups", "--json"))
                .valueStream()
                .filter(backup -> backup.at("/optional/imported").asText().startsWith(program + "/"))
                .toList()
                .reversed();
    }

    private void restoresAs(String path, String at, String description) throws Exception {
        Path target = Files.createTempDirectory(cluster.folder, "restored").resolve("tree");
        cluster.says(0, "restore", "crit:" + cluster.folder.resolve(path), "--at", at, "--target", target.toString());
        sh(
                0,
                "describe %s | diff -a %s -"
                        .formatted(Files.exists(target.resolve(path)) ? target.resolve(path) : target, description));
    }

    @Test
    void twentyResticSnapshotsSurviveAKillAndEachRestoresIdentically() throws Exception {
        sh(0, """
                tree r; restic -q -r restic init
                for day in {10..29}; do
                    echo $day >>r/docs/note; echo $day >r/docs/$day; rm -f r/docs/$((day - 3))
                    restic -q -r restic backup $PWD/r --time "2024-03-$day 12:00:00"; describe r >r-$day
                done
                holdfast import restic restic --client crit --passphrase-file passphrase 2>first.log & first=$!
                until [ $(grep -c 'imported as' first.log) -ge 2 ]; do kill -0 $first || { cat first.log; false; }; sleep 0.1; done
                sleep 0.5; kill -9 $first
                """);
        assertThat(sh(0, "import restic restic --client crit"))
                .containsPattern("1\\d backups imported, \\d already there, 0 failed");
        cluster.says(0, "gc");

        List<JsonNode> all = cluster.await(
                () -> imported("restic"),
                backups -> backups.stream()
                        .allMatch(one -> one.get("protection").asText().equals("DR_PROTECTED")));
        assertThat(all).hasSize(20);
        for (int day = 10; day < 30; day++) {
            assertThat(all.get(day - 10).at("/backupTime/iso").asText()).startsWith("2024-03-" + day + "T12:00:00");
            restoresAs("r", "2024-03-" + day + "T13:00:00Z", "r-" + day);
        }
        assertThat(cluster.says(0, "retention", "show", "--pieces"))
                .containsPattern("imported, and kept until 21\\d\\d");
        assertThat(cluster.says(0, "jobs")).doesNotContain("OPEN");
    }

    @Test
    @Tag("gate")
    void aBorgArchiveRestoresIdenticallyAndComesOnce() throws Exception {
        sh(
                0,
                "tree b; borg init -e repokey borg; borg create --timestamp 2023-05-01T12:00:00 borg::may $PWD/b; describe b >b-1");
        assertThat(sh(0, "import borg borg --client crit; import borg borg --client crit"))
                .contains("1 backup imported", "1 already there");
        restoresAs("b", "2023-05-02", "b-1");
    }

    @Test
    void aTarFromAPipeRestoresAndHidesNoOtherBackup() throws Exception {
        UUID own = cluster.backup();
        sh(0, "tree t; describe t >t-1; tar --format=pax --xattrs -cf t.tar $PWD/t");
        assertThat(sh(1, "head -c 1M t.tar | import tar - --client crit"))
                .contains("1 failed")
                .doesNotContain("Its agent");
        assertThat(imported("tar"))
                .noneMatch(one -> one.get("clientName").asText().equals("crit"));

        sh(0, "gzip <t.tar | import tar - --client crit");

        restoresAs("t", "now", "t-1");
        assertThat(sh(0, "holdfast restore crit --target $PWD/newest --dry-run"))
                .contains("id " + own + ".");
    }

    @Test
    @Tag("gate")
    void aClusterOfFormat1ComesWithClientsPoliciesAndHolds() throws Exception {
        String command = "import holdfast-1 hf-frozen/cl --old-passphrase-file hf-frozen/pass";
        assertThat(sh(0, "tar -xf $KIT/../../ops/frozen/samples/format-1.tar.zst; " + command))
                .contains("3 backups imported")
                .doesNotContain("Added schedule");
        assertThat(sh(0, command)).contains("3 already there").doesNotContain("Added", "Placed");

        List<JsonNode> all = imported("holdfast-1");
        assertThat(all).map(one -> one.get("clientName").asText()).containsExactly("alpha", "alpha", "beta");
        assertThat(all)
                .allMatch(one -> one.at("/backupTime/iso").asText().startsWith("2026-12-30")
                        && one.at("/expiry/iso").asText().startsWith("2027-02-03"));
        assertThat(cluster.says(0, "hold", "list"))
                .contains("case 4711", all.getFirst().get("piece").asText());
        assertThat(cluster.says(0, "retention", "show")).containsPattern("keep-35-days-format1.*P36500D");
        for (int n = 1; n <= 3; n++) {
            sh(0, """
                    holdfast extract %2$s --target old-%1$d --numeric-owners --passphrase-file passphrase
                    diff <(grep -aoP 'size=\\d+ \\K\\w{24}' hf-frozen/expected/%1$d.snap | sort -u) \\
                        <(find old-%1$d -type f -execdir sha256sum -z {} + | cut -zc-24 | tr '\\0' '\\n' | sort -u)
                    """.formatted(n, all.get(n - 1).get("piece").asText()));
        }
        assertThat(sh(0, "holdfast client enrol alpha --passphrase-file passphrase"))
                .contains("holdfast-agent join");
    }

    @Test
    void anArchiveWithPathsThatLeadOutIsImportedWithoutThemAndSaysSo() throws Exception {
        cluster.says(0, "client", "add", "odd", "--address", cluster.local(24) + ":3456", "--source", "/srv");
        assertThat(
                        sh(
                                6,
                                "mkdir -p o/in; echo 1 >o/in/a; echo 2 >o/out; tar -PcC o/in a ../out | import tar - --client odd --time 2025-01-01"))
                .contains("../out: its path has '..'", "/a imported in part");
        for (String read : List.of(
                "extract odd --target odd-1",
                "cat odd --archive tar >/dev/null",
                "restore odd --to crit --target $PWD/odd-2")) {
            assertThat(sh(6, "holdfast " + read + " --passphrase-file passphrase"))
                    .contains("The backup is incomplete at /../out");
        }
        assertThat(sh(0, "holdfast cat odd:/a --passphrase-file passphrase")).doesNotContain("incomplete");
        assertThat(sh(6, "tar -cf o.tar o; import tar - --client odd --time 2025-01-01 <o.tar"))
                .contains("this one was not read");
        assertThat(cluster.says(0, "client", "list"))
                .as("an import is no backup of today")
                .containsPattern("odd.*never");
    }

    @Test
    void eachOfSeveralJobsIsFoundByItsPathAlsoInABareStore() throws Exception {
        cluster.says(0, "client", "add", "jobs", "--address", cluster.local(25) + ":3456", "--source", "/srv");
        assertThat(sh(0, """
                                office=j/$'B\\xc3\\xbcro' ; mkdir -p $office j/mail j/{1..120}; echo letter >j/mail/f
                                tar c $office j/mail | import tar - --client jobs --time 2025-01-01
                                tar c j/{1..120} | import tar - --client jobs --time 2025-01-02
                                """)).contains("/j/Büro, /j/mail imported", ": /j imported");
        for (String from : List.of("", " --store cluster/nodes/l1/data/store")) {
            assertThat(sh(0, "holdfast cat jobs:/j/mail/f --passphrase-file passphrase" + from))
                    .contains("letter");
        }
        assertThat(imported("tar"))
                .filteredOn(one -> one.get("clientName").asText().equals("jobs"))
                .map(one -> one.at("/optional/importSeries").asText())
                .hasSize(2)
                .doesNotHaveDuplicates();
    }
}
