package io.holdfast.node.alerts;

import io.holdfast.common.DurableFile;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.SentAlerts;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Json;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A file of the alerts that a node has sent by itself, since the cluster state cannot be written without a leader. Not thread-safe. */
public final class SentAlertsFile {
    private static final Logger LOG = LoggerFactory.getLogger(SentAlertsFile.class);
    private static final int MAX_BYTES = 1 << 20;

    private final Path file;
    private SentAlerts sentAlerts = SentAlerts.EMPTY;

    SentAlertsFile(Path file) {
        this.file = file;
        if (Files.exists(file)) {
            try (InputStream in = Files.newInputStream(file)) {
                sentAlerts = parse(new String(in.readNBytes(MAX_BYTES), StandardCharsets.UTF_8));
            } catch (IOException | FormatException e) {
                LOG.warn("Cannot read {}, so alerts may be repeated: {}", file, e.getMessage());
            }
        }
    }

    /** Reads the file's text. @throws FormatException when it is damaged */
    public static SentAlerts parse(String text) {
        Json json = Json.parse(text);
        Map<String, Long> open = new HashMap<>();
        json.get("open").entries().forEach((key, at) -> open.put(key, at.longValue()));
        return new SentAlerts(json.longValue("messages"), ClusterState.NO_EPOCH, open);
    }

    SentAlerts sentAlerts() {
        return sentAlerts;
    }

    /** Records a sent message. If the disk is full, the record is kept only in memory, so alerts continue. */
    void recordSent(StateCommand.AlertTold command, long nowMicros) {
        sentAlerts = sentAlerts.withSent(command, nowMicros);
        Json.Builder open = Json.object();
        sentAlerts.open().forEach((key, at) -> open.put(key, at.longValue()));
        Json json = Json.object()
                .put("messages", sentAlerts.messages())
                .put("open", open.build())
                .build();
        try {
            Files.createDirectories(Objects.requireNonNull(file.getParent()));
            DurableFile.write(file, json.print().getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            LOG.warn("Cannot write {}, so a restart may repeat alerts: {}", file, e.toString());
        }
    }

    void delete() {
        try {
            Files.deleteIfExists(file);
        } catch (IOException e) {
            LOG.warn("Cannot delete the obsolete {}: {}", file, e.toString());
        }
    }
}
