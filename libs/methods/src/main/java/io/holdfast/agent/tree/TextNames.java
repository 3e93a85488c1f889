package io.holdfast.agent.tree;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Utf8;
import io.holdfast.common.PathEscaper;
import java.util.List;

/** File names for interfaces that take only text. */
public final class TextNames {
    private TextNames() {}

    /** Decodes a name as UTF-8, or escapes it with {@link PathEscaper} if it is not valid UTF-8. */
    public static String of(byte[] name) {
        return Utf8.isWellFormed(name) ? new String(name, UTF_8) : PathEscaper.of(name);
    }

    /** The names that {@link #of} turns into this text, the literal one first. */
    public static List<byte[]> candidateNames(String text) {
        return PathEscaper.readings(text).reversed().stream()
                .filter(name -> of(name).equals(text))
                .toList();
    }

    /** Like {@link #of}, but encodes backslashes, which Windows treats as separators that could escape the target folder. */
    public static String zipEntryName(byte[] path) {
        return of(path).replace("\\", "%5C");
    }
}
