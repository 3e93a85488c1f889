package io.holdfast.chaos.feature;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.JobView;
import io.holdfast.standard.JobKind;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Undo as an operator uses it, on a client whose stand-in sees another disk at the same place. */
class UndoIT {
    private static final Pattern HINT = Pattern.compile("within 7 days: holdfast undo (\\w{6})");

    private SmallCluster cluster;
    private String www;
    private String database;

    @BeforeEach
    void start() throws Exception {
        cluster = new SmallCluster();
        cluster.processes.kill(List.of("agent-crit-local", "agent-crit-dr"));
        cluster.sh("""
                rm -r source; mkdir source local local/www dr; echo 1 >local/www/page; echo 1 >local/www/old
                sqlite3 local/shop.db "create table orders(t); insert into orders values ('first')"
                """);
        www = cluster.source + "/www";
        database = "sqlite://" + cluster.source + "/shop.db";
        cluster.startAgentOnOwnDisk("local");
        cluster.startAgentOnOwnDisk("dr");
        cluster.says(0, "client", "set", "crit", "--source", www, "--source", database, "--exclude", "*.log", "--yes");
        cluster.backup();
        cluster.awaitAllProtected();
    }

    @AfterEach
    void stop() throws Exception {
        cluster.close();
    }

    private static String idIn(String report) {
        Matcher hint = HINT.matcher(report);
        assertThat(hint.find()).as(report).isTrue();
        return hint.group(1);
    }

    private String orders(String site) throws Exception {
        return cluster.sh("sqlite3 -cmd '.timeout 60000' " + site + "/shop.db 'select group_concat(t) from orders'");
    }

    /** Waits for its lock, since a plan leaves a backup running. */
    private void order(String site, String text) throws Exception {
        cluster.sh(
                "sqlite3 -cmd '.timeout 60000' %s/shop.db \"insert into orders values ('%s')\"".formatted(site, text));
    }

    @Test
    void aRestoreIsUndoneAndItsCopyIsNoBackup() throws Exception {
        String backups = cluster.says(0, "backups", "--client", "crit");
        cluster.sh("cd local/www; echo 2 >page; rm old; echo new >upload; echo kept >a.log; cp -a . ../../before");
        String report =
                cluster.says(0, "restore", "crit:" + www, "--target", www, "--overwrite", "changed", "--delete");
        assertThat(report).contains("Replaced 1 file and removed 1. To take this back");
        cluster.sh("cp -a local/www restored");

        assertThat(cluster.says(0, "backups", "--client", "crit")).isEqualTo(backups);
        assertThat(cluster.says(0, "backups")).contains("undo copy");
        assertThat(cluster.says(0, "retention", "show", "--pieces")).containsOnlyOnce("P7D");
        assertThat(cluster.says(0, "undo")).contains(idIn(report), www);
        cluster.says(0, "restore", "crit:" + www, "--target", cluster.folder + "/default");
        assertThat(cluster.folder.resolve("default/page")).hasContent("1");

        assertThat(cluster.says(0, "undo", idIn(report), "--dry-run")).contains("old: would be removed");
        cluster.sh("diff -r restored local/www");
        String undone = cluster.says(0, "undo", idIn(report));
        cluster.sh("diff -r before local/www");
        cluster.says(0, "undo", idIn(undone));
        cluster.sh("diff -r restored local/www");

        order("local", "late");
        report = cluster.says(0, "restore", "crit:" + database, "--overwrite");
        assertThat(orders("local")).isEqualTo("first");
        cluster.says(0, "undo", idIn(report));
        assertThat(orders("local")).isEqualTo("first,late");
        assertThat(cluster.holdfast.status().needs())
                .allMatch(need -> need.kind().equals("no-alert"));
        cluster.says(2, "undo", "not-an-id");
        cluster.says(1, "undo", "abcdef");
    }

    @Test
    void aRepeatedRestoreIsUndoneWithItsFailedAttempt() throws Exception {
        cluster.sh("cd local/www; echo 2 >page; echo 2 >old; cp -a . ../../before; chattr +i old");
        String[] restore = {"restore", "crit:" + www, "--target", www, "--overwrite", "changed"};
        try {
            cluster.says(1, restore);
        } finally {
            cluster.sh("chattr -i local/www/old");
        }
        assertThat(cluster.folder.resolve("local/www/page")).hasContent("1");

        String undone = cluster.says(0, "undo", idIn(cluster.says(0, restore)));
        cluster.sh("diff -r before local/www");
        cluster.says(0, "undo", idIn(undone));
        assertThat(cluster.sh("cat local/www/*")).isEqualTo("1\n1");
    }

