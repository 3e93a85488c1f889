/**
 * The seam where a kind of data plugs into the agent: files today, databases and devices later.
 *
 * <p>To add a kind, implement {@link io.holdfast.agent.method.Method}, and give it to the agent's service, or put it into a package (see {@code push}). The agent
 * checks who orders, opens the session at the storage, limits the bandwidth, runs the hooks and keeps the outcome. The
 * method only reads its source into a {@link io.holdfast.agent.piece.PieceWriter}, or fills its target from a
 * {@link io.holdfast.agent.piece.PieceReader}.
 *
 * <p>An order has no field for the method, because its identifiers name method and parameters already. In {@code
 * host:port?READ:SETTINGS,tag:hall?}, {@code READ} is the direction, the first parameter names the method, and the rest
 * is for that method. An identifier that names no method means files. The cluster stores, rewrites and shows
 * identifiers; a second field could only repeat them, or contradict them. So a new method changes no {@code .proto}.
 */
@NullMarked
package io.holdfast.agent.method;

import org.jspecify.annotations.NullMarked;
