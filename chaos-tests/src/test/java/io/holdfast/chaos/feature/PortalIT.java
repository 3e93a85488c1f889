package io.holdfast.chaos.feature;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.io.BaseEncoding;
import com.microsoft.playwright.APIResponse;
import io.holdfast.node.api.BrowseApi;
import io.holdfast.node.api.HistoryApi;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.OwnerApi;
import io.holdfast.node.api.PortalApi;
import io.holdfast.node.client.ApiJson;
import io.holdfast.node.client.RestClient;
import io.holdfast.standard.Endpoint;
import io.holdfast.transport.auth.TlsIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.http.HttpClient;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.Signature;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A data owner's days in a real {@link Chromium}, at a portal that the {@code holdfast} script has started; and what its thief gains. */
@Tag("gate")
class PortalIT extends PortalFixture {
    private static final String HOST = "127.67.3.1";
    private static final String PORTAL = "https://" + HOST + ":8686";
    private static final String FILE = "payroll " + ConsoleFixture.MARKUP;

    private String system;

    @Test
    void anOwnerBacksUpRestoresCertifiesAndLosesASite() throws Exception {
        walk(() -> {
            begin();
            backUp();
            restore();
            certify();
            steal();
            compareAndDownload();
            secondFactor();
            avoidABadBackup();
            loseLocal();
        });
    }

    private void begin() throws Exception {

        Files.writeString(cluster.source.resolve(FILE), "of November");
        Files.writeString(cluster.folder.resolve("password"), PASSWORD);
        holdfast(
                2,
                "portal add main --address " + cluster.local(44) + " --folder @portal --passphrase-file @passphrase");
        holdfast(0, "portal add main --address " + HOST + " --folder @portal --passphrase-file @passphrase");
        holdfast(2, "user add ada --role data-owner,viewer --passphrase-file @passphrase");
        String link = json("user add ada --role data-owner --passphrase-file @passphrase")
                .findValue("link")
                .asText();
        holdfast(0, "user add eve --role data-owner --password-file @password --passphrase-file @passphrase");
        holdfast(2, "user set eve --role administrator --passphrase-file @passphrase");
        holdfast(0, "user add root --role administrator --password-file @password --passphrase-file @passphrase");
        holdfast(0, "owner add finance --person ada --test-folder @tests");
        assertThat(holdfast(0, "owner systems --orphaned")).contains("crit", "ORPHANED");
        startPortal("portal", PORTAL);

        browser.open(link);
        browser.look("portal-first-password");
        browser.type("New password", PASSWORD);
        browser.type("Repeat password", PASSWORD);
        browser.press("Set it");
        browser.await("No systems are assigned to you yet");
        browser.look("portal-empty");

        holdfast(0, "client set crit --owner finance");
        assertThat(json("owner systems --orphaned")).isEmpty();
        system = json("owner systems").get(0).get("id").asText();
        browser.await("crit needs attention");
        browser.look("portal-no-backup");
        browser.press("Yes, mine");
    }

    private void backUp() throws Exception {
        Path away = Files.move(cluster.source, cluster.folder.resolve("away"));
        browser.press("Back up now");
        browser.await("Backup of crit failed");
        assertThat(main()).contains("Mount what should be there");
        browser.look("portal-failed");

        Files.move(away, cluster.source);
        browser.press("Fixed, run again");
        browser.await("was copied to both sites");
        browser.look("portal-backed-up");
        browser.press("To my data");
        browser.await("Your data is protected");
        browser.look("portal-data");
    }

    private void compareAndDownload() throws Exception {
        cluster.backup();
        String browse = "/systems/" + system + "/restore";
        browser.open(browse);
        assertThat(main()).doesNotContain("Download");
        holdfast(0, "downloads on crit");
        browser.open(browse);
        browser.field("payroll").check();
        browser.look("portal-download");
        assertThat(browser.download("Download").path()).hasContent("of November");
        cluster.await(() -> holdfast(0, "audit list"), log -> log.matches("(?s).*ada[^\n]*download.*"));
        browser.press("What changed");
        assertThat(main()).contains("1 changed");
        browser.look("portal-changes");
        browser.press("d1.file 1");
        browser.field("file 1").check();
        assertThat(browser.download("Download").path()).hasSize(1317);
        browser.open("/");
    }

