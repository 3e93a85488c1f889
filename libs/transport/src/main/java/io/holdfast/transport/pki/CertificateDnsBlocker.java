package io.holdfast.transport.pki;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.net.spi.InetAddressResolver;
import java.net.spi.InetAddressResolverProvider;
import java.util.stream.Stream;

/**
 * A host name resolver that blocks lookups by the JDK's certificate parser and delegates all others. That parser resolves malformed
 * URI hosts before any signature check, so an attacker could stall a port's threads for minutes. It is recognized by stack
 * inspection, since the JDK also reparses certificates outside {@link SafeCertificateFactory}. The JDK finds this class on the
 * class path. Thread-safe.
 */
public final class CertificateDnsBlocker extends InetAddressResolverProvider {
    /** For the JDK's service loader. */
    public CertificateDnsBlocker() {}

    @Override
    public String name() {
        return "Holdfast";
    }

    @Override
    public InetAddressResolver get(Configuration configuration) {
        InetAddressResolver jdk = configuration.builtinResolver();
        return new InetAddressResolver() {
            @Override
            public Stream<InetAddress> lookupByName(String host, LookupPolicy policy) throws UnknownHostException {
                if (isCalledByCertificateParser()) {
                    throw new UnknownHostException("No name in a certificate is looked up");
                }
                return jdk.lookupByName(host, policy);
            }

            @Override
            public String lookupByAddress(byte[] address) throws UnknownHostException {
                return jdk.lookupByAddress(address);
            }
        };
    }

    private static boolean isCalledByCertificateParser() {
        return StackWalker.getInstance()
                .walk(frames -> frames.anyMatch(frame -> frame.getClassName().startsWith("sun.security.x509.")));
    }
}
