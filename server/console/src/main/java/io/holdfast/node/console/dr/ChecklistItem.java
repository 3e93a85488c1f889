package io.holdfast.node.console.dr;

/**
 * One line of a checklist.
 *
 * @param tone {@code good}, {@code warn}, {@code bad}, {@code now} (in progress) or {@code wait} (pending)
 * @param figure shown on the right; may be empty
 * @param detail shown below; may be empty
 * @param path the target of the text's link; may be empty
 */
public record ChecklistItem(String tone, String text, String figure, String detail, String path) {
    ChecklistItem(String tone, String text, String figure, String detail) {
        this(tone, text, figure, detail, "");
    }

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
