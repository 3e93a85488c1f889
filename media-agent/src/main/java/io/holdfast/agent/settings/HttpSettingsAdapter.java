package io.holdfast.agent.settings;

import com.google.protobuf.ByteString;
import io.holdfast.agent.orders.SettingsPieceCodec;
import io.holdfast.agent.proto.v1.Setting;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Json;
import io.holdfast.transport.wire.RemoteException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a device with a REST interface: each is the body of one URL, read by GET and written by PUT or POST. A backup
 * can refer only to the configured URLs, by name. Redirects are not followed.
 *
 * @param keepFields device-specific top-level JSON fields, such as a serial number. A backup omits them, and a restore sends
 *     the device's current values
 */
record HttpSettingsAdapter(
        Transport transport, SortedMap<String, URI> urls, List<String> keepFields, SettingsAdapterFactory.Tag tagSource)
        implements SettingsAdapter {
    /** Sends HTTP requests to the device. */
    record Transport(String verb, Map<String, String> headers) {
        private static final int TIMEOUT_MILLIS = 5_000;

        byte[] get(URI url) throws IOException {
            return call(url, null);
        }

        void put(URI url, byte[] body) throws IOException {
            var _ = call(url, body);
        }

        private byte[] call(URI url, byte @Nullable [] body) throws IOException {
            HttpURLConnection http = (HttpURLConnection) url.toURL().openConnection(Proxy.NO_PROXY);
            http.setConnectTimeout(TIMEOUT_MILLIS);
            http.setReadTimeout(TIMEOUT_MILLIS);
            http.setInstanceFollowRedirects(false);
            http.setRequestMethod(body == null ? "GET" : verb);
            http.setRequestProperty("Accept", "application/json, */*");
            if (body != null) {
                http.setDoOutput(true);
                http.setRequestProperty("Content-Type", "application/json");
            }
            headers.forEach(http::setRequestProperty);
            // Without the query, which may hold a password.
            String what = http.getRequestMethod() + " " + url.getAuthority() + url.getPath();
            boolean sent = false;
            int status;
            byte[] answer;
            try {
                http.connect();
                if (body != null) {
                    sent = true;
                    try (OutputStream out = http.getOutputStream()) {
                        out.write(body);
                    }
                }
                status = http.getResponseCode();
                answer = status / 100 == 2 && body == null ? read(http.getInputStream()) : new byte[0];
            } catch (IOException e) {
                throw retryableError(sent, "The device does not answer " + what + ": " + e.getMessage());
            } finally {
                http.disconnect();
            }
            String message = "The device answers " + what + " with status " + status;
            if (status >= 500 || status == 429) {
                throw retryableError(sent, message);
            }
            if (status / 100 != 2) {
                throw new IOException(message);
            }
            SettingsPieceCodec.requireWithinLimits(1, answer.length);
            return answer;
        }

        private static RemoteException retryableError(boolean sent, String message) {
            return sent ? new RemoteException.Unknown(message, null) : new RemoteException.Unavailable(message, null);
        }

        /** Reads a response until it ends or exceeds the size limit. An overall timeout guards against a very slow sender. */
        private static byte[] read(InputStream in) throws IOException {
            long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(TIMEOUT_MILLIS);
            ByteArrayOutputStream all = new ByteArrayOutputStream();
            byte[] buffer = new byte[8192];
            for (int count; all.size() <= SettingsPieceCodec.MAX_BYTES && (count = in.read(buffer)) >= 0; ) {
                if (System.nanoTime() - end > 0) {
                    throw new IOException("its answer does not end");
                }
                all.write(buffer, 0, count);
            }
            return all.toByteArray();
        }
    }

    /** Returns a reader of the tag at a URL: the whole body, or the given JSON fields joined by spaces. */
    static SettingsAdapterFactory.Tag tagAt(Transport transport, URI url, List<String> fields) {
        return () -> {
            byte[] body = transport.get(url);
            if (fields.isEmpty()) {
                return new String(body, StandardCharsets.UTF_8).strip();
            }
            SortedMap<String, Json> all = parseObject("tagUrl", body);
            StringJoiner tag = new StringJoiner(" ");
            for (String field : fields) {
                tag.add(
                        switch (all.get(field)) {
                            case null -> throw new IOException("The answer of tagUrl has no field '" + field + "'");
                            case Json.Str(String text) -> text;
                            case Json other -> other.print();
                        });
            }
            return tag.toString();
        };
    }

    @Override
    public String tag() throws IOException {
        return tagSource.get();
    }

    @Override
    public List<Setting> readSettings() throws IOException {
        List<Setting> settings = new ArrayList<>();
        for (Map.Entry<String, URI> url : urls.entrySet()) {
            byte[] body = withDeviceFields(url.getKey(), transport.get(url.getValue()), Map.of());
            settings.add(Setting.newBuilder()
                    .setName(url.getKey())
                    .setValue(ByteString.copyFrom(body))
                    .build());
        }
        return settings;
    }

    @Override
    public void writeSettings(List<Setting> settings) throws IOException {
        if (!settings.stream().map(Setting::getName).toList().equals(List.copyOf(urls.keySet()))
                || settings.stream().anyMatch(setting -> setting.getKind() != Setting.Kind.VALUE)) {
            throw new IOException("The backup has other settings than this device's " + urls.keySet());
        }
        Map<URI, byte[]> bodies = new LinkedHashMap<>();
        for (Setting setting : settings) {
            String name = setting.getName();
            URI url = Objects.requireNonNull(urls.get(name));
            Map<String, Json> deviceFields = keepFields.isEmpty() ? Map.of() : parseObject(name, transport.get(url));
            bodies.put(url, withDeviceFields(name, setting.getValue().toByteArray(), deviceFields));
        }
        int written = 0;
        for (Map.Entry<URI, byte[]> body : bodies.entrySet()) {
            try {
                transport.put(body.getKey(), body.getValue());
            } catch (IOException e) {
                throw written == 0
                        ? e
                        : new RemoteException.Unknown(
                                "%s of %s settings are written. %s".formatted(written, bodies.size(), e.getMessage()),
                                e);
            }
            written++;
        }
    }

    /** Returns the body with its device-specific fields replaced by those in {@code deviceFields}. */
    private byte[] withDeviceFields(String name, byte[] body, Map<String, Json> deviceFields) throws IOException {
        if (keepFields.isEmpty()) {
            return body;
        }
        SortedMap<String, Json> fields = parseObject(name, body);
        for (String field : keepFields) {
            fields.compute(field, (_, _) -> deviceFields.get(field));
        }
        return new Json.Obj(fields).print().getBytes(StandardCharsets.UTF_8);
    }

    private static SortedMap<String, Json> parseObject(String name, byte[] body) throws IOException {
        try {
            if (Json.parse(new String(body, StandardCharsets.UTF_8)) instanceof Json.Obj object) {
                return new TreeMap<>(object.fields());
            }
        } catch (FormatException e) {
            // Its message would quote settings, which no server may read.
        }
        throw new IOException("'" + name + "' is not a JSON object, so its fields cannot be selected");
    }
}
