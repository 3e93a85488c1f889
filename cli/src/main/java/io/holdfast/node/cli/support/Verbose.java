package io.holdfast.node.cli.support;

import java.util.function.IntSupplier;

/** The global {@code --verbose} flag. Scoped to one command: the console runs several in one process. */
public final class Verbose {
    public static final String OPTION = "--verbose";
    private static final ScopedValue<Boolean> ON = ScopedValue.newInstance();

    private Verbose() {}

    public static int run(boolean on, IntSupplier command) {
        return ScopedValue.where(ON, on).call(command::getAsInt);
    }

    public static boolean isOn() {
        return ON.orElse(false);
    }

    /** Returns the text if {@code --verbose} is on, or else an empty string. */
    public static String ifOn(String internals) {
        return isOn() ? internals : "";
    }
}
