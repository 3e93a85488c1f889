/**
 * File name search across a client's backups (ADR 20). {@link io.holdfast.agent.find.FileNameIndex} keeps an encrypted file that
 * lists each path once ({@code FileNameIndexFormat}), merges new pieces into it ({@code IndexMerge}), and scans it for each query
 * ({@code IndexSearch}). The file is a cache and can be rebuilt from the pieces.
 */
@NullMarked
package io.holdfast.agent.find;

import org.jspecify.annotations.NullMarked;
