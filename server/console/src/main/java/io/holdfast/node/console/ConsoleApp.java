package io.holdfast.node.console;

import io.holdfast.standard.Endpoint;
import io.holdfast.web.page.PageServer;
import java.io.IOException;

/** Starts the console on a {@link PageServer}. */
public final class ConsoleApp {
    /** Property that the beans of the console require. */
    static final String ENABLED_PROPERTY = "holdfast.console";

    private ConsoleApp() {}

    /**
     * Starts the server.
     *
     * @param address the listen address
     * @param beans the beans that pages can inject: at least a {@link ConsoleNodeInfo}, an {@code HttpsCertificate}, {@link PageReloadNotifier},
     *     {@link SessionResolver}, an {@code InstantSource}, and the {@link NodeApi} that checks rights
     * @throws IOException when the port is taken
     */
    public static PageServer start(Endpoint address, Object... beans) throws IOException {
        return PageServer.start(
                ENABLED_PROPERTY,
                "The console cannot listen at " + address + ", one port above the REST API",
                address,
                beans);
    }
}
