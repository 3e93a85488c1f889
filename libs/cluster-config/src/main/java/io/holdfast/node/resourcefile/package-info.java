/**
 * The resource DB as a file that people keep in git, and the words that commands and files have for it.
 *
 * <p>{@link io.holdfast.node.resourcefile.ResourceKind} is the one table of types and fields: commands, file and schema are made
 * from it. {@code ResourceYamlFile} reads and prints the file, {@code ApplyPlan} says what has to change for the record to be as
 * the file says. All of it is pure.
 */
@NullMarked
package io.holdfast.node.resourcefile;

import org.jspecify.annotations.NullMarked;
