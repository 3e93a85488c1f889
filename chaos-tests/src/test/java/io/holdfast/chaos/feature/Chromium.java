package io.holdfast.chaos.feature;

import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Browser;
import com.microsoft.playwright.BrowserType;
import com.microsoft.playwright.Download;
import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.Playwright;
import com.microsoft.playwright.PlaywrightException;
import com.microsoft.playwright.TimeoutError;
import com.microsoft.playwright.options.AriaRole;
import com.microsoft.playwright.options.ColorScheme;
import com.microsoft.playwright.options.ScreenshotAnimations;
import com.microsoft.playwright.options.ScreenshotCaret;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;

/**
 * The {@code chromium} of the PATH, used as a person would. It collects what is wrong with the pages that it is shown, and
 * leaves pictures of them in {@code target/screens}: light on a desk and dark on a phone, and with {@code -Dholdfast.screens=all}
 * also the other way round.
 */
final class Chromium implements AutoCloseable {
    private static final Path SCREENS = Path.of("target/screens");
    private static final boolean ALL_SCREENS = "all".equals(System.getProperty("holdfast.screens"));
    private static final int PATIENCE_MILLIS = 100_000;
    private static final int MOST_TABS = 100;
    private static final int MOST_BYTES = 200_000;
    private static final String JUDGE = """
            async rules => (await axe.run({preload: false, resultTypes: ['violations'], ...(rules && {runOnly: rules})})).violations
                .filter(v => ['serious', 'critical'].includes(v.impact)).map(v => v.id + ' ' + v.nodes[0].html.slice(0, 200))
                .concat(document.documentElement.scrollWidth > innerWidth ? ['wider than the screen'] : [])
                .concat(document.querySelector('img[onerror]') ? ['text has become markup'] : [])\
            """;

    /** Exact forms that belong in logs and command lines only: microseconds, ISO durations, byte counts and constants. */
    private static final Pattern RAW_TEXT = Pattern.compile(
            "\\d\\.\\d{6}Z|\\bP\\d+D\\b|\\bPT\\d+[HMS]|\\d[\\d,]{3,} bytes|\\b(?!HOLDFAST)[A-Z]{4,}(_[A-Z]+)+\\b");

    private static final String PROSE = """
            () => { const page = document.body.cloneNode(true);
              page.querySelectorAll('code, pre, .log, .mono, .field, textarea').forEach(exact => exact.remove());
              return page.textContent; }\
            """;

    private static final String FORMS = """
            Object.fromEntries([...document.querySelectorAll('form[method=post]')].map(form =>
                [new URL(form.getAttribute('action') ?? '', location).href, String(new URLSearchParams(new FormData(form)))]))\
            """;

    final Page page;
    final List<String> faults = new ArrayList<>();

    /** The forms that were seen or sent: the address of each, and its fields. */
    final Map<String, String> forms = new TreeMap<>();

    private final Playwright playwright;
    private final String axe;

    Chromium() throws IOException {
        Optional<Path> program = Stream.of(System.getenv("PATH").split(File.pathSeparator))
                .map(folder -> Path.of(folder, "chromium"))
                .filter(Files::isExecutable)
                .findFirst();
        Assumptions.assumeTrue(program.isPresent(), "there is no chromium on the PATH");
        try (InputStream script = Chromium.class.getResourceAsStream("/axe.min.js")) {
            axe = new String(script.readAllBytes(), StandardCharsets.UTF_8);
        }
        playwright = Playwright.create(
                new Playwright.CreateOptions().setEnv(Map.of("PLAYWRIGHT_SKIP_BROWSER_DOWNLOAD", "1")));
        page = playwright
                .chromium()
                .launch(new BrowserType.LaunchOptions()
                        .setExecutablePath(program.orElseThrow())
                        .setArgs(List.of("--disable-gpu", "--ignore-certificate-errors")))
                .newContext(new Browser.NewContextOptions()
                        .setIgnoreHTTPSErrors(true)
                        .setViewportSize(1280, 800))
                .newPage();
        page.setDefaultTimeout(PATIENCE_MILLIS);
        page.onPageError(error -> faults.add(page.url() + ": " + error));
        page.onConsoleMessage(message -> {
            // A breach of the content security policy is told so, too. Killed nodes and refusals
            // are meant.
            if (message.type().equals("error") && !message.text().startsWith("Failed to load resource")) {
                faults.add(page.url() + ": " + message.text());
            }
        });
        page.onRequest(sent -> {
            if (sent.method().equals("POST")) {
                forms.put(sent.url(), sent.postData());
            }
        });
        page.onResponse(answer -> {
            if (answer.status() == 500
                    || answer.status() >= 400 && answer.url().contains("/assets/")
                    || Long.parseLong(answer.headers().getOrDefault("content-length", "0")) > MOST_BYTES) {
                faults.add(answer.url() + ": " + answer.status() + " " + answer.headers());
            }
        });
    }

