package io.holdfast.agent.database;

import static io.holdfast.agent.database.ClientMachine.complete;
import static io.holdfast.agent.database.ClientMachine.failed;
import static io.holdfast.agent.database.MariaDbClientRunner.quoteIdentifier;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.database.ClientMachine.Backup;
import io.holdfast.agent.proto.v1.LogLine;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.service.AgentFixture;
import io.holdfast.standard.Source;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * What must hold on MariaDB and on MySQL. The user {@code backup} makes the backups and {@code admin} restores them, each with the
 * documented privileges. A restore is right when the vendor's dump of it equals that of the original.
 */
abstract class MariaDbFamilyContract extends DatabaseServers {
    /** Views that depend on each other in both alphabetical directions, on a function, and on another database. */
    private static final String APPLICATION = """
            CREATE DATABASE $DB CHARACTER SET latin1; USE $DB; CREATE USER $USER; GRANT SELECT, INSERT, UPDATE, EXECUTE, TRIGGER ON $DB.* TO $USER;
            GRANT SELECT ON common.* TO $USER;
            CREATE TABLE t (id INT PRIMARY KEY AUTO_INCREMENT, n INT CHECK (n > 0), doubled INT AS (2 * n), j JSON, b BLOB, day DATE);
            CREATE TABLE child (id INT, CONSTRAINT parent FOREIGN KEY (id) REFERENCES t (id));
            CREATE DEFINER = $USER FUNCTION twice(x INT) RETURNS INT DETERMINISTIC RETURN 2 * x;
            CREATE DEFINER = $USER TRIGGER z_first BEFORE INSERT ON t FOR EACH ROW SET NEW.n = NEW.n + 1;
            ALTER DATABASE CHARACTER SET utf8mb4;
            CREATE DEFINER = $USER TRIGGER a_second BEFORE INSERT ON t FOR EACH ROW SET NEW.n = NEW.n * 10;
            CREATE DEFINER = $USER VIEW m AS SELECT id, n, 'é\\\\ it''s' AS word FROM t WHERE n > 0 WITH CHECK OPTION;
            CREATE DEFINER = $USER VIEW a AS SELECT twice(n) AS n, $DB.twice(id) AS id FROM m;
            CREATE DEFINER = $USER VIEW z AS SELECT SUM(n) AS n FROM a;
            CREATE DEFINER = $USER VIEW joined AS SELECT t.n, c.x, EXTRACT(YEAR FROM t.day) AS y FROM t JOIN common.c JOIN m;
            CREATE SQL SECURITY INVOKER VIEW nested AS WITH w AS (SELECT n FROM z) SELECT q.n FROM (SELECT n FROM w) q ORDER BY 1;
            CREATE DEFINER = $USER EVENT e ON SCHEDULE EVERY 1 DAY STARTS '2037-01-01' DO DELETE FROM child;
            INSERT INTO t (n, j, b) VALUES (1, '{"a": "é"}', x'00ff'); INSERT INTO child VALUES (1);
            SET sql_mode = 'ANSI_QUOTES,NO_BACKSLASH_ESCAPES';
            DELIMITER //
            CREATE DEFINER = $USER PROCEDURE "ö p"() BEGIN
              -- it's a comment
              SELECT 'é;;\t\\' FROM "t";
            END//
            """;

    private static String method;
    private static String connection;
    private static String settings;
    private static String dumper;

    /** Connects to the server at {@code maria.sock}, and creates the users. */
    static void use(String name, String programs, String dumpProgram, String toBackUp) throws IOException {
        String options = " --no-defaults -S maria.sock --default-character-set=utf8mb4 ";
        method = name;
        connection = programs + "/" + name + options;
        dumper = programs + "/" + dumpProgram.replaceFirst(" |$", options);
        settings = "socket = %s/maria.sock\nprograms = %s\n".formatted(client.dir, programs);
        sql("CREATE DATABASE common; CREATE TABLE common.c SELECT 1 AS x");
        user("backup", "SELECT, SHOW VIEW, TRIGGER, EVENT, LOCK TABLES, " + toBackUp + " ON *.*");
        user("admin", "ALL ON *.*");
    }

