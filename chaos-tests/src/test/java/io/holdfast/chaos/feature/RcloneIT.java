package io.holdfast.chaos.feature;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.drill.process.CliDriver;
import io.holdfast.node.api.JobView;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/** The package {@code rclone}, against rclone's own WebDAV and S3 servers; the site is lost at the end. Needs Landlock. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class RcloneIT {
    private static final String SERVER =
            System.getenv().getOrDefault("HOLDFAST_TEST_PROGRAMS", "/opt/holdfast-test") + "/rclone/bin/rclone";
    private static final String DRIVE = "rclone://drive:Shared";
    private static final String BUCKET = "rclone://objects:bucket/Shared";
    private static final String SECRET = "sesame-of-the-test";

    private static SmallCluster cluster;

    @BeforeAll
    static void start() throws Exception {
        cluster = new SmallCluster();
        sh("""
                mkdir -p dav/Shared/{docs/deep,docs.d,empty} s3/bucket; cd dav/Shared
                head -c 9M /dev/urandom >film; : >docs/nothing; echo deep >docs/deep/file; echo beside >docs.d/file
                for name in $'Gr\\xc3\\xbc\\xc3\\x9fe' ' space ' '#hash' '-dash' 'a*b' '$(x)' 'q"uo,te'; do echo "$name" >"docs/$name"; done
                mkdir -p many/{0..39}; for i in $(seq 1100); do echo $i >many/$((i % 40))/$i; done
                find . -exec touch -d 2026-01-02T03:04:05Z {} +; cp -a . ../../s3/bucket/Shared; rm -r many ../../s3/bucket/Shared/empty
                cd ../..
                for agent in local dr; do
                    mkdir -p cluster/agents/crit-$agent/data/conf/rclone
                    cat >cluster/agents/crit-$agent/data/conf/rclone/rclone.conf <<END
                [drive]
                type = webdav
                url = http://127.160.9.1:8081
                vendor = owncloud
                user = ada
                pass = $(rclone obscure SECRET)
                [objects]
                type = s3
                provider = Other
                endpoint = http://127.160.9.1:8082
                access_key_id = tester
                secret_access_key = SECRET
                END
                done\
                """.replace("SECRET", SECRET));
        serve("webdav", "dav", 8081, "--user=ada", "--pass=" + SECRET);
        serve("s3", "s3", 8082, "--auth-key=tester," + SECRET);
        Path folder = cluster.folder;
        sh("""
                export HOLDFAST_NO_BUILD=1 HOLDFAST_NO_AOT=1; home=%s
                $home/holdfast method keygen inhouse
                $home/holdfast method sign $home/media-agent/methods/rclone --key inhouse.key --out rclone.zip\
                """.formatted(System.getProperty("holdfast.home")));
        cluster.says(0, "method", "trust", folder + "/inhouse.pem");
        cluster.says(0, "method", "add", folder + "/rclone.zip");
        cluster.says(0, "client", "set", "crit", "--yes", "--source", DRIVE, "--source", BUCKET);
    }

    private static void serve(String protocol, String folder, int port, String... login) throws IOException {
        String options = "--addr=127.160.9.1:%d --config=/dev/null --dir-cache-time=0 %s"
                .formatted(port, String.join(" ", login));
        cluster.processes.start(
                protocol,
                List.of("sh", "-c", "exec %s serve %s %s %s".formatted(SERVER, protocol, folder, options)),
                cluster.folder);
        sh("until (: </dev/tcp/127.160.9.1/%d) 2>/dev/null; do [ $SECONDS -lt 60 ]; sleep 0.1; done".formatted(port));
    }

    @AfterAll
    static void stop() throws IOException {
        cluster.close();
    }

    private static String sh(String script) throws IOException {
        return cluster.sh(script);
    }

    private static JobView.Progress backup() throws Exception {
        JobView job =
                cluster.holdfast.job(cluster.holdfast.backup("crit", false).id());
        assertThat(job.state()).as("%s %s", job.message(), job.log()).isEqualTo(JobView.State.COMPLETE);
        return job.progress();
    }

    private static void restoresAsFiles(String source, String original) throws IOException {
        sh("rm -rf got");
        cluster.says(0, "restore", "crit:" + source, "--target", cluster.folder + "/got");
        sh("diff -r got " + original);
    }

    @Test
    @Order(1)
    void filesStaySingleFiles() throws Exception {
        assertThat(backup().files()).isEqualTo(11 + 1111);

        restoresAsFiles(DRIVE, "dav/Shared");
        restoresAsFiles(BUCKET, "s3/bucket/Shared");
        assertThat(Files.getLastModifiedTime(cluster.folder.resolve("got/film")))
                .hasToString("2026-01-02T03:04:05Z");
        cluster.says(0, "restore", "crit:/rclone:/drive:Shared/docs/deep/file", "--target", cluster.folder + "/one");
        assertThat(cluster.folder.resolve("one/file")).hasContent("deep");
    }

    @Test
    @Order(2)
    void onlyWhatHasChangedIsFetched() throws Exception {
        assertThat(backup().bytesRead()).isZero();
        sh("""
                for tree in dav s3/bucket; do (
                    cd $tree/Shared; echo DEEP >docs/deep/file; echo new >docs/new; rm docs/nothing; mkdir docs/nothing
                    echo x >docs/nothing/x; rm -rf docs.d many; echo file >docs.d
                ); done\
                """);

        assertThat(backup().bytesRead()).isEqualTo(2 * (5 + 4 + 2 + 5));

        restoresAsFiles(DRIVE, "dav/Shared");
        restoresAsFiles(BUCKET, "s3/bucket/Shared");
    }

    @Test
    @Order(3)
    void aTreeIsRestoredToItsDrive() throws Exception {
        cluster.says(0, "restore", "crit:" + DRIVE, "--target", "rclone://drive:Copy");
        sh("diff -r dav/Copy dav/Shared; echo spoilt >dav/Copy/film; echo later >dav/Copy/later");

        assertThat(cluster.says(1, "restore", "crit:" + DRIVE, "--target", "rclone://drive:Copy"))
                .contains("is not empty");
        assertThat(cluster.says(1, "restore", "crit:" + DRIVE, "--target", "rclone://drive:Copy", "--dry-run"))
                .contains("is not empty");
        cluster.says(0, "restore", "crit:" + DRIVE, "--target", "rclone://drive:Dry", "--dry-run");
        assertThat(cluster.folder.resolve("dav/Dry")).doesNotExist();

        cluster.says(0, "restore", "crit:" + DRIVE, "--target", "rclone://drive:Copy", "--overwrite");
        sh("rm dav/Copy/later; diff -r dav/Copy dav/Shared");
    }

    @Test
    @Order(4)
    void onlyConfiguredRemotesAreReached() {
        for (String place : List.of("other:x", "/etc", ":local:/etc", "drive,user=bob:Shared")) {
            CliDriver.Result said = cluster.holdfast.execute("backup", "crit", "--source", "rclone://" + place);
            assertThat(said.exit()).as(said.toString()).isEqualTo(1);
            assertThat(said.toString()).contains("is not REMOTE:PATH", "drive: objects:");
        }
        assertThat(cluster.says(1, "backup", "crit", "--source", "rclone://drive:Missing"))
                .contains("not found");
    }

    @Test
    @Order(5)
    void allGoesOnAtDr() throws Exception {
        backup();
        cluster.awaitStatus(s -> s.unprotectedPieces() == 0);
        assertThat(cluster.holdfast.rehearse().samples())
                .isNotEmpty()
                .allMatch(sample -> sample.problems().isEmpty());
        cluster.loseLocalSiteAndFailOver();

        cluster.says(0, "restore", "crit:" + BUCKET, "--target", "rclone://objects:bucket/AtDr?trusted");

        sh("diff -r s3/bucket/AtDr s3/bucket/Shared");
        backup();
        assertThat(sh("grep -rl " + SECRET + " cluster/nodes logs || true")).isEmpty();
    }
}
