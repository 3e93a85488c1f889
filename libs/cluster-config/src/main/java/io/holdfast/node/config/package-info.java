/**
 * A node's startup configuration: {@code node.yml}, whose errors are all reported at once, and the durable {@code role.json} that
 * {@code init} writes.
 */
@NullMarked
package io.holdfast.node.config;

import org.jspecify.annotations.NullMarked;
