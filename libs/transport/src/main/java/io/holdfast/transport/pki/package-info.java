/**
 * Parsing, validation and PEM files ({@link io.holdfast.transport.pki.Pem}) of the cluster's certificates, using only the JDK. The
 * hierarchy is an offline root, issuing CAs, and leaves that carry cluster, role and id in a URI. Issuing is done by
 * {@link io.holdfast.transport.auth.CertificateAuthority}, which needs Bouncy Castle (optional, since agents only read
 * certificates).
 */
@NullMarked
package io.holdfast.transport.pki;

import org.jspecify.annotations.NullMarked;
