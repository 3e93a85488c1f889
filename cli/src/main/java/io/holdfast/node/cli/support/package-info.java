/** What all commands share: the cluster's client, common options, output, prompts and exit codes. */
@NullMarked
package io.holdfast.node.cli.support;

import org.jspecify.annotations.NullMarked;
