/**
 * The web console: pages that every node of local and DR renders, one port above its REST API. This package has what all
 * pages share; the pages stand in the packages below it, their templates in {@code src/main/jte}.
 *
 * <p>The console has no power of its own: a page asks {@link io.holdfast.node.api.NodeApi} as the person who is signed in
 * (ADR 16). The beans exist only in the context that {@link io.holdfast.web.page.PageServer} starts.
 */
@NullMarked
@Configuration
@Requires(property = ConsoleApp.ENABLED)
package io.holdfast.node.console;

import io.micronaut.context.annotation.Configuration;
import io.micronaut.context.annotation.Requires;
import org.jspecify.annotations.NullMarked;
