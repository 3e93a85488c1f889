/** Signing in, the own account, who has access, and the API for tokens. */
@NullMarked
package io.holdfast.node.console.accounts;

import org.jspecify.annotations.NullMarked;
