package io.holdfast.node.cli;

import io.holdfast.agent.proto.v1.Setting;
import io.holdfast.agent.proto.v1.SettingsDocument;
import io.holdfast.common.TerminalEscaper;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * The differences between a reference device's settings and those that a group last received. An attacker may control them, so
 * nothing is omitted and no name or value can inject a line. Pure.
 *
 * @param before the previous settings; empty if unknown
 */
record SettingsDiff(Optional<SettingsDocument> before, SettingsDocument now) {
    /** Whether the settings or the tag differ. The tag matters because it selects the receiving devices. */
    boolean any() {
        return before.filter(old ->
                        old.getTag().equals(now.getTag())
                                && old.getSettingsList().equals(now.getSettingsList()))
                .isEmpty();
    }

    /** @param withLines whether to show the values, which may be secrets */
    String text(boolean withLines) {
        if (!any()) {
            return "unchanged since the last group restore.";
        }
        List<String> text = new ArrayList<>();
        text.add(
                before.isEmpty()
                        ? "no backup from an earlier group restore is available, so everything is new:"
                        : "changed since the last group restore:");
        before.map(SettingsDocument::getTag)
                .filter(tag -> !tag.equals(now.getTag()))
                .ifPresent(tag -> text.add("  Its tag was '" + tag + "'"));
        Map<String, List<Setting>> old =
                byName(before.orElse(SettingsDocument.getDefaultInstance()));
        Map<String, List<Setting>> next = byName(now);
        SortedSet<String> names = new TreeSet<>(old.keySet());
        names.addAll(next.keySet());
        for (String name : names) {
            List<Setting> was = old.getOrDefault(name, List.of());
            List<Setting> is = next.getOrDefault(name, List.of());
            if (!was.equals(is)) {
                text.add((was.isEmpty() ? "  + " : is.isEmpty() ? "  - " : "  ~ ") + shown(name));
                differ(facts(was), facts(is), text);
                if (withLines) {
                    differ(lines(was), lines(is), text);
                }
            }
        }
        if (text.size() == 1 && before.isPresent()) {
            text.add("  The settings are in a different order");
        }
        return String.join("\n", text);
    }

    /** Maps to lists because a compromised device may repeat a name. */
    private static Map<String, List<Setting>> byName(SettingsDocument document) {
        return document.getSettingsList().stream().collect(Collectors.groupingBy(Setting::getName));
    }

    private static List<String> facts(List<Setting> settings) {
        return settings.stream()
                .filter(one ->
                        !one.toBuilder()
                                .clearName()
                                .clearValue()
                                .build()
                                .equals(Setting.getDefaultInstance()))
                .map(one ->
                        "(%s, mode %o, owner %s:%s)"
                                .formatted(
                                        one.getKind() == Setting.Kind.VALUE
                                                ? "file"
                                                : one.getKind().name().toLowerCase(Locale.ROOT),
                                        one.getMode(),
                                        one.getUser(),
                                        one.getGroup()))
                .toList();
    }

    private static List<String> lines(List<Setting> settings) {
        List<String> lines = new ArrayList<>();
        for (Setting one : settings) {
            if (!one.getValue().isValidUtf8()) {
                lines.add("(binary) " + HexFormat.of().formatHex(one.getValue().toByteArray()));
            } else if (!one.getValue().isEmpty()) {
                Collections.addAll(lines, one.getValue().toStringUtf8().split("\n", -1));
            }
        }
        return lines;
    }

    /** Appends all lines from the first difference to the last. */
    private static void differ(List<String> was, List<String> is, List<String> text) {
        int most = Math.min(was.size(), is.size());
        int head = 0;
        while (head < most && was.get(head).equals(is.get(head))) {
            head++;
        }
        int tail = 0;
        while (head + tail < most
                && was.get(was.size() - 1 - tail).equals(is.get(is.size() - 1 - tail))) {
            tail++;
        }
        was.subList(head, was.size() - tail).forEach(line -> text.add("      - " + shown(line)));
        is.subList(head, is.size() - tail).forEach(line -> text.add("      + " + shown(line)));
    }

    private static String shown(String text) {
        return TerminalEscaper.harmless(text).replace("\n", "\\x0a");
    }
}
