package io.holdfast.chaos.feature;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.microsoft.playwright.APIResponse;
import com.microsoft.playwright.PlaywrightException;
import com.microsoft.playwright.options.RequestOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;
import org.junit.jupiter.api.function.Executable;

/** A small cluster, portals that the {@code holdfast} script has started, and a data owner's {@link Chromium}. */
abstract class PortalFixture {
    static final String PASSWORD = ConsoleFixture.PASSWORD;

    SmallCluster cluster;
    Chromium browser;

    /** A test folder. */
    Path tests;

    @SuppressWarnings("AssignmentExpression") // subclasses use the resources through fields
    void walk(Executable steps) throws Exception {
        try (var _ = browser = new Chromium();
                var _ = cluster = new SmallCluster()) {
            try {
                tests = Files.createDirectory(cluster.folder.resolve("tests"));
                steps.execute();
                assertThat(browser.faults).isEmpty();
            } catch (Throwable e) {
                cluster.processes
                        .names()
                        .forEach(name -> cluster.processes.logTail(name, 40).forEach(System.out::println));
                throw new AssertionError("Faults so far: " + browser.faults, e);
            }
        }
    }

    /** A word with {@code @} before it is a file of this test. */
    String holdfast(int exit, String command) {
        return cluster.says(
                exit, command.replace(" @", " " + cluster.folder + "/").split(" "));
    }

    JsonNode json(String command) throws IOException {
        return new ObjectMapper().readTree(holdfast(0, command + " --json"));
    }

    /** Starts the portal of a folder, and waits until it answers at its address. */
    void startPortal(String folder, String address) throws Exception {
        cluster.launch.startPortal(
                folder, cluster.folder.resolve(folder).resolve("portal.yml"), "-XX:TieredStopAtLevel=1");
        cluster.await(() -> isServed(address), served -> served);
    }

    private boolean isServed(String address) {
        try {
            return browser.page.request().get(address + "/assets/logo.svg").ok();
        } catch (PlaywrightException e) {
            return false;
        }
    }

    String main() {
        return browser.page.locator("main").innerText();
    }

    Path newest(String kind) throws IOException {
        try (Stream<Path> all = Files.list(tests)) {
            return all.filter(path -> path.getFileName().toString().startsWith(kind))
                    .max(Comparator.naturalOrder())
                    .orElseThrow();
        }
    }

    APIResponse send(String address, String cookie, String form) {
        RequestOptions options = RequestOptions.create().setMaxRedirects(0).setHeader("Cookie", cookie);
        return form == null
                ? browser.page.request().get(address, options)
                : browser.page
                        .request()
                        .post(
                                address,
                                options.setHeader("Content-Type", "application/x-www-form-urlencoded")
                                        .setData(form));
    }
}