    private void restore() throws IOException {
        Files.writeString(cluster.source.resolve(FILE), "spoilt");
        Path other = Files.writeString(cluster.source.resolve("d1/file 1"), "newer");
        browser.press("Restore");
        browser.field("payroll").check();
        browser.field("Original location, overwriting").check();
        browser.look("portal-browse");
        browser.press("Continue");
        browser.await("This would overwrite 1 file");
        browser.look("portal-review");
        assertThat(cluster.source.resolve(FILE)).hasContent("spoilt");
        browser.field("Overwrite them").check();
        browser.press("Restore 1 file");
        browser.await("Restored 1 file");
        browser.look("portal-restored");
        assertThat(cluster.source.resolve(FILE)).hasContent("of November");
        assertThat(other).hasContent("newer");
        for (String content : List.of("spoilt", "of November")) {
            browser.press("Undo");
            browser.await("This would overwrite 1 file");
            browser.field("Overwrite them").check();
            browser.press("Undo the restore");
            browser.await("Restored 1 file");
            assertThat(cluster.source.resolve(FILE)).hasContent(content);
        }

        browser.open("/systems/" + system + "/restore");
        browser.press("d1");
        browser.press("Continue");
        browser.await("Ready to restore");
        browser.press("Restore");
        browser.await("Restored");
        assertThat(newest("copy-").resolve("d1/file 1")).hasSize(1317);
        assertThat(newest("copy-").resolve("d2")).doesNotExist();
        assertThat(holdfast(0, "jobs").lines().filter(line -> line.contains("dry-run")))
                .as("the previews")
                .hasSize(4);
    }

    private void avoidABadBackup() throws Exception {
        Files.writeString(cluster.source.resolve(FILE), "encrypted");
        String bad = cluster.holdfast.backup("crit", false).piece().toString();
        holdfast(0, "mark " + bad + " bad");
        browser.open("/systems/" + system + "/restore");
        assertThat(browser.page.locator("#point").inputValue()).isNotEqualTo(bad);
        assertThat(main()).contains("The newest backup is bad");
        browser.look("portal-bad-backup");
        browser.press("Versions\\s+of payroll");
        browser.await(browser.page.getByText("(bad)"));
        assertThat(browser.page.locator("[name=point]:checked").count()).isZero();
        browser.look("portal-bad-version");

        browser.open("/systems/" + system + "/test?point=" + bad);
        browser.press("Continue");
        browser.press("Start the test");
        browser.await("Is it good enough");
        assertThat(main()).contains("It certifies nothing").doesNotContain("Yes, I am satisfied");
        browser.look("portal-bad-test");
        browser.press("No, something is wrong");
        browser.await("crit is not certified");

        Files.writeString(cluster.source.resolve(FILE), "of November");
        holdfast(0, "mark " + cluster.holdfast.backup("crit", false).piece() + " good --reason restored");
        runTest();
        browser.press("Yes, I am satisfied");
        browser.await("crit is certified");
        cluster.awaitAllProtected();
        browser.open("/");
    }

    private void runTest() throws IOException {
        browser.open("/tests");
        browser.press("Test ");
        browser.press("Continue");
        browser.await("Ready to test crit");
        browser.press("Start the test");
        browser.await("Is it good enough");
        assertThat(newest("test-").resolve(FILE)).hasContent("of November");
    }

    private void certify() throws Exception {
        runTest();
        browser.look("portal-decide");
        browser.type("Comment", "The rights are wrong " + ConsoleFixture.MARKUP);
        browser.press("No, something is wrong");
        browser.await("crit is not certified");
        assertThat(holdfast(5, "status")).contains("The owner of client crit is not satisfied");

        runTest();
        browser.press("Yes, I am satisfied");
        browser.await("crit is certified");
        browser.look("portal-certified");
        assertThat(cluster.holdfast.status().needs())
                .noneMatch(need -> need.kind().equals("not-certified"));

        // The auditor's question: one click shows it, the second one hands it over.
        browser.open("/");
        browser.look("portal");
        browser.press("Evidence");
        browser.await("crit is certified: ada tested it on");
        assertThat(main())
                .contains("Can be restored", "both sites", "signed by ada", "201 files", "The rights are wrong");
        browser.look("portal-evidence");
        Path export = browser.page
                .waitForDownload(() -> browser.control("Export").click())
                .path();
        prove(new ObjectMapper().readTree(export.toFile()).get(0));

        for (String path : List.of("/tests", "/report", "/systems/" + system + "/test", "/account")) {
            assertThat(browser.open(path)).as(path).isEqualTo(200);
            browser.look("portal-" + path.replaceAll(".*/", ""));
        }
        cluster.await(
                () -> browser.page
                        .request()
                        .get(PORTAL + "/report.csv?days=1826&system=" + system)
                        .text(),
                csv -> csv.lines()
                                .skip(1)
                                .mapToInt(line -> Integer.parseInt(line.split(",")[4]))
                                .sum()
                        == 1);
    }

