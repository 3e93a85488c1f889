package io.holdfast.transport.pki;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.primitives.Bytes;
import com.google.protobuf.ByteString;
import io.grpc.netty.shaded.io.netty.handler.ssl.util.LazyX509Certificate;
import io.holdfast.standard.FormatException;
import io.holdfast.transport.auth.SignedBytes;
import io.holdfast.transport.tls.GrpcServerHost;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TestPki;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509CertSelector;
import java.security.cert.X509Certificate;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.FutureTask;
import javax.net.ssl.SSLServerSocket;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The JDK would parse for ever what these show it. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class DerValidatorTest {
    private static final String REFUSED = "nested as no real one is";
    private static final byte[] NO_BITS = hex("03020000");
    private static final TestPki PKI = new TestPki();
    private static final TlsMaterial NODE = PKI.member(PeerIdentity.NODE_ROLE, "l1");
    private static final TlsMaterial EVIL = PKI.member(PeerIdentity.AGENT_ROLE, "evil");

    private static byte[] hex(String digits) {
        return HexFormat.of().parseHex(digits);
    }

    private static byte[] element(int tag, byte[]... parts) {
        byte[] content = Bytes.concat(parts);
        int length = content.length;
        String form = length < 0x80 ? "%02x%02x" : length < 0x100 ? "%02x81%02x" : "%02x82%04x";
        return Bytes.concat(hex(form.formatted(tag, length)), content);
    }

    private static byte[] algorithm(int levels) {
        return levels == 0
                ? element(0x30, hex("0609608648016503040201"))
                : element(0x30, hex("06072a8648ce3d0403"), algorithm(levels - 1));
    }

    private static byte[] signedWith(byte[] algorithm) throws CertificateException {
        return element(0x30, EVIL.chain().getFirst().getTBSCertificate(), algorithm, NO_BITS);
    }

    private static byte[] pem(byte[] content) {
        return "-----BEGIN CERTIFICATE-----\n%s\n-----END CERTIFICATE-----\n"
                .formatted(Base64.getMimeEncoder().encodeToString(content))
                .getBytes(US_ASCII);
    }

    private static Certificate parse(byte[] bytes) throws CertificateException {
        return CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(bytes));
    }

    @Test
    void aNestedAlgorithmIsRefusedInEveryWrapping() throws Exception {
        for (int levels : List.of(1, 28, 64)) {
            byte[] bomb = signedWith(algorithm(levels));
            assertThatThrownBy(() -> parse(bomb)).hasMessageContaining(REFUSED);
            assertThatThrownBy(() -> parse(pem(bomb))).hasMessageContaining(REFUSED);
            assertThatThrownBy(() -> parse(pem(pem(bomb)))).hasMessageContaining("no certificate");
            String second = Pem.text(EVIL.chain()) + new String(pem(bomb), US_ASCII);
            assertThatThrownBy(() -> Pem.certificates(second)).isInstanceOf(FormatException.class);
        }
    }

    /** The JDK reads on in the parameters of RSASSA-PSS, also where their tag says that they have no parts. */
    @Test
    void nestingThatWouldOverflowTheStackIsRefused() throws Exception {
        byte[] pss = algorithm(0);
        for (int i = 0; i < 600; i++) {
            pss = element(0x30, hex("06092a864886f70d01010a"), element(0x30, element(0x80, pss)));
        }
        for (byte[] deep : List.of(signedWith(pss), signedWith(hex("3080".repeat(1000))))) {
            assertThatThrownBy(() -> parse(deep)).hasMessageContaining(REFUSED);
        }
    }

    /** The JDK shortens 81 03 to 03 within an indefinite length: only then is it the identifier, and are they nested. */
    @Test
    void nestingThatArisesFromTheJdksRewritingIsRefused() {
        StringBuilder fields = new StringBuilder("3080a080028200010200000406020101");
        for (int level = 64; level > 0; level--) {
            fields.append("3082%04x06072a8648ce3d048103".formatted(7 + 13 * level));
        }
        byte[] bomb = element(0x30, hex(fields + "3082000706052b0e03021a0000"), algorithm(0), NO_BITS);
        assertThatThrownBy(() -> parse(bomb)).hasMessageContaining(REFUSED);
    }

    @Test
    void indefiniteLengthsWithinAValueAreRefused() {
        byte[] value = element(0x04, element(0x30, hex("31800000".repeat(3_000))));
        assertThatThrownBy(() -> parse(element(0x30, value))).hasMessageContaining(REFUSED);
    }

    @Test
    void berOnlyAndOverlongEncodingsAreRefused() {
        byte[] splitString = element(0x24, element(0x04, hex("31")), element(0x04, hex("80")));
        byte[] tooLong = element(0x04, new byte[16 << 10]);
        for (byte[] odd : List.of(splitString, hex("04810100"), hex("0482000100"), hex("1f0100"), tooLong)) {
            assertThatThrownBy(() -> parse(element(0x30, odd))).hasMessageContaining(REFUSED);
        }
    }

    /** The selector leads to the same parser as a URI in an extension does, and keeps its reason. */
    @Test
    void noNameOfACertificateIsLookedUp() throws Exception {
        int address = 7;
        assertThatThrownBy(() -> new X509CertSelector().addSubjectAlternativeName(address, "his.invalid."))
                .hasMessageContaining("No name in a certificate is looked up");
        new X509CertSelector().addSubjectAlternativeName(address, "10.1.2.3");
        assertThat(InetAddress.getAllByName("localhost")).isNotEmpty();
    }

    @Test
    void nestingIsRefusedInATicketOrAJoinersKey() throws Exception {
        ByteString none = ByteString.EMPTY;
        SignedBytes signed = new SignedBytes(none, List.of(ByteString.copyFrom(signedWith(algorithm(64)))));
        assertThatThrownBy(() -> signed.verify("ticket", none, NODE)).hasMessageContaining(REFUSED);
        String key = Base64.getEncoder().encodeToString(element(0x30, algorithm(64), NO_BITS));
        assertThatThrownBy(() -> EcKeys.publicKey(key)).isInstanceOf(FormatException.class);
    }

    @Test
    void nestingIsRefusedInAJdkHandshake() throws Exception {
        try (SSLServerSocket port = (SSLServerSocket) NODE.sslContext(PeerIdentity.PRODUCTION_ROLES)
                .getServerSocketFactory()
                .createServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            port.setNeedClientAuth(true);
            Thread.ofVirtual().start(new FutureTask<>(() -> showBomb(port.getLocalPort())));
            try (SSLSocket accepted = (SSLSocket) port.accept()) {
                assertThatThrownBy(accepted::startHandshake).hasStackTraceContaining(REFUSED);
            }
        }
    }

    @Test
    void nestingIsRefusedInAGrpcHandshake() throws Exception {
        try (GrpcServerHost host = GrpcServerHost.builder(NODE)
                .listen(new InetSocketAddress("127.0.0.1", 0))
                .start()) {
            assertThatThrownBy(() -> showBomb(host.port())).isInstanceOf(IOException.class);
        }
    }

    private static int showBomb(int port) throws Exception {
        List<X509Certificate> chain =
                List.of(EVIL.chain().getFirst(), new LazyX509Certificate(signedWith(algorithm(64))));
        TlsMaterial thief = TlsMaterial.of(new MemberCredentials(EVIL.root(), chain, EVIL.key()), EVIL.clock());
        try (var socket = thief.sslContext(PeerIdentity.PRODUCTION_ROLES)
                .getSocketFactory()
                .createSocket("127.0.0.1", port)) {
            return socket.getInputStream().read();
        }
    }

    /** Buckets, mail servers and webhooks have such. */
    @Test
    void everyPublicRootIsReadAsBefore() throws Exception {
        TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
        trust.init((KeyStore) null);
        List<X509Certificate> roots = List.of(((X509TrustManager) trust.getTrustManagers()[0]).getAcceptedIssuers());
        assertThat(roots).hasSizeGreaterThan(20);
        String bundle = Pem.text(roots).replace("-----BEGIN", "# a comment\n-----BEGIN");
        assertThat(Pem.certificates(bundle.replace("\n", "\r\n") + "the end")).isEqualTo(roots);
    }
}
