package io.holdfast.harness.history;

import java.util.Arrays;
import java.util.Locale;
import java.util.stream.Collectors;

/** The names of enum constants on the command line and in results: {@code FULL_DISK} is {@code full-disk}. */
public final class EnumNames {
    private EnumNames() {}

    public static String of(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** @throws IllegalArgumentException listing the valid names */
    public static <E extends Enum<E>> E parse(Class<E> type, String name) {
        E[] all = type.getEnumConstants();
        return Arrays.stream(all)
                .filter(constant -> of(constant).equals(name))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("'"
                        + name
                        + "' is unknown; choose from "
                        + Arrays.stream(all).map(EnumNames::of).collect(Collectors.joining(", "))));
    }
}
