/**
 * Finds names in all backups of a client. {@link io.holdfast.agent.find.FileNameIndex} keeps one sealed file with each path once
 * ({@code IndexFile}), brings new pieces into it ({@code IndexMerge}), and answers by reading it through ({@code
 * IndexSearch}). The file is a cache: all of it can be made again from the pieces. See ADR 20.
 */
@NullMarked
package io.holdfast.agent.find;

import org.jspecify.annotations.NullMarked;