    @Test
    void anUndoOnALostMachineNamesAnotherWayToItsCopy() throws Exception {
        cluster.sh("echo 2 >local/www/page");
        String id = idIn(cluster.says(0, "restore", "crit:" + www, "--target", www, "--overwrite"));
        cluster.awaitAllProtected();
        cluster.loseLocalSiteAndFailOver();

        String copy = cluster.says(1, "undo", id).replaceFirst("(?s).*holdfast restore (\\S+) --target FOLDER.*", "$1");
        cluster.says(0, "restore", copy, "--target", cluster.folder + "/saved");
        assertThat(cluster.folder.resolve("saved/page")).hasContent("2");
    }

    @Test
    void whatCannotBeSavedIsReplacedOnlyKnowingly() throws Exception {
        cluster.sh("echo not a database >local/shop.db");
        assertThat(cluster.says(1, "restore", "crit:" + database, "--overwrite"))
                .contains("--no-undo");
        assertThat(cluster.folder.resolve("local/shop.db")).hasContent("not a database");

        assertThat(cluster.says(6, "restore", "crit:" + database, "--overwrite", "--no-undo"))
                .doesNotContain("holdfast undo");
        assertThat(orders("local")).isEqualTo("first");
    }

    @Test
    void aDiskIsUndone() throws Exception {
        String disk = "disk://" + cluster.source + "/disk.raw";
        cluster.sh("head -c 3M /dev/urandom >local/disk.raw");
        cluster.says(0, "backup", "crit", "--source", disk);
        cluster.sh("echo written | dd of=local/disk.raw conv=notrunc status=none; cp local/disk.raw before.raw");

        String report = cluster.says(0, "restore", "crit:" + disk, "--overwrite");
        cluster.sh("! cmp -s before.raw local/disk.raw");
        JobView copy = cluster.holdfast.jobs().stream()
                .filter(job -> job.jobKind() == JobKind.UNDO_COPY)
                .findFirst()
                .orElseThrow();
        assertThat(copy.progress().bytesStored()).isLessThan(2 << 20);
        cluster.says(0, "undo", idIn(report));
        cluster.sh("cmp before.raw local/disk.raw");
    }

    @Test
    void aPlansRunsAreUndoneOnBothMachines() throws Exception {
        cluster.sh("mkdir dr/www; echo theirs >dr/www/page; echo key >dr/www/key; cp -a dr/www theirs");
        order("local", "late");
        cluster.sh("echo late >local/www/upload; cp -a local/www original");
        cluster.loseLocalSiteAndFailOver();

        cluster.says(0, "undo", idIn(cluster.says(0, "plan", "run", "critical", "--trusted", "--yes")));
        cluster.sh("diff -r theirs dr/www");
        // The stand-in has left service, so its own files are not the client's newest data.
        cluster.holdfast.execute("backup", "crit");
        cluster.says(0, "plan", "run", "critical", "--trusted", "--yes");
        assertThat(cluster.folder.resolve("dr/www/page")).hasContent("1");

        order("dr", "at-dr");
        cluster.sh("echo 3 >dr/www/old");
        cluster.launch.startServer("l1");
        cluster.startAgentOnOwnDisk("local");
        cluster.awaitStatus(status -> status.replication().equals("SYNC"));
        String home = cluster.says(0, "plan", "run", "critical", "--to", "local", "--trusted", "--yes");
        assertThat(orders("local")).isEqualTo("first,at-dr");
        cluster.sh("diff -r dr/www local/www");

        String undone = cluster.says(0, "undo", idIn(home));
        assertThat(undone).contains("has left service");
        assertThat(orders("local")).isEqualTo("first,late");
        cluster.sh("diff -r original local/www");

        cluster.says(0, "undo", idIn(undone));
        assertThat(orders("local")).isEqualTo("first,at-dr");
        assertThat(cluster.says(0, "backup", "crit")).doesNotContain("Unconfirmed");
    }
}
