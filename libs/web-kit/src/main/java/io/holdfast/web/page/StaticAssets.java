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
    private static final String WEBJARS_PATH = "/META-INF/resources/webjars/";
    private static final String CSS_TYPE = "text/css; charset=utf-8";
    private static final String SCRIPT_TYPE = "text/javascript; charset=utf-8";
    private static final Map<String, Asset> ASSETS_BY_NAME = Map.of(
            "holdfast.css", new Asset("holdfast.css", CSS_TYPE),
            "holdfast.js", new Asset("holdfast.js", SCRIPT_TYPE),
            "live.js", new Asset("live.js", SCRIPT_TYPE),
            "logo.svg", new Asset("logo.svg", "image/svg+xml"),
            "htmx.js", new Asset(WEBJARS_PATH + "htmx.org/2.0.11/dist/htmx.min.js", SCRIPT_TYPE),
            "uplot.js", new Asset(WEBJARS_PATH + "uplot/1.6.30/dist/uPlot.iife.min.js", SCRIPT_TYPE),
            "uplot.css", new Asset(WEBJARS_PATH + "uplot/1.6.30/dist/uPlot.min.css", CSS_TYPE));

    private static final class Asset {
        final byte[] bytes;
        final String contentType;
        final String contentHash;

        Asset(String resource, String contentType) {
            try (InputStream in = Objects.requireNonNull(StaticAssets.class.getResourceAsStream(resource), resource)) {
                this.bytes = in.readAllBytes();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            this.contentType = contentType;
            this.contentHash = Integer.toHexString(Arrays.hashCode(bytes));
        }
    }

    public static String url(String name) {
        return "/assets/" + name + "?" + Objects.requireNonNull(ASSETS_BY_NAME.get(name), name).contentHash;
    }

    private StaticAssets() {}

    public static HttpResponse<?> serve(String name) {
        Asset asset = ASSETS_BY_NAME.get(name);
        return asset == null
                ? HttpResponse.notFound()
                : HttpResponse.ok(asset.bytes)
                        .contentType(asset.contentType)
                        .header("Cache-Control", "max-age=31536000, immutable");
    }
}