    /** Creates a user, whom {@code ?server:NAME} selects. */
    static void user(String name, String... grants) throws IOException {
        sql("CREATE USER " + name + "@localhost IDENTIFIED BY 'pass #1'");
        for (String grant : grants) {
            sql("GRANT " + grant + " TO " + name + "@localhost");
        }
        String file = "agent/databases/" + method + "@" + name + ".conf";
        Files.writeString(client.dir.resolve(file), settings + "user = " + name + "\npassword = pass #1\n");
        client.sh("chmod 600 " + file);
    }

    static String sql(String statements) throws IOException {
        Files.writeString(client.dir.resolve("input.sql"), statements);
        return client.sh(connection + "-BN --comments < input.sql");
    }

    static String dump(String database) throws IOException {
        Files.writeString(client.dir.resolve("name"), database);
        return client.sh(dumper + " --skip-comments --single-transaction --hex-blob -R -E -- \"$(cat name)\"");
    }

    /** Fails with the lines that differ. */
    static void assertDump(String database, String expected) throws IOException {
        Files.writeString(client.dir.resolve("expected.sql"), expected);
        Files.writeString(client.dir.resolve("actual.sql"), dump(database));
        client.sh("diff expected.sql actual.sql");
    }

    static String as(String user, String database) {
        return new Source(method, database, List.of()) + "?server:" + user;
    }

    static void application(String database, String user) throws IOException {
        sql(APPLICATION.replace("$DB", quoteIdentifier(database)).replace("$USER", user + "@localhost"));
    }

    static Backup backup(String database) {
        return client.backup(as("backup", database)).complete();
    }

    static AgentFixture.Run overwrite(Backup backup, String database) {
        return client.restore(backup, as("admin", database), ClientMachine::overwrite);
    }

    static String warnings(AgentFixture.Run run) {
        assertThat(run.outcome.getState())
                .as("%s %s", run.outcome.getMessage(), run.log)
                .isEqualTo(Outcome.State.COMPLETED_WITH_WARNINGS);
        return String.join("\n", run.logOf(LogLine.Level.WARNING));
    }

    /** A backup whose dump has passed through {@code sed}, as if a server with other features had made it. */
    private static Backup editedBackup(String database, String edit) throws IOException {
        String real = dumper.substring(0, dumper.indexOf(' '));
        client.program("edited" + real.substring(real.lastIndexOf('/')), real + " \"$@\" | sed '" + edit + "'");
        client.sh(
                "umask 077; sed \"s#programs = #&$PWD/edited:#\" agent/databases/%1$s@backup.conf > agent/databases/%1$s@edited.conf"
                        .formatted(method));
        return client.backup(as("edited", database)).complete();
    }

    @AfterEach
    void nothingIsLeft() throws IOException {
        assertThat(sql("""
                                SHOW DATABASES; SELECT table_name FROM information_schema.tables WHERE table_name LIKE 'holdfast%';
                                SELECT db FROM mysql.db; SELECT db FROM mysql.procs_priv
                                """)).doesNotContain("holdfast");
    }

    @Test
    void objectsOfAnotherDefinerAreRestoredInPlaceAndAsACopy() throws Exception {
        application("bakery", "baker");
        String original = dump("bakery");
        Backup backup = backup("bakery");
        sql("DELETE FROM bakery.child; DROP VIEW bakery.z; CREATE VIEW bakery.later AS SELECT 1");

        complete(overwrite(backup, "bakery"));
        assertDump("bakery", original);

        sql("DROP DATABASE bakery");
        assertThat(complete(overwrite(backup, "copy")).getMessage()).contains("once their definers have privileges");
        sql("GRANT ALL ON copy.* TO baker@localhost");
        assertThat(sql("INSERT INTO copy.t (n) VALUES (2); SELECT n FROM copy.z"))
                .isEqualTo("100");
    }

    private static String login(String user, String password, String statements) throws IOException {
        return client.sh("%s -u %s -p%s -BN -e '%s' 2>&1 | grep -v Warning || true"
                .formatted(connection, user, password, statements));
    }

