package io.holdfast.web.page;

import io.micronaut.http.HttpResponse;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.Map;
import java.util.Objects;

/** Serves stylesheets and scripts. URLs contain a content hash, so browsers cache them until an upgrade. */
public final class StaticAssets {
    private static final String WEBJARS = "/META-INF/resources/webjars/";
    private static final String CSS = "text/css; charset=utf-8";
    private static final String SCRIPT = "text/javascript; charset=utf-8";
    private static final Map<String, Asset> ALL =
            Map.of(
                    "holdfast.css", new Asset("holdfast.css", CSS),
                    "holdfast.js", new Asset("holdfast.js", SCRIPT),
                    "live.js", new Asset("live.js", SCRIPT),
                    "logo.svg", new Asset("logo.svg", "image/svg+xml"),
                    "htmx.js", new Asset(WEBJARS + "htmx.org/2.0.4/dist/htmx.min.js", SCRIPT),
                    "uplot.js", new Asset(WEBJARS + "uplot/1.6.30/dist/uPlot.iife.min.js", SCRIPT),
                    "uplot.css", new Asset(WEBJARS + "uplot/1.6.30/dist/uPlot.min.css", CSS));

    private static final class Asset {
        final byte[] bytes;
        final String type;
        final String sum;

        Asset(String resource, String type) {
            try (InputStream in =
                    Objects.requireNonNull(
                            StaticAssets.class.getResourceAsStream(resource), resource)) {
                this.bytes = in.readAllBytes();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            this.type = type;
            this.sum = Integer.toHexString(Arrays.hashCode(bytes));
        }
    }

    public static String of(String name) {
        return "/assets/" + name + "?" + Objects.requireNonNull(ALL.get(name), name).sum;
    }

    private StaticAssets() {}

    public static HttpResponse<?> answer(String name) {
        Asset asset = ALL.get(name);
        return asset == null
                ? HttpResponse.notFound()
                : HttpResponse.ok(asset.bytes)
                        .contentType(asset.type)
                        .header("Cache-Control", "max-age=31536000, immutable");
    }
}
