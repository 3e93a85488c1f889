package io.holdfast.node.cli.access;

import io.holdfast.standard.AuditEntry;
import io.holdfast.standard.NotedDeed;
import java.io.IOException;
import java.io.Reader;
import java.util.Optional;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The result of checking the hash chain of an exported audit log.
 *
 * @param first the number of the first entry
 * @param last the number of the last entry with an intact chain
 * @param hash the hash of entry {@code last}
 * @param flaw why the chain breaks after that entry, if it does
 */
record AuditChainCheckResult(long first, long last, String hash, Optional<String> flaw) {
    /** Reads up to the end or the first flaw, one bounded line at a time. */
    static AuditChainCheckResult read(Reader in, LongConsumer progress) throws IOException {
        String line = readLine(in);
        Optional<AuditEntry> start =
                Optional.ofNullable(line).flatMap(AuditEntry::read).filter(e -> e.number() > 0);
        if (start.isEmpty()) {
            return new AuditChainCheckResult(
                    0, 0, AuditEntry.START, Optional.of("its first line is no entry, or was changed"));
        }
        long first = start.get().number();
        long last = first - 1;
        String hash = start.get().previous();
        for (; line != null; line = readLine(in)) {
            Optional<String> flaw = AuditEntry.flaw(line, last + 1, hash);
            if (flaw.isPresent()) {
                return new AuditChainCheckResult(first, last, hash, flaw);
            }
            hash = AuditEntry.hashOf(line);
            if (++last % AuditEntry.PART == 0) {
                progress.accept(last);
            }
        }
        return new AuditChainCheckResult(first, last, hash, Optional.empty());
    }

    private static @Nullable String readLine(Reader in) throws IOException {
        StringBuilder line = new StringBuilder();
        int c;
        while ((c = in.read()) >= 0 && c != '\n' && line.length() <= NotedDeed.MOST_CHARS) {
            line.append((char) c);
        }
        return c < 0 && line.isEmpty() ? null : line.toString().stripTrailing();
    }

    String head() {
        return last + ":" + hash;
    }
}