    /** Creates a database with accounts whose names begin with its own, and backs it up. */
    private static Backup withAccounts(String database) throws IOException {
        sql("""
                CREATE DATABASE $D; CREATE TABLE $D.t (id INT, `a, b` INT); INSERT INTO $D.t VALUES (1, 2); CREATE TABLE $D.log (n INT);
                CREATE PROCEDURE $D.p() SELECT 'called';
                CREATE ROLE $D_base; CREATE ROLE $D_reader; GRANT SELECT ON $D.* TO $D_base; GRANT $D_base TO $D_reader;
                CREATE USER $D_app@localhost IDENTIFIED BY 'first' WITH MAX_USER_CONNECTIONS 9;
                GRANT $D_reader TO $D_app@localhost; SET DEFAULT ROLE $D_reader $FOR $D_app@localhost;
                GRANT INSERT ON $D.log TO $D_app@localhost WITH GRANT OPTION; GRANT UPDATE (`a, b`) ON $D.t TO $D_app@localhost;
                GRANT EXECUTE ON PROCEDURE $D.p TO $D_app@localhost;
                CREATE USER $D_wide@localhost IDENTIFIED BY 'wide'; GRANT SELECT, PROCESS ON *.* TO $D_wide@localhost;
                CREATE USER `$D o'%\\`@`10.%` ACCOUNT LOCK; GRANT ALL ON $D.* TO `$D o'%\\`@`10.%`;
                CREATE USER $D_other@localhost; GRANT SELECT ON common.* TO $D_other@localhost;
                """.replace("$D", database).replace("$FOR", method.equals("mysql") ? "TO" : "FOR"));
        return backup(database);
    }

    private static String asOwner(String database) throws IOException {
        Files.writeString(client.dir.resolve("agent/databases/" + method + "@root.conf"), settings);
        return as("root", database);
    }

    @Test
    void accountsComeBackWithTheirDatabaseOnAFreshServer() throws Exception {
        Backup backup = withAccounts("crm");
        String show = """
                SHOW CREATE USER crm_app@localhost; SHOW GRANTS FOR crm_app@localhost;
                SHOW CREATE USER `crm o'%\\`@`10.%`; SHOW GRANTS FOR `crm o'%\\`@`10.%`;
                """.replaceAll("SHOW CREATE USER [^;]+;", method.equals("mysql") ? "" : "$0");
        String original = sql(show);
        sql("""
                DROP DATABASE crm; DROP ROLE crm_base, crm_reader;
                DROP USER crm_app@localhost, crm_wide@localhost, crm_other@localhost, `crm o'%\\`@`10.%`
                """);
        String names = "SELECT user FROM mysql.user WHERE user LIKE 'crm%'";

        assertThat(failed(client.restore(backup, asOwner("crm"), client::foreign)))
                .contains("trusted");
        complete(client.restore(backup, asOwner("crm_copy")));
        for (boolean dryRun : List.of(true, false)) {
            user("plain" + dryRun, "ALL ON *.*");
            assertThat(failed(client.restore(backup, as("plain" + dryRun, "crm"), order -> order.setDryRun(dryRun))))
                    .contains("WITH GRANT OPTION", "no-accounts");
        }
        assertThat(complete(client.restore(backup, asOwner("crm"), order -> order.setDryRun(true)))
                        .getMessage())
                .contains("would be created", "crm_app@localhost");
        assertThat(sql(names)).isEmpty();

        AgentFixture.Run run = client.restore(backup, asOwner("crm"));
        assertThat(complete(run).getMessage()).contains("limited to this database for: crm_wide@localhost");
        assertThat(sql(show)).isEqualTo(original);
        assertThat(sql(names)).doesNotContain("crm_other");
        assertThat(login("crm_app", "first", "SELECT id FROM crm.t; CALL crm.p()"))
                .isEqualTo("1\ncalled");
        assertThat(login("crm_wide", "wide", "SELECT id FROM crm.t; SELECT x FROM common.c"))
                .contains("1", "denied");
        sql("DROP USER crm_wide@localhost");
    }

