/**
 * The methods for databases. Each runs the database's own programs, and keeps three promises:
 *
 * <ul>
 *   <li>a dump is of one moment, also while the database is written to, and is never on a disk of the client;
 *   <li>a restore builds the database beside the one that is there, and takes its place only when it is whole;
 *   <li>another client's dump reaches no server, unless an operator vouches for it.
 * </ul>
 *
 * <p>How a server is reached stands in a file on the client ({@code DatabaseConnection}), never in an order.
 */
@NullMarked
package io.holdfast.agent.database;

import org.jspecify.annotations.NullMarked;
