package io.holdfast.harness.report;

import com.google.common.html.HtmlEscapers;
import java.util.Locale;

/** An inline SVG picture that is drawn shape by shape. Styles are the page's CSS classes. */
final class Svg {
    private final StringBuilder shapes = new StringBuilder();
    private final int width;
    private final int height;

    Svg(int width, int height) {
        this.width = width;
        this.height = height;
    }

    static String escape(String text) {
        return HtmlEscapers.htmlEscaper().escape(text);
    }

    /** @param tooltip empty for none */
    void rect(String style, double x, double y, double w, double h, String tooltip) {
        shapes.append(String.format(
                Locale.ROOT,
                "<rect class=\"%s\" x=\"%.1f\" y=\"%.1f\" width=\"%.1f\" height=\"%.1f\">%s</rect>",
                escape(style),
                x,
                y,
                w,
                h,
                tooltip.isEmpty() ? "" : "<title>" + escape(tooltip) + "</title>"));
    }

    void text(String style, double x, double y, String text) {
        shapes.append(String.format(
                Locale.ROOT, "<text class=\"%s\" x=\"%.1f\" y=\"%.1f\">%s</text>", style, x, y, escape(text)));
    }

    String render(String label) {
        return "<svg viewBox=\"0 0 %s %s\" role=\"img\" aria-label=\"%s\">%s</svg>"
                .formatted(width, height, escape(label), shapes);
    }
}
