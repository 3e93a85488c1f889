package io.holdfast.agent.tree;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Utf8;
import io.holdfast.common.PathEscaper;
import java.util.List;

/** File names for interfaces that take only text. */
public final class TextNames {
    private TextNames() {}

    /** A name in UTF-8 as it is; any other as {@link PathEscaper} spells it. */
    public static String of(byte[] name) {
        return Utf8.isWellFormed(name) ? new String(name, UTF_8) : PathEscaper.of(name);
    }

    /** The names that {@link #of} turns into this text, the literal one first. */
    public static List<byte[]> readings(String text) {
        return PathEscaper.readings(text).reversed().stream()
                .filter(name -> of(name).equals(text))
                .toList();
    }

    /** The same without backslashes. Windows takes them for separators, with which a name could lead out of the target. */
    public static String inZip(byte[] path) {
        return of(path).replace("\\", "%5C");
    }
}
