package io.holdfast.node.console.restore;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.FoundView;
import io.holdfast.web.page.PageFormat;
import io.holdfast.web.page.PageLinks;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The first restore step: a file name search and its results. Pure.
 *
 * @param client the client to search; empty for all
 * @param results null before a search, and after an error
 */
public record RestoreSearchPage(
        RestorableClients clients,
        String pattern,
        String client,
        boolean allOwners,
        @Nullable FoundView results,
        @Nullable ApiException error) {

    private static final int TIMELINE_DAYS = 90;

    /** Summarizes the results, and says so if some backups could not be searched. */
    public String title() {
        if (results == null) {
            return clients.all().isEmpty() ? "There is nothing to restore yet" : "What do you want to restore?";
        }
        if (results.hits().isEmpty()) {
            return "Nothing called " + pattern + (results.gaps().isEmpty() ? "" : " in what could be searched");
        }
        return PageFormat.count(results.paths())
                + " found"
                + (results.gaps().isEmpty() ? "" : " in what could be searched");
    }

    /** Returns the equivalent {@code holdfast} command. */
    public String command() {
        List<String> words = new ArrayList<>(client.isEmpty() ? List.of("find") : List.of("find", "--client", client));
        if (allOwners) {
            words.add("--all-owners");
        }
        words.addAll(pattern.startsWith("-") ? List.of("--", pattern) : List.of(pattern));
        return PageLinks.command(words.toArray(String[]::new));
    }

    public static String versionsLink(FoundView.Hit hit) {
        return PageLinks.to("/restore", "piece", hit.versions().getFirst().piece(), "path", hit.path());
    }

    /** An SVG path with a mark for each of the last 90 days that brought a version. */
    public static String timelinePath(FoundView.Hit hit, Instant now) {
        return hit.versions().stream()
                .map(version -> Math.max(
                        0,
                        Duration.between(PageFormat.toInstant(version.first()), now)
                                .toDays()))
                .filter(days -> days < TIMELINE_DAYS)
                .distinct()
                .map(days -> "M" + 2 * (TIMELINE_DAYS - 1 - days) + " 2h2.5v12h-2.5z")
                .collect(Collectors.joining());
    }
}
