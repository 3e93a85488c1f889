/**
 * The data owners' portal: is my data protected, can I prove it, and may I have it back. A page is a method that takes a {@link
 * io.holdfast.portal.PortalRequest}, a pure model, and a template in {@code src/main/jte}.
 *
 * <p>The portal decides nothing, and keeps only numbers ({@code ledger}). It asks a node by REST with the session of whoever is signed in, and the
 * cluster checks each call (ADR 27). The beans exist only in the context that {@link io.holdfast.portal.PortalServer} starts.
 */
@NullMarked
@Configuration
@Requires(property = PortalConfig.ENABLED)
package io.holdfast.portal;

import io.holdfast.common.config.PortalConfig;
import io.micronaut.context.annotation.Configuration;
import io.micronaut.context.annotation.Requires;
import org.jspecify.annotations.NullMarked;
