package io.holdfast.node.cli.jobs;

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
record SettingsDiff(Optional<SettingsDocument> before, SettingsDocument after) {
    /** Whether the settings or the tag differ. The tag matters because it selects the receiving devices. */
    boolean hasChanges() {
        return before.filter(old -> old.getTag().equals(after.getTag())
                        && old.getSettingsList().equals(after.getSettingsList()))
                .isEmpty();
    }

    /** @param withLines whether to show the values, which may be secrets */
    String format(boolean withLines) {
        if (!hasChanges()) {
            return "unchanged since the last group restore.";
        }
        List<String> text = new ArrayList<>();
        text.add(
                before.isEmpty()
                        ? "no backup from an earlier group restore is available, so everything is new:"
                        : "changed since the last group restore:");
        before.map(SettingsDocument::getTag)
                .filter(tag -> !tag.equals(after.getTag()))
                .ifPresent(tag -> text.add("  Its tag was '" + tag + "'"));
        Map<String, List<Setting>> old = byName(before.orElse(SettingsDocument.getDefaultInstance()));
        Map<String, List<Setting>> next = byName(after);
        SortedSet<String> names = new TreeSet<>(old.keySet());
        names.addAll(next.keySet());
        for (String name : names) {
            List<Setting> oldItems = old.getOrDefault(name, List.of());
            List<Setting> newItems = next.getOrDefault(name, List.of());
            if (!oldItems.equals(newItems)) {
                text.add((oldItems.isEmpty() ? "  + " : newItems.isEmpty() ? "  - " : "  ~ ") + escape(name));
                appendDiff(metadataLines(oldItems), metadataLines(newItems), text);
                if (withLines) {
                    appendDiff(valueLines(oldItems), valueLines(newItems), text);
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

    private static List<String> metadataLines(List<Setting> settings) {
        return settings.stream()
                .filter(one -> !one.toBuilder().clearName().clearValue().build().equals(Setting.getDefaultInstance()))
                .map(one -> "(%s, mode %o, owner %s:%s)"
                        .formatted(
                                one.getKind() == Setting.Kind.VALUE
                                        ? "file"
                                        : one.getKind().name().toLowerCase(Locale.ROOT),
                                one.getMode(),
                                one.getUser(),
                                one.getGroup()))
                .toList();
    }

    private static List<String> valueLines(List<Setting> settings) {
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
    private static void appendDiff(List<String> oldItems, List<String> newItems, List<String> text) {
        int maxCommon = Math.min(oldItems.size(), newItems.size());
        int head = 0;
        while (head < maxCommon && oldItems.get(head).equals(newItems.get(head))) {
            head++;
        }
        int tail = 0;
        while (head + tail < maxCommon
                && oldItems.get(oldItems.size() - 1 - tail).equals(newItems.get(newItems.size() - 1 - tail))) {
            tail++;
        }
        oldItems.subList(head, oldItems.size() - tail).forEach(line -> text.add("      - " + escape(line)));
        newItems.subList(head, newItems.size() - tail).forEach(line -> text.add("      + " + escape(line)));
    }

    private static String escape(String text) {
        return TerminalEscaper.escape(text).replace("\n", "\\x0a");
    }
}
