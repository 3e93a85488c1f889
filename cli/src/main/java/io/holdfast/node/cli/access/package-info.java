/** Commands for operators, users, owners, certificates, approvals and the audit log. */
@NullMarked
package io.holdfast.node.cli.access;

import org.jspecify.annotations.NullMarked;
