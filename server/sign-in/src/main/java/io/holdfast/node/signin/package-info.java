/**
 * User authentication (ADR 18). {@link io.holdfast.node.signin.SignInService} exchanges a password, code, link or single sign-on
 * for a session; {@link io.holdfast.node.signin.SessionManager} resolves a cookie or API token to in-memory operator credentials.
 * Both read the local cluster state through {@link io.holdfast.node.signin.AccountStore} and need no other node.
 */
@NullMarked
package io.holdfast.node.signin;

import org.jspecify.annotations.NullMarked;
