package io.holdfast.chaos.feature;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.microsoft.playwright.Locator;
import io.holdfast.chaos.feature.RansomwareSimulator.Attack;
import io.holdfast.drill.process.InProcessCli;
import io.holdfast.drill.tree.TreeComparer;
import io.holdfast.drill.tree.TreeDigest;
import io.holdfast.node.cli.support.ExitCode;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Attacks and ordinary days on real files. Prints the figures of docs/dev/rules.md. */
@Tag("gate")
class RansomwareIT extends ConsoleFixture {
    private static final String NODE = "127.66.6.1";

    /** Text, pictures, archives and class files: a fixed copy of the manual and of the module {@code standard}. */
    private static final String OFFICE =
            "tar -xf $CHECKOUT/chaos-tests/src/test/resources/office.tar.zst; zip -qr docs.zip docs";

    private final List<String> wrongVerdicts = new ArrayList<>();

    @Test
    void attacksAreNoticedAndOrdinaryDaysAreNot() throws Throwable {
        judged(() -> {
            Path source = begin();
            ordinaryDays();
            attacks();
            addAlert();
            recoverFromAnAttack(source);
            assertThat(wrongVerdicts).isEmpty();
        });
    }

    private Path begin() throws Exception {
        Files.writeString(temp.resolve("secret"), PASSWORD);
        holdfast("init %s --name acme --local %s --passphrase-file %s"
                .formatted(temp.resolve("cluster"), NODE, temp.resolve("secret")));
        start("l1");
        awaitStatus("\"ACTIVE\"");
        awaitServed("https://" + NODE + ":8444/login", "Sign in");
        holdfast(own("user add ada --role administrator --password-file @secret --passphrase-file @secret"));
        Path source = shell("srv", OFFICE);
        holdfast(own("client add db1 --address 127.66.6.2:3456 --source " + source));
        startAgent("db1");
        return source;
    }

    private void addAlert() throws IOException {
        Path hooks = Files.createDirectories(temp.resolve("cluster/nodes/l1/data/hooks"));
        Files.setPosixFilePermissions(
                Files.writeString(
                        hooks.resolve("page"), "#!/bin/sh\ncat >>" + Files.createFile(temp.resolve("alerts"))),
                PosixFilePermissions.fromString("rwx------"));
        holdfast(own("alert add pager --via program --program page --severity critical --gather 1s"));
    }

    private void recoverFromAnAttack(Path source) throws Exception {
        backUp(source);
        shell("srv", "echo edited >>docs/README.md; mv docs/alerts.md moved.md; rm docs/api.md; echo new >new.txt");
        assertThat(backUp(source).at("/optional/changes").asText())
                .isEqualTo("added=1 changed=1 renamed=1 deleted=1 encrypted=0");
        TreeDigest clean = TreeDigest.of(source);
        new RansomwareSimulator(source).encrypt(Attack.RENAME, 90);
        assertThat(mark(backUp(source))).isEqualTo("suspect");
        assertThat(mark(backUp(source))).as("unchanged, and still encrypted").isEqualTo("suspect");
        shell("", "timeout 120 sh -c 'until grep -q suspect-backup alerts; do sleep 0.5; done'");

        holdfast(own("restore db1 --last-clean --target @by-command"));
        assertSame(clean, temp.resolve("by-command"));
        assertSame(clean, restoreInThreeClicks());
        restoreExactlyAndUndo(source, clean);

        browser.open("/clients/db1");
        browser.press("Mark it good or bad");
        browser.field("Its files are").selectOption("bad");
        browser.look("ransomware-mark");
        browser.press("Mark a backup good or bad");
        awaitStatus("bad-backup");
        shell("", "rm -r srv; mv by-command srv");
        JsonNode cleaned = backUp(source);
        assertThat(mark(cleaned)).isEqualTo("bad");
        holdfast(own("mark " + cleaned.get("piece").asText() + " good"));
        assertThat(mark(backUp(source))).isEmpty();
        assertThat(ask("status").get("needs").findValuesAsText("kind")).doesNotContain("suspect-backup", "bad-backup");
    }

    private Path restoreInThreeClicks() {
        browser.open("https://" + NODE + ":8444/");
        signIn("ada", PASSWORD);
        browser.await(browser.page.getByText("ransomware"));
        browser.look("ransomware-overview");
        browser.open("/clients/db1");
        browser.look("ransomware-client");
        browser.press("Restore the last clean backup");
        browser.await("Where should it go");
        Path target = Path.of(browser.field("Folder").inputValue());
        browser.press("Continue");
        browser.page.locator("main button.primary:has-text('Restore')").click();
        browser.await(browser.control("See the job"));

        return target;
    }

    private void restoreExactlyAndUndo(Path source, TreeDigest clean) throws IOException {
        TreeDigest encrypted = TreeDigest.of(source);
        browser.open("/clients/db1");
        browser.press("Restore the last clean backup");
        browser.field("Exactly as it was").check();
        browser.press("Continue");
        browser.await(browser.page.getByText("files and folders would be removed"));
        browser.look("ransomware-exact");
        Locator confirm = browser.page.locator("#confirm");
        confirm.fill(confirm.getAttribute("data-expect"));
        browser.page.locator("main button.danger").click();
        browser.await(browser.control("Undo"));
        assertSame(clean, source);

        browser.press("Undo");
        browser.look("undo");
        browser.press(browser.page.locator("h1").innerText());
        browser.await(": done");
        assertSame(encrypted, source);
    }

