package io.holdfast.drill;

import io.holdfast.node.cli.spi.CommandProvider;
import java.util.List;

/** Adds {@code drill} to the {@code holdfast} command. */
public final class DrillCommandProvider implements CommandProvider {
    /** For {@link java.util.ServiceLoader}. */
    public DrillCommandProvider() {}

    @Override
    public List<Object> commands() {
        return List.of(new DrillCommand());
    }
}