    @Test
    void onlyAPlanChangesTheAccountsOfADatabaseInUseAndNeverThoseOfOthers() throws Exception {
        Backup backup = withAccounts("erp");
        sql("""
                ALTER USER erp_app@localhost IDENTIFIED BY 'second'; REVOKE INSERT ON erp.log FROM erp_app@localhost;
                ALTER USER erp_wide@localhost IDENTIFIED BY 'own'; DROP PROCEDURE erp.p
                """);
        String use = "CALL erp.p(); INSERT INTO erp.log VALUES (1)";

        assertThat(complete(client.restore(backup, asOwner("erp"), ClientMachine::overwrite))
                        .getMessage())
                .contains("erp_app@localhost may have another password", "fewer grants");
        assertThat(login("erp_app", "second", use)).contains("called", "denied");

        assertThat(complete(client.restore(
                                backup, asOwner("erp"), order -> ClientMachine.overwrite(order.setByPlan(true))))
                        .getMessage())
                .contains("given the backup's password: erp_app@localhost", "keep this server's password: erp_wide");
        assertThat(login("erp_app", "first", use)).isEqualTo("called");
        assertThat(login("erp_wide", "own", "SELECT 1")).isEqualTo("1");

        sql("ALTER USER erp_app@localhost IDENTIFIED BY 'third'");
        UndoableRestore.of(client, backup, asOwner("erp") + ",accounts").undo();
        assertThat(login("erp_app", "third", "SELECT 1")).isEqualTo("1");

        sql("GRANT SELECT ON common.* TO erp_base");
        assertThat(warnings(client.restore(backup, asOwner("erp") + ",accounts", ClientMachine::overwrite)))
                .contains("erp_app@localhost", "serves another database");
        assertThat(login("erp_app", "third", "SELECT 1")).isEqualTo("1");
        sql("DROP USER erp_wide@localhost");
    }

    @Test
    void aFailedRestoreLeavesNoAccountAndABackupSaysIfItHasNone() throws Exception {
        sql(
                "CREATE DATABASE hr; CREATE TABLE hr.t (n INT); CREATE USER clerk@localhost; GRANT SELECT ON hr.* TO clerk@localhost");
        Backup broken = editedBackup("hr", "s/CREATE TABLE/CREATE NONSENSE/");
        user("hr_backup", "ALL ON hr.*");
        Backup blind = client.backup(as("hr_backup", "hr")).complete();
        assertThat(blind.run().log.toString()).contains("GRANT SELECT ON mysql.*");
        sql("DROP DATABASE hr; DROP USER clerk@localhost");

        assertThat(failed(client.restore(broken, asOwner("hr")))).contains("loading the dump");
        assertThat(sql("SELECT user FROM mysql.user")).doesNotContain("clerk");
        assertThat(warnings(client.restore(
                        blind,
                        asOwner("hr") + ",shared",
                        order -> order.setElsewhere(true).setTrusted(true))))
                .contains("has no accounts");
    }

    @Test
    void aDryRunKnowsOfMissingPrivilegesAndOfAServerThatIsDown() throws Exception {
        Backup backup = backup("common");
        user("looker", "SELECT ON *.*");
        assertThat(failed(client.restore(backup, as("looker", "seen"), order -> order.setDryRun(true))))
                .contains("lacks the privileges to load");
        sql("DROP USER looker@localhost");

        Files.writeString(
                client.dir.resolve("agent/databases/" + method + "@down.conf"),
                settings.replace("maria.sock", "none.sock"));
        AgentFixture.Run run = client.restore(backup, as("down", "seen"), order -> order.setDryRun(true));
        assertThat(run.outcome.getReason()).as(failed(run)).isEqualTo("server-down");
        client.sh("sed -i 's/^password.*/password = wrong/' agent/databases/%s@looker.conf".formatted(method));
        run = client.restore(backup, as("looker", "seen"), order -> order.setDryRun(true));
        assertThat(run.outcome.getReason()).as(failed(run)).isEqualTo("other");
    }

    @Test
    void aDefinerThatTheServerLacksIsNamed() throws Exception {
        application("mill", "miller");
        String original = dump("mill");
        Backup backup = backup("mill");
        sql("DROP DATABASE mill; DROP USER miller@localhost");

        assertThat(warnings(client.restore(backup, as("admin", "mill") + ",no-accounts")))
                .contains("miller@localhost", "CREATE USER");

        sql("CREATE USER miller@localhost; GRANT ALL ON *.* TO miller@localhost");
        assertThat(sql("SELECT n FROM mill.nested")).isEqualTo("40");
        complete(overwrite(backup, "mill"));
        assertDump("mill", original);
    }

