/**
 * The web portal where data owners check their backups, get audit evidence and restore data. A page consists of a method that takes
 * a {@link io.holdfast.portal.PortalRequest}, a pure model, and a template in {@code src/main/jte}.
 *
 * <p>The portal stores only statistics ({@code ledger}). It calls a node's REST API with the user's session, and the cluster
 * authorizes each call (ADR 27). The beans exist only in the context that {@link io.holdfast.portal.PortalServer} starts.
 */
@NullMarked
@Configuration
@Requires(property = PortalConfig.ENABLED_PROPERTY)
package io.holdfast.portal;

import io.holdfast.common.config.PortalConfig;
import io.micronaut.context.annotation.Configuration;
import io.micronaut.context.annotation.Requires;
import org.jspecify.annotations.NullMarked;
