/** Console pages for sign-in, the user's account and access management, and the API proxy for tokens. */
@NullMarked
package io.holdfast.node.console.accounts;

import org.jspecify.annotations.NullMarked;
