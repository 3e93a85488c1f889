/**
 * The plug-in interface for backup methods, each of which handles one kind of data, such as files or a database.
 *
 * <p>To add one, implement {@link io.holdfast.agent.method.Method} and register it with the agent's service, or ship it as a
 * package (see {@code agent.push}). The agent authorizes the job, opens the storage session, limits bandwidth, runs hooks and
 * stores the outcome. The method only reads its source into a {@link io.holdfast.agent.piece.PieceWriter}, or fills its target from
 * a {@link io.holdfast.agent.piece.PieceReader}.
 *
 * <p>An order has no field for the method, because its identifiers name method and parameters already. In {@code
 * host:port?READ:SETTINGS,tag:hall?}, {@code READ} is the direction, the first parameter names the method, and the rest
 * is for that method. An identifier that names no method means files. The cluster stores, rewrites and shows
 * identifiers; a second field could only repeat them, or contradict them. So a new method changes no {@code .proto}.
 */
@NullMarked
package io.holdfast.agent.method;

import org.jspecify.annotations.NullMarked;
