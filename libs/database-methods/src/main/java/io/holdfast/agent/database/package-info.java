/**
 * Backup methods for databases; start at {@code DatabaseMethods}. Each runs the database's own tools and guarantees that:
 *
 * <ul>
 *   <li>a dump is consistent, even under concurrent writes, and is never written to the client's disk;
 *   <li>a restore builds the database next to the existing one, and replaces it only when complete;
 *   <li>another client's dump is loaded into a server only if an operator declares it trusted.
 * </ul>
 *
 * <p>Connection settings come from a file on the client ({@code DatabaseConnectionConfig}), never from a job order.
 */
@NullMarked
package io.holdfast.agent.database;

import org.jspecify.annotations.NullMarked;
