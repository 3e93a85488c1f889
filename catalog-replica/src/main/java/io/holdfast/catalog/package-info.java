/**
 * The SQL catalogs, which record each backup's source, time, location and expiry, and their replication into one DR catalog.
 *
 * <p>{@link io.holdfast.catalog.CatalogDatabase} is one database (embedded SQLite, or MariaDB),
 * {@link io.holdfast.catalog.CatalogService} serves it by gRPC (catalog.proto), {@link io.holdfast.catalog.CatalogClient} is the
 * client. Every change is written together with an outbox entry in one transaction; the other site's catalog applies those entries
 * exactly once, in order ({@link io.holdfast.catalog.OutboxApplyPlanner} decides). The tables are a published contract: SCHEMA.md.
 * The implementation uses Micronaut Data, Flyway, SQLite and MariaDB.
 */
@NullMarked
package io.holdfast.catalog;

import org.jspecify.annotations.NullMarked;
