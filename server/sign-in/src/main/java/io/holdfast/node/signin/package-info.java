/**
 * Who is at the console (ADR 18). {@link io.holdfast.node.signin.SignInService} turns a password, a code, a link or a provider's word into a
 * session; {@link io.holdfast.node.signin.SessionManager} turns its cookie, or an API token, into an operator's folder in memory. Both read this
 * node's copy of the record, through the {@link io.holdfast.node.signin.AccountStore}, and need no other node.
 */
@NullMarked
package io.holdfast.node.signin;

import org.jspecify.annotations.NullMarked;
