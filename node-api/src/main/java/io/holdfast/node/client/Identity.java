package io.holdfast.node.client;

import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.UUID;

/** A caller's certificate and key for requests to a node. Consulted on each call, since certificates are renewed. */
public interface Identity {
    /** The cluster that the certificate names. */
    UUID cluster();

    /** The id of the operator or node that the certificate names. */
    String id();

    /** Whether the holder is an operator. An operator signs changes; a node only forwards what an operator has signed. */
    boolean isOperator();

    /** The certificate's key, EC P-256. */
    PrivateKey key();

    /** The certificate, then those of its issuers. */
    List<X509Certificate> chain();
}