    /** As an auditor would, with the JDK alone. */
    private void prove(JsonNode verdict) throws Exception {
        JsonNode proof = verdict.get("proof");
        var chain = CertificateFactory.getInstance("X.509")
                .generateCertificates(new ByteArrayInputStream(bytes(proof, "certificates")));
        X509Certificate signer = (X509Certificate) chain.iterator().next();
        assertThat(signer.getSubjectX500Principal().getName()).contains("operator ada");
        Signature check = Signature.getInstance("SHA256withECDSA");
        check.initVerify(signer.getPublicKey());
        check.update(bytes(proof, "signed"));
        assertThat(check.verify(Base64.getDecoder().decode(bytes(proof, "signature"))))
                .isTrue();
        assertThat(proof.get("signed").asText())
                .contains(HexFormat.of()
                        .formatHex(MessageDigest.getInstance("SHA-256").digest(bytes(proof, "statement"))));
        cluster.await(
                () -> holdfast(0, "audit list --who ada --json"),
                log -> log.contains(proof.get("signature").asText()));
    }

    private static byte[] bytes(JsonNode proof, String field) {
        return proof.get(field).asText().getBytes(StandardCharsets.UTF_8);
    }

    /** With the portal's folder, and the passwords of an administrator and of an owner who has no system. At a node that does not lead. */
    private void steal() throws Exception {
        TlsMaterial stolen = TlsMaterial.load(cluster.folder.resolve("portal/identity"));
        try (HttpClient pool = TlsIdentity.newHttpClient(stolen)) {
            RestClient node = RestClient.of(pool, new TlsIdentity(stolen), Endpoint.of(cluster.dr(4), 8443));
            PortalApi desk = node.as(PortalApi.class);
            assertThatThrownBy(node.api()::systems).hasMessageContaining("a portal itself may do nothing");
            assertThatThrownBy(() -> desk.password(typed("root"))).hasMessage("Name and password do not match.");

            assertThat(signInAtConsole("eve").text()).contains("sign in at the portal");
            String admins = signInAtConsole("root")
                    .headers()
                    .get("set-cookie")
                    .replaceAll("(?s).*__Host-session=([\\w-]+).*", "$1");
            assertThat(consoleStatus(admins)).isEqualTo(200);
            assertThatThrownBy(node.within(admins).api()::systems).hasMessageContaining("no data owner is signed in");
            String eves = desk.password(typed("eve")).session();
            assertThat(consoleStatus(eves)).isEqualTo(303);

            NodeApi eve = node.within(eves).api();
            NodeApi ada = node.within(desk.password(typed("ada")).session()).api();
            OwnerApi.Judgement said = ada.verdicts("crit").getFirst().judgement();
            OwnerApi.RestoreTest test = said.test();
            assertThat(eve.systems()).isEmpty();

            assertThat(eve.history(HistoryApi.Period.MONTH).clients()).isEmpty();
            for (ThrowingCallable call : List.<ThrowingCallable>of(
                    () -> eve.job(test.job()),
                    () -> eve.piece(test.piece()),
                    () -> eve.verdicts("crit"),
                    () -> eve.startDownload(new BrowseApi.DownloadRequest(test.piece(), "")),
                    () -> eve.changes(new BrowseApi.Comparison(test.piece(), test.piece(), "", 0)),
                    () -> eve.judge(said))) {
                assertThatThrownBy(call).hasMessageStartingWith("You have no such");
            }

            assertThat(ada.judge(said).result().judgement()).as("said twice").isEqualTo(said);
            assertThatThrownBy(() -> ada.judge(new OwnerApi.Judgement(test, false, "")))
                    .hasMessageContaining("has its verdict already");
            var faster = (OwnerApi.Judgement) ApiJson.read(
                    ApiJson.print(said).replaceAll("\"millis\":\\d+", "\"millis\":0"), OwnerApi.Judgement.class);
            assertThatThrownBy(() -> ada.judge(faster)).hasMessageContaining("not match the recorded result");
            tryAdasPagesAs(eves, node.within(eves).as(PortalApi.class).self().csrf(), test.job());
        }
    }

    private static PortalApi.Typed typed(String name) {
        return new PortalApi.Typed(name, PASSWORD, "", "", "", "");
    }

