package io.holdfast.node.console.dr;

/**
 * One line of a checklist.
 *
 * @param tone {@code good}, {@code warn}, {@code bad}, {@code now} for what goes on, {@code wait} for what is to come
 * @param figure on the right; may be empty, as may the rest
 * @param detail below
 * @param path where its text leads
 */
public record ChecklistItem(String tone, String text, String figure, String detail, String path) {
    ChecklistItem(String tone, String text, String figure, String detail) {
        this(tone, text, figure, detail, "");
    }

    /** The name of its icon. */
    public String icon() {
        return switch (tone) {
            case "good" -> "check";
            case "warn" -> "warn";
            case "bad" -> "cross";
            case "now" -> "play";
            default -> "clock";
        };
    }
}
