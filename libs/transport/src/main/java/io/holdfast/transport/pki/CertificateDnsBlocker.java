package io.holdfast.transport.pki;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.net.spi.InetAddressResolver;
import java.net.spi.InetAddressResolverProvider;
import java.util.stream.Stream;

/**
 * The JDK's resolver of host names, for everybody but its reader of certificates. That one takes an odd host of any URI for an
 * address, and asks the DNS for it before any signature is checked: a stranger could have a port's threads wait for minutes.
 * It is known by the stack, since the JDK also parses certificates again, past {@link SafeCertificateFactory}. The JDK finds this
 * class on the class path. Thread-safe.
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
            public Stream<InetAddress> lookupByName(String host, LookupPolicy policy)
                    throws UnknownHostException {
                if (isForCertificate()) {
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

    private static boolean isForCertificate() {
        return StackWalker.getInstance()
                .walk(frames ->
                        frames.anyMatch(
                                frame -> frame.getClassName().startsWith("sun.security.x509.")));
    }
}