    @ParameterizedTest
    @ValueSource(strings = {"r&d, a+b=c", "-50%s `ü`; $1?", "t"})
    void anyNameOfADatabaseWorks(String name) throws Exception {
        application(name, "odd" + name.length());
        String original = dump(name);
        Backup backup = backup(name);
        sql("DROP DATABASE " + quoteIdentifier(name));

        complete(overwrite(backup, name));

        assertDump(name, original);
    }

    @Test
    void rowsThatTheAgentReadsItselfAreRestored() throws Exception {
        application("floats", "floater");
        sql("""
                CREATE TABLE floats.f (f FLOAT, at TIMESTAMP DEFAULT CURRENT_TIMESTAMP, g POINT, bits BIT(9), u INT DEFAULT (1 + 1)) ENGINE MyISAM;
                INSERT INTO floats.f VALUES (1234567.875, '2020-02-02', POINT(1, 2), 300, 5)
                """);
        String original = dump("floats");

        complete(overwrite(backup("floats"), "floats"));

        assertDump("floats", original);
        assertThat(sql("SELECT f * 1e0 FROM floats.f")).isEqualTo("1234567.875");
    }

    @Test
    void aBrokenDatabaseIsReplaced() throws Exception {
        application("wreck", "wrecker");
        sql("CREATE TABLE wreck.crashed (x INT) ENGINE MyISAM; CREATE TABLE wreck.gone SELECT 1 AS x");
        sql("USE wreck; CREATE TRIGGER c BEFORE INSERT ON crashed FOR EACH ROW SET NEW.x = 1");
        String original = dump("wreck");
        Backup backup = backup("wreck");
        sql("""
                USE wreck; DROP VIEW m; DROP FUNCTION twice; ALTER TABLE gone DISCARD TABLESPACE;
                CREATE TABLE lost (x INT) ENGINE MyISAM; FLUSH TABLES
                """);
        client.sh("""
                cd maria/wreck; echo garbage > crashed.MYI; rm lost.MY?
                if [ -e t.frm ]; then echo garbage | tee t.frm joined.frm; echo TYPE=VIEW > nested.frm; fi
                """);

        AgentFixture.Run run = overwrite(backup, "wreck");

        assertThat(run.outcome.getMessage()).isEqualTo("Database wreck is replaced");
        assertDump("wreck", original);
    }

    @Test
    void anObjectThatCannotBeCreatedIsNamedAndCanBeSkipped() throws Exception {
        sql("""
                CREATE DATABASE away; CREATE TABLE away.t (x INT); CREATE DATABASE part; USE part;
                CREATE TABLE good SELECT 1 AS x; CREATE TABLE odd COMMENT 'feature' SELECT 1 AS x;
                CREATE TABLE checked (x INT CHECK (x < 777)); INSERT INTO checked VALUES (5);
                CREATE VIEW far AS SELECT x FROM away.t; CREATE VIEW above AS SELECT x FROM far; CREATE VIEW near AS SELECT x FROM good;
                CREATE TRIGGER tr BEFORE INSERT ON good FOR EACH ROW SET @a = 'feature'; CREATE PROCEDURE p() SELECT 'feature';
                CREATE EVENT e ON SCHEDULE EVERY 1 DAY DO DO 'feature'; CREATE PROCEDURE q() SELECT 1
                """);
        Backup plain = backup("part");
        Backup edited = editedBackup("part", "s/.feature./) unknown/; s/< 777/< 0/");
        sql("DROP DATABASE away; DROP VIEW part.far, part.above; INSERT INTO part.good VALUES (2)");
        String live = dump("part");

        assertThat(failed(overwrite(plain, "part"))).contains("view far", "away", "?skip-failed");
        assertThat(failed(overwrite(edited, "part"))).contains("table checked", "?skip-failed");
        assertDump("part", live);

        String skipping = as("admin", "part") + ",skip-failed";
        assertThat(warnings(client.restore(edited, skipping, ClientMachine::overwrite)))
                .contains("view far", "view above", "table odd", "table checked")
                .contains("trigger tr", "procedure p", "event e");
        assertThat(sql("USE part; SHOW TABLES; SELECT x FROM near; CALL q()")).isEqualTo("good\nnear\n1\n1");

        Backup useless = editedBackup("part", "s/ENGINE=/unknown /");
        assertThat(failed(client.restore(useless, skipping, ClientMachine::overwrite)))
                .contains("no table");
        assertThat(sql("SELECT x FROM part.near")).isEqualTo("1");
    }

