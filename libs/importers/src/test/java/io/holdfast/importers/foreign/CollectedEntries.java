package io.holdfast.importers.foreign;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.common.base.CharMatcher;
import com.google.common.collect.Maps;
import io.holdfast.chunk.FileAttributes;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.importers.EntrySink;
import io.holdfast.importers.ForeignBackup;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/** What a reader gave, by path without outer slashes. Hard links share one instance. */
final class CollectedEntries implements EntrySink {
    final Map<String, CollectedEntry> entries = new TreeMap<>();
    final List<String> skipped = new ArrayList<>();

    record CollectedEntry(ManifestEntry.Type type, FileAttributes attributes, String data, long device) {
        Map<String, String> xattrs() {
            return Maps.transformValues(attributes.xattrs(), HexFormat.of()::formatHex);
        }
    }

    static CollectedEntries of(ForeignBackup backup) throws IOException {
        CollectedEntries sink = new CollectedEntries();
        backup.entries().readInto(sink);
        return sink;
    }

    CollectedEntry get(String path) {
        return Objects.requireNonNull(entries.get(path), () -> path + " is not in " + entries.keySet());
    }

    @Override
    public void folder(byte[] path, FileAttributes attributes) {
        special(path, ManifestEntry.Type.DIRECTORY, attributes, new byte[0], 0);
    }

    @Override
    public void file(byte[] path, FileAttributes attributes, InputStream content) throws IOException {
        if (key(path).endsWith("rejected")) {
            throw new IOException("The sink is full");
        }
        special(path, ManifestEntry.Type.FILE, attributes, content.readAllBytes(), 0);
    }

    @Override
    public void special(
            byte[] path, ManifestEntry.Type type, FileAttributes attributes, byte[] linkTarget, long device) {
        entries.put(key(path), new CollectedEntry(type, attributes, new String(linkTarget, ISO_8859_1), device));
    }

    @Override
    public void hardLink(byte[] path, byte[] existing) {
        entries.put(key(path), get(key(existing)));
    }

    @Override
    public void skipped(byte[] path, String why) {
        skipped.add(key(path) + ": " + why);
    }

    private static String key(byte[] path) {
        return CharMatcher.is('/').trimFrom(new String(path, ISO_8859_1)).replaceFirst("^\\./", "");
    }
}
