/**
 * The web console, which every local and DR node serves on the port after its REST port. This package holds shared code; the pages
 * are in subpackages, and their templates in {@code src/main/jte}.
 *
 * <p>The console has no privileges of its own: a page calls {@link io.holdfast.node.api.NodeApi} as the signed-in user (ADR 16).
 * The beans exist only in the context that {@link io.holdfast.web.page.PageServer} starts.
 */
@NullMarked
@Configuration
@Requires(property = ConsoleApp.ENABLED_PROPERTY)
package io.holdfast.node.console;

import io.micronaut.context.annotation.Configuration;
import io.micronaut.context.annotation.Requires;
import org.jspecify.annotations.NullMarked;