    private APIResponse signInAtConsole(String name) {
        return send("https://" + cluster.dr(4) + ":8444/login", "x=y", "name=" + name + "&password=" + PASSWORD);
    }

    private int consoleStatus(String session) {
        return send("https://" + cluster.dr(4) + ":8444/account", "__Host-session=" + session, null)
                .status();
    }

    /** Each form that ada has seen, and each page: without a session, without its token, and as eve. */
    private void tryAdasPagesAs(String session, String csrf, UUID job) {
        String cookie = "__Host-owner=" + session;
        Map<String, String> forms = new TreeMap<>(browser.forms);
        forms.keySet().removeIf(to -> !to.matches(".*/(systems|jobs)/.*"));
        forms.put(PORTAL + "/jobs/" + job + "/cancel", "csrf=");
        assertThat(forms.keySet().toString()).contains("/backup", "/restore", "/test", "/start", "/verdict");
        forms.forEach((to, fields) -> {
            assertThat(send(to, "x=y", fields).headers()).as(to).containsEntry("location", "/login");
            assertThat(send(to, cookie, fields).text()).as(to).contains("belongs to another session");
            assertThat(send(to, cookie, fields.replaceAll("csrf=[^&]*", "csrf=" + csrf))
                            .status())
                    .as(to)
                    .isEqualTo(404);
        });
        String at = "/systems/" + system;
        for (String path : List.of(
                at,
                at + "/evidence.json",
                at + "/restore",
                at + "/test",
                "/jobs/" + job,
                "/report?system=crit",
                "/report.csv?system=" + system)) {
            assertThat(send(PORTAL + path, cookie, null).status()).as(path).isEqualTo(404);
        }
    }

    private void secondFactor() throws Exception {
        browser.open("/account");
        browser.press("Set up an app");
        browser.look("portal-factor");
        String spare = browser.page.locator("#spares li").first().innerText();
        browser.type("Code", code(browser.page.locator("#secret").innerText()));
        browser.type("Your password", PASSWORD);
        browser.press("Turn the second factor on");
        browser.press("Sign out");
        browser.await("Sign in");
        browser.look("portal-login");
        browser.type("Name", "ada");
        browser.type("Password", PASSWORD);
        browser.press("Sign in");
        browser.type("Code", spare);
        browser.press("Sign in");
        browser.await("Your data");
    }

    /** What an app shows in half a minute, which counts for a whole one from now on (RFC 6238). */
    private static String code(String secret) throws Exception {
        Mac mac = Mac.getInstance("HmacSHA1");
        mac.init(new SecretKeySpec(BaseEncoding.base32().decode(secret), "HmacSHA1"));
        byte[] hash = mac.doFinal(ByteBuffer.allocate(8)
                .putLong(System.currentTimeMillis() / 30_000 + 1)
                .array());
        return String.format(
                Locale.ROOT, "%06d", (ByteBuffer.wrap(hash).getInt(hash[19] & 0xf) & Integer.MAX_VALUE) % 1_000_000);
    }

    /** The portal is lost with it. The session, and the evidence, are not. */
    private void loseLocal() throws Exception {
        cluster.processes.kill(List.of("l1", "portal"));
        browser.await(browser.page.getByText("The portal does not answer"));
        startPortal("portal", PORTAL);
        browser.await(browser.page.locator("#alarm").getByText("No backup or restore can start"));
        holdfast(0, "failover --force --yes");
        browser.await(browser.page.locator("#alarm").getByText("served from the DR site"));
        browser.look("portal-at-dr");
        browser.press("Evidence");
        browser.await("crit is certified: ada");
        runTest();
        browser.press("Yes, I am satisfied");
        browser.await(browser.page.getByText("for now at one site only"));

        certifyNothing();

        holdfast(0, "portal revoke main --yes");
        cluster.await(() -> browser.page.request().get(PORTAL + "/tests").text(), page -> !page.contains("crit"));
    }

    /** The source's disk was not mounted. */
    private void certifyNothing() throws Exception {
        Files.move(cluster.source, cluster.folder.resolve("away"));
        Files.createDirectory(cluster.source);
        UUID empty = cluster.holdfast.backup("crit", false).piece();
        browser.open("/systems/" + system + "/test?point=" + empty);
        browser.press("Continue");
        browser.await("Ready to test crit");
        browser.press("Start the test");
        browser.await("Is it good enough");
        assertThat(main()).contains("certifies nothing").doesNotContain("Yes, I am satisfied");
    }
}