    @Test
    void whatTheBackupUserCannotSeeIsWarnedOfAndSurvivesARestore() throws Exception {
        sql("""
                CREATE DATABASE led_ger; USE led_ger; CREATE TABLE t (x INT); CREATE PROCEDURE p() SELECT 1;
                CREATE TRIGGER tr BEFORE INSERT ON t FOR EACH ROW SET NEW.x = 1
                """);
        String original = dump("led_ger");
        user("reader", "SELECT, SHOW VIEW, LOCK TABLES, EVENT ON `led\\_ger`.*");

        Backup partial = client.backup(as("reader", "led_ger"));
        String said = warnings(partial.run());
        assertThat(said).contains("triggers", "routines");
        assertThat(warnings(overwrite(partial, "led_ger"))).contains("trigger tr", "procedure p");
        assertDump("led_ger", original);

        followAdvice(said);
        Backup whole = client.backup(as("reader", "led_ger")).complete();
        sql("DROP DATABASE led_ger");
        complete(overwrite(whole, "led_ger"));
        assertDump("led_ger", original);
    }

    private static void followAdvice(String message) throws IOException {
        for (var grant :
                Pattern.compile("GRANT [^;]+;").matcher(message).results().toList()) {
            sql(grant.group());
        }
    }

    @Test
    void aDumpThatIsDeniedNamesTheGrant() throws Exception {
        application("denied", "denier");
        sql("DROP VIEW denied.joined");
        user("selecter", "SELECT ON denied.*");
        user("owner", "ALL ON denied.*");

        for (String user : List.of("selecter", "owner")) {
            followAdvice(failed(client.backup(as(user, "denied")).run()));
            client.backup(as(user, "denied")).complete();
        }
    }

    @Test
    void tablesThatTheBackupUserCannotSeeAreNotOverwritten() throws Exception {
        sql("CREATE DATABASE half; CREATE TABLE half.seen (x INT); CREATE TABLE half.hidden (x INT)");
        user("narrow", "SELECT ON half.seen", "EVENT ON half.*");

        Backup partial = client.backup(as("narrow", "half"));

        assertThat(warnings(partial.run())).contains("tables", "GRANT SELECT");
        assertThat(failed(overwrite(partial, "half"))).contains("hidden");
    }

    @Test
    void aRowAboveThePacketLimitIsRestored() throws Exception {
        String limit = sql("SELECT @@max_allowed_packet; SET GLOBAL max_allowed_packet = 1048576");
        try {
            sql(
                    "CREATE DATABASE blobs; CREATE TABLE blobs.t (b LONGBLOB); INSERT INTO blobs.t VALUES (REPEAT('x', 900000))");
            user("modest", "ALL ON `%`.*");
            Backup backup = backup("blobs");

            complete(overwrite(backup, "blobs2"));
            assertThat(sql("SELECT LENGTH(b), @@global.max_allowed_packet FROM blobs2.t"))
                    .isEqualTo("900000\t1048576");
            assertThat(failed(client.restore(backup, as("modest", "blobs3"), order -> order.setDryRun(true))))
                    .contains("SET GLOBAL max_allowed_packet");

            // A dump from 0.2 is the same without the note.
            complete(client.restore(backup, client.dir + "/unnoted"));
            client.sh("rm unnoted/longest-line=*");
            var order = client.fixture
                    .backupOrder(client.dir.resolve("unnoted"), "full")
                    .build();
            Backup old = new Backup(order, client.fixture.run(order)).complete();
            assertThat(failed(client.restore(old, as("modest", "blobs3"))))
                    .contains("table t", "SET GLOBAL max_allowed_packet");
            complete(overwrite(old, "blobs3"));
            assertDump("blobs3", dump("blobs"));
        } finally {
            sql("SET GLOBAL max_allowed_packet = " + limit);
        }
    }
}
