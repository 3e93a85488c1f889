/**
 * The cluster's own certificates: an offline root, an issuing authority for each site under it, and
 * leaves that carry cluster, role and id as a URI; their files in PEM. {@link
 * io.holdfast.transport.auth.CertificateAuthority} needs Bouncy Castle on the class path (an optional
 * dependency: agents only read certificates); {@link io.holdfast.transport.pki.Pem} needs the JDK alone.
 */
@NullMarked
package io.holdfast.transport.pki;

import org.jspecify.annotations.NullMarked;
