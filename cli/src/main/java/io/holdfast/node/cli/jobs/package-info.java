/** Commands that start and follow backups and restores. */
@NullMarked
package io.holdfast.node.cli.jobs;

import org.jspecify.annotations.NullMarked;
