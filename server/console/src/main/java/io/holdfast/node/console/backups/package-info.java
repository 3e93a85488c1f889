/** The pages of jobs and clients. Controllers ask, records decide and find the words, templates show them. */
@NullMarked
package io.holdfast.node.console.backups;

import org.jspecify.annotations.NullMarked;
