/**
 * The resource DB as a YAML file for version control, and the field names that commands and files share.
 *
 * <p>{@link io.holdfast.node.resourcefile.EditableResourceType} defines the types and fields from which commands, file format and schema
 * are derived. {@code ResourceYamlFile} parses and prints the file; {@code ApplyPlan} computes the changes that make the cluster
 * match it. Pure.
 */
@NullMarked
package io.holdfast.node.resourcefile;

import org.jspecify.annotations.NullMarked;