    private static void assertSame(TreeDigest expected, Path folder) throws IOException {
        assertThat(new TreeComparer(0, 0)
                        .compare(expected, TreeDigest.of(folder))
                        .differences())
                .isEmpty();
    }

    private void attacks() throws Exception {
        for (Attack attack : Attack.values()) {
            attack(attack.name(), attack, 90, 1);
        }
        attack("slow", Attack.IN_PLACE, 10, 5);
    }

    private void attack(String name, Attack attack, int percentANight, int nights) throws Exception {
        Path source = shell(name, OFFICE);
        backUp(source);
        RansomwareSimulator ransomware = new RansomwareSimulator(source);
        List<String> suspects = new ArrayList<>();
        for (int night = 0; night < nights; night++) {
            int files = ransomware.encrypt(attack, percentANight);
            suspects.add(expect(true, source, name + ", " + files + " files"));
        }
        for (String piece : suspects) {
            holdfast(own("mark " + piece + " good"));
        }
    }

    private void ordinaryDays() throws Exception {
        String install = "rm -rf ./*; cp -a /opt/holdfast-test/postgresql-%s/{bin,include,share,lib/*.so} .";
        days("upgrade", 1, install.formatted("9.5"), install.formatted("18"));
        days("videos", 1, OFFICE, """
                rm -r docs; mkdir videos
                for n in {1..40}; do { printf '\\0\\0\\0 ftypisom'; head -c 400000 /dev/urandom; } >videos/$n.mp4; done
                """);
        String log =
                "for n in {1..40}; do seq $((DAY * 1000 + n)) 7919 2400000 | sed 's/.*/status installed package-& version 1.&/' >$n.log; done";
        days("rotation", 4, log, """
                for n in {1..40}; do
                    [[ ! -f $n.log.1.gz ]] || mv $n.log.1.gz $n.log.2.gz
                    gzip <$n.log >$n.log.1.gz
                done
                """ + log);
        // Four working days in a repository of 230 files. Each day rewrites all of them, edits a
        // quarter and adds ten. Git's compressed objects are what could pass for encrypted.
        String commit = """
                rm -rf ./*; mkdir src{0..19}
                awk -v day=$DAY 'function draw(n) { seed = seed * 48271 % 2147483647; return seed % n }
                BEGIN {
                    for (f = 1; f <= 230 + 10 * day; f++) {
                        seed = f; file = "src" (f % 20) "/" f ".txt"
                        for (line = 10 + draw(20) ^ 2 * 2; line > 0; line--) {
                            edited = f % 4 < day && line % 5 == 0
                            printf "value%d = call%d(%x);\\n", draw(99), draw(99), draw(65536) + edited >file
                        }
                        close(file)
                    }
                }'
                export GIT_{AUTHOR,COMMITTER}_DATE=2026-01-1${DAY}T12:00:00Z
                git add -A; git -c user.name=test -c user.email=test@example.org commit -q --allow-empty -m $DAY
                ((DAY != 3)) || git gc -q
                """;
        days("sources", 4, "git init -q; " + commit, commit);
        String dump = """
                for n in {1..30}; do
                    sqlite3 ../dumped.db "CREATE TABLE IF NOT EXISTS t$n(a, b); INSERT INTO t$n SELECT value, randomblob(40) FROM generate_series(1, 500)" ".dump t$n" >t$n.sql
                done
                cat ./*.sql | gzip >all-$DAY.sql.gz; cp ../dumped.db .
                """;
        days("dump", 2, dump, dump);
    }

    private void days(String name, int count, String first, String daily) throws Exception {
        backUp(shell(name, "DAY=0; " + first));
        for (int day = 1; day <= count; day++) {
            expect(false, shell(name, "DAY=" + day + "; " + daily), name);
        }
    }

    /** Backs up, and goes by the job's message, because a mark may be an earlier backup's. */
    private String expect(boolean suspect, Path source, String name) throws IOException {
        JsonNode backup = backUp(source);
        boolean flagged =
                ask("jobs " + backup.at("/optional/job").asText()).toString().contains("Possible ransomware");
        String changes = backup.at("/optional/changes").asText();
        String line = "%s: %s; %s of %s files"
                .formatted(
                        name,
                        flagged ? "SUSPECT" : "clean",
                        changes,
                        backup.at("/optional/files").asText());
        System.out.println(line);
        if (flagged != suspect || changes.isEmpty()) {
            wrongVerdicts.add(line);
        }
        return backup.get("piece").asText();
    }

    private JsonNode backUp(Path source) throws IOException {
        return holdfast(
                own("mark " + ask("backup db1 --source " + source).get("piece").asText()));
    }

    /** For a command that may also warn, as a backup does whose source has shrunk. */
    private JsonNode ask(String command) throws IOException {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        int exit = new InProcessCli()
                .run(
                        new PrintWriter(out),
                        new PrintWriter(err),
                        own(command + " --json").split(" "));
        assertThat(exit).as("%s%s", out, err).isIn(ExitCode.DONE, ExitCode.NEEDS_ATTENTION, ExitCode.INCOMPLETE);
        return new ObjectMapper().readTree(out.toString());
    }

    private static String mark(JsonNode backup) {
        return backup.at("/optional/mark").asText();
    }

    private Path shell(String folder, String script) throws Exception {
        Path in = Files.createDirectories(temp.resolve(folder));
        ProcessBuilder bash = new ProcessBuilder("bash", "-euc", script)
                .directory(in.toFile())
                .redirectErrorStream(true);
        bash.environment().put("CHECKOUT", System.getProperty("holdfast.sources"));
        Process process = bash.start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as("%s%n%s", script, output).isZero();
        return in;
    }
}