    /** Opens an address, or a path at the same node; answers the status. */
    int open(String address) {
        return page.navigate(
                        address.startsWith("/")
                                ? URI.create(page.url()).resolve(address).toString()
                                : address)
                .status();
    }

    /** Waits, without a reload, until the title has this in it. */
    void await(String regex) {
        await(page.locator("h1").filter(new Locator.FilterOptions().setHasText(Pattern.compile(regex))));
    }

    void await(Locator part) {
        try {
            part.first().waitFor();
            page.waitForLoadState();
        } catch (TimeoutError e) {
            throw new AssertionError(
                    "No "
                            + part
                            + " at "
                            + page.url()
                            + ":\n"
                            + page.locator("body").innerText().replace('\n', '|')
                            + "\n"
                            + faults,
                    e);
        }
    }

    Locator field(String label) {
        return page.getByLabel(Pattern.compile("^\\s*" + label)).first();
    }

    /** The first button or link whose name begins so. */
    Locator control(String name) {
        Page.GetByRoleOptions named = new Page.GetByRoleOptions().setName(Pattern.compile("^\\s*" + name));
        return page.getByRole(AriaRole.BUTTON, named)
                .or(page.getByRole(AriaRole.LINK, named))
                .and(page.locator("main *"))
                .first();
    }

    /** Goes to a button or link by the Tab key, presses Enter, and waits for the next page. */
    void press(String name) {
        tabTo(control(name));
        page.evaluate("document.body.dataset.left = 1");
        page.keyboard().press("Enter");
        await(page.locator("body:not([data-left])"));
    }

    /** Goes to a field by the Tab key, and types over what is there. */
    void type(String label, String text) {
        tabTo(field(label));
        page.keyboard().press("Control+A");
        page.keyboard().insertText(text);
    }

    void tabTo(Locator control) {
        await(control);
        for (int tabs = 0;
                !control.evaluate("it => it === document.activeElement").equals(true);
                tabs++) {
            assertThat(tabs).as("presses of Tab on the way to %s", control).isLessThan(MOST_TABS);
            page.keyboard().press(page.locator(".skip:focus").count() == 0 ? "Tab" : "Enter");
        }
    }

    /** Judges the page as it is now: light on a desk, and dark on a phone. */
    void look(String name) {
        for (int tries = 1; ; tries++) {
            try {
                lookOnce(name);
                return;
            } catch (PlaywrightException e) {
                // A live page may load itself again at any moment.
                if (tries == 3) {
                    throw e;
                }
                page.waitForLoadState();
                dress(ColorScheme.LIGHT, 1280);
            }
        }
    }

    private void lookOnce(String name) {
        page.evaluate("() => {" + axe + "}");
        judge(name, null);
        RAW_TEXT.matcher((String) page.evaluate(PROSE))
                .results()
                .forEach(raw -> faults.add(name + ": raw text " + raw.group()));
        ((Map<?, ?>) page.evaluate(FORMS)).forEach((to, fields) -> forms.putIfAbsent((String) to, (String) fields));
        dress(ColorScheme.DARK, 390);
        judge(name + "-phone", List.of("color-contrast", "button-name", "link-name", "scrollable-region-focusable"));
        if (ALL_SCREENS) {
            dress(ColorScheme.LIGHT, 390);
            judge(name + "-phone-light", List.of("color-contrast"));
            dress(ColorScheme.DARK, 1280);
            judge(name + "-dark", List.of("color-contrast"));
        }
        dress(ColorScheme.LIGHT, 1280);
    }

    private void dress(ColorScheme scheme, int width) {
        page.emulateMedia(new Page.EmulateMediaOptions().setColorScheme(scheme));
        page.setViewportSize(width, 800);
    }

    private void judge(String name, List<String> rules) {
        page.screenshot(new Page.ScreenshotOptions()
                .setPath(SCREENS.resolve(name + ".png"))
                .setFullPage(true)
                .setCaret(ScreenshotCaret.INITIAL)
                .setAnimations(ScreenshotAnimations.DISABLED));
        ((List<?>) page.evaluate(JUDGE, rules)).forEach(fault -> faults.add(name + ": " + fault));
    }

    @Override
    public void close() {
        playwright.close();
    }

    /** Presses a button that makes the browser save a file. */
    Download download(String name) {
        tabTo(control(name));
        return page.waitForDownload(() -> page.keyboard().press("Enter"));
    }
}
