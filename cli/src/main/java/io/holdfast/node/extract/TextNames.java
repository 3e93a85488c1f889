package io.holdfast.node.extract;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Utf8;
import io.holdfast.common.PathEscaper;
import java.util.List;

/** File names for interfaces that take only text. */
final class TextNames {
    private TextNames() {}

    /** A name in UTF-8 as it is; any other as {@link PathEscaper} spells it. */
    static String of(byte[] name) {
        return Utf8.isWellFormed(name) ? new String(name, UTF_8) : PathEscaper.of(name);
    }

    /** The names that {@link #of} turns into this text, the literal one first. */
    static List<byte[]> readings(String text) {
        return PathEscaper.readings(text).reversed().stream()
                .filter(name -> of(name).equals(text))
                .toList();
    }
}
