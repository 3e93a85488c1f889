package io.holdfast.transport.auth;

import io.holdfast.chunk.WrongPassphrase;
import io.holdfast.standard.Rights;
import io.holdfast.transport.pki.EcKeys;
import io.holdfast.transport.pki.MemberCredentials;
import io.holdfast.transport.pki.Pem;
import io.holdfast.transport.tls.CertifiedRights;
import io.holdfast.transport.tls.IssuerIdentity;
import io.holdfast.transport.tls.PeerIdentity;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.cert.CertIOException;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/**
 * A certificate authority of a cluster. Its own certificate limits what it may certify ({@link IssuerIdentity}):
 *
 * <pre>
 * root                 issuers of members; its key is sealed under the passphrase and kept offline
 *   members            nodes, storages, operators, portal, rehearsals, and the issuers of nodes; sealed, too
 *     agents of a node registered agents only, so that their certificates renew unattended
 *     a deputy         one invited node or operator, which can then certify keys that it generates
 * </pre>
 *
 * <p>Keys are EC P-256, signatures ECDSA with SHA-256. Certificates begin five minutes early, for clocks
 * that disagree, and never end after their issuer's. Thread-safe.
 *
 * <p>Needs Bouncy Castle (bcpkix) at run time.
 */
public final class CertificateAuthority {
    /** Certificates are backdated by this much, to tolerate clock skew. */
    public static final Duration BACKDATE = Duration.ofMinutes(5);

    private static final String SEALED_KEY_FILE = "key.sealed";
    private static final Pattern IPV4 = Pattern.compile("\\d{1,3}(\\.\\d{1,3}){3}");

    private final UUID cluster;
    private final X509Certificate root;
    private final List<X509Certificate> chain;
    private final PrivateKey key;
    private final InstantSource clock;
    private final SecureRandom random;

    /** The rights written into the certificates of operators and their deputies. */
    private final Rights rights;

    private CertificateAuthority(
            UUID cluster,
            X509Certificate root,
            List<X509Certificate> chain,
            PrivateKey key,
            InstantSource clock,
            SecureRandom random) {
        this(
                cluster,
                root,
                chain,
                key,
                clock,
                random,
                chain.isEmpty() ? Rights.ADMINISTRATOR : CertifiedRights.ofOrNone(chain.getFirst()));
    }

    private CertificateAuthority(
            UUID cluster,
            X509Certificate root,
            List<X509Certificate> chain,
            PrivateKey key,
            InstantSource clock,
            SecureRandom random,
            Rights rights) {
        this.rights = rights;
        this.cluster = cluster;
        this.root = root;
        this.chain = List.copyOf(chain);
        this.key = key;
        this.clock = clock;
        this.random = random;
    }

    /** A new root of a cluster. It issues only issuing authorities; keep its key offline. */
    public static CertificateAuthority createRoot(
            UUID cluster, Duration validity, InstantSource clock, SecureRandom random) {
        KeyPair pair = generateKeyPair(random);
        X500Principal name = new X500Principal("CN=root, O=holdfast " + cluster);
        Instant now = clock.instant();
        X509Certificate certificate = sign(
                caCertificateBuilder(
                        name, name, pair.getPublic(), now.minus(BACKDATE), now.plus(validity), random, 2, List.of()),
                pair.getPublic(),
                pair.getPublic(),
                pair.getPrivate());
        return new CertificateAuthority(cluster, certificate, List.of(), pair.getPrivate(), clock, random);
    }

    /**
     * Creates a member CA named {@code id} under this root.
     *
     * @throws IllegalStateException if this is not a root
     */
    public CertificateAuthority createMemberIssuer(String id, Duration validity) {
        if (!chain.isEmpty()) {
            throw new IllegalStateException("Only a root makes issuers of members; this is " + name());
        }
        return createSubordinate(
                IssuerIdentity.Scope.MEMBERS, id, clock.instant().minus(BACKDATE), validity);
    }

    /**
     * Creates the CA with which a node certifies agents.
     *
     * @throws IllegalStateException if this CA may not create sub-CAs
     */
    public CertificateAuthority createAgentIssuer(String node, Duration validity) {
        return createAgentIssuer(node, clock.instant().minus(BACKDATE), validity);
    }

    /** Creates a node's agent CA with an explicit start time, such as just after its predecessor's revocation. */
    public CertificateAuthority createAgentIssuer(String node, Instant notBefore, Duration validity) {
        if (certificate().getBasicConstraints() < 1) {
            throw new IllegalStateException("An issuer of agents makes no other; this is " + name());
        }
        return createSubordinate(IssuerIdentity.Scope.AGENTS, node, notBefore, validity);
    }

    /**
     * Creates a deputy: a sub-CA of this member CA for one joining node or operator. It has this CA's subject name
     * ("self-issued" in RFC 5280), so it does not count against the path length.
     *
     * @param scope {@code NODE} or {@code OPERATOR}
     * @param notBefore the start of its validity, which every certificate that it issues must share
     */
    public CertificateAuthority createDeputy(
            IssuerIdentity.Scope scope, String id, Instant notBefore, Duration validity) {
        if (chain.size() != 1 || !new IssuerIdentity(cluster, scope, id).isDeputy()) {
            throw new IllegalStateException(name() + " makes no deputy of scope " + scope.word());
        }
        return createSubordinate(scope, id, notBefore, validity);
    }

    /**
     * Returns a copy that grants these rights to operators and their deputies, instead of all its own. Peers reject a
     * certificate with more rights than its deputy has.
     */
    public CertificateAuthority withRights(Rights granted) {
        return new CertificateAuthority(cluster, root, chain, key, clock, random, granted);
    }

    /** Returns this CA's certificates and unencrypted private key. */
    public MemberCredentials credentials() {
        return new MemberCredentials(root, chain.isEmpty() ? List.of(root) : chain, key);
    }

    /** Recreates a non-root CA from its {@link #credentials}. */
    public static CertificateAuthority of(MemberCredentials credentials, InstantSource clock, SecureRandom random) {
        return new CertificateAuthority(
                clusterOf(credentials.root()),
                credentials.root(),
                credentials.chain(),
                credentials.key(),
                clock,
                random);
    }

    private CertificateAuthority createSubordinate(
            IssuerIdentity.Scope scope, String id, Instant notBefore, Duration validity) {
        KeyPair pair = generateKeyPair(random);
        X509Certificate certificate = signIssuerCertificate(
                new IssuerIdentity(cluster, scope, id),
                pair.getPublic(),
                notBefore,
                notBefore.plus(BACKDATE).plus(validity));
        return new CertificateAuthority(cluster, root, prependToChain(certificate), pair.getPrivate(), clock, random);
    }

    private List<X509Certificate> prependToChain(X509Certificate first) {
        List<X509Certificate> all = new ArrayList<>(List.of(first));
        all.addAll(chain);
        return List.copyOf(all);
    }

    private X509Certificate signIssuerCertificate(
            IssuerIdentity identity, PublicKey subject, Instant notBefore, Instant notAfter) {
        return sign(
                caCertificateBuilder(
                        certificate().getSubjectX500Principal(),
                        identity.isDeputy()
                                ? certificate().getSubjectX500Principal()
                                : new X500Principal("CN=issuer of %s %s, O=holdfast %s"
                                        .formatted(identity.scope().word(), sanitizeName(identity.id()), cluster)),
                        subject,
                        notBefore,
                        clampToOwnExpiry(notAfter),
                        random,
                        switch (identity.scope()) {
                            case MEMBERS, NODE -> 1;
                            case AGENTS, OPERATOR -> 0;
                        },
                        uris(identity.uri(), identity.scope() == IssuerIdentity.Scope.OPERATOR)),
                subject,
                certificate().getPublicKey(),
                key);
    }

    private List<GeneralName> uris(String identity, boolean includeRights) {
        return Stream.concat(Stream.of(identity), CertifiedRights.uri(rights).filter(_ -> includeRights).stream())
                .map(uri -> new GeneralName(GeneralName.uniformResourceIdentifier, uri))
                .toList();
    }

    private Instant clampToOwnExpiry(Instant wanted) {
        Instant own = certificate().getNotAfter().toInstant();
        return wanted.isAfter(own) ? own : wanted;
    }

    /**
     * Reissues a certificate with a later expiry and the same identity, key, hosts and rights. It keeps its start time, so a
     * revocation of the old certificate covers the new one too.
     *
     * @param old the certificate of a peer or of an agent CA
     * @return the new chain, leaf first, without the root
     * @throws CertificateException for any other kind of certificate
     */
    public List<X509Certificate> renew(X509Certificate old, Duration validity) throws CertificateException {
        Instant begins = old.getNotBefore().toInstant();
        Instant ends = clock.instant().plus(validity);
        if (old.getBasicConstraints() >= 0) {
            IssuerIdentity identity = IssuerIdentity.from(old);
            if (identity.scope() != IssuerIdentity.Scope.AGENTS) {
                throw new CertificateException("Only the root renews " + identity);
            }
            return prependToChain(signIssuerCertificate(identity, old.getPublicKey(), begins, ends));
        }
        PeerIdentity identity = PeerIdentity.from(old);
        List<String> hosts = new ArrayList<>();
        for (List<?> name : old.getSubjectAlternativeNames()) {
            if (name.get(0).equals(GeneralName.dNSName) || name.get(0).equals(GeneralName.iPAddress)) {
                hosts.add(String.valueOf(name.get(1)));
            }
        }
        return withRights(CertifiedRights.of(old))
                .issue(identity.role(), identity.id(), old.getPublicKey(), begins, ends, hosts);
    }

    /**
     * Renews a certificate presented by a node. Verifies it first, or a compromised node could get anything signed.
     *
     * @param presented the certificate, then its issuers'
     * @throws CertificateException unless this CA, or the node's deputy, issued it to a node
     */
    public List<X509Certificate> renewForNode(List<X509Certificate> presented, Duration validity)
            throws CertificateException {
        return renewForNode(presented, validity, certificate());
    }

    /** Like {@link #renewForNode}, for a certificate from another member CA under this root. The caller checks for revocation. */
    public List<X509Certificate> takeOverForNode(List<X509Certificate> presented, Duration validity)
            throws CertificateException {
        if (!isSignedBy(presented.getLast(), root)) {
            throw new CertificateException("its issuer is not of this cluster");
        }
        return renewForNode(presented, validity, presented.getLast());
    }

    private List<X509Certificate> renewForNode(
            List<X509Certificate> presented, Duration validity, X509Certificate memberIssuer)
            throws CertificateException {
        X509Certificate old = presented.getFirst();
        String subject = old.getBasicConstraints() >= 0
                ? IssuerIdentity.from(old).subject()
                : PeerIdentity.from(old).subject();
        boolean ours = isSignedBy(old, memberIssuer);
        if (!ours && presented.size() > 1 && isSignedBy(presented.get(1), memberIssuer)) {
            X509Certificate above = presented.get(1);
            IssuerIdentity deputy = IssuerIdentity.from(above);
            ours = deputy.scope() == IssuerIdentity.Scope.NODE
                    && subject.endsWith("/" + deputy.id())
                    && old.getNotBefore()
                            .toInstant()
                            .equals(above.getNotBefore().toInstant())
                    && isSignedBy(old, above);
        }
        if (!ours || !subject.matches("(node|storage|rehearsal|issuer)/.*")) {
            throw new CertificateException("this cluster has given no node that certificate of " + subject);
        }
        return renew(old, validity);
    }

    private static boolean isSignedBy(X509Certificate certificate, X509Certificate signer) {
        try {
            certificate.verify(signer.getPublicKey());
            return true;
        } catch (GeneralSecurityException e) {
            return false;
        }
    }

    /**
     * Loads a CA written by {@link #save}.
     *
     * @throws IOException if the files are unreadable or invalid
     */
    public static CertificateAuthority load(Path folder, InstantSource clock, SecureRandom random) throws IOException {
        return load(folder, Pem.readKey(folder.resolve("key.pem")), clock, random);
    }

    /**
     * Decrypts a CA written by {@link #seal}. The caller wipes the passphrase.
     *
     * @throws WrongPassphrase if the passphrase does not decrypt the key
     */
    public static CertificateAuthority open(Path folder, char[] passphrase, InstantSource clock, SecureRandom random)
            throws IOException, WrongPassphrase {
        return load(folder, EncryptedKeyFile.read(folder.resolve(SEALED_KEY_FILE), passphrase), clock, random);
    }

    private static CertificateAuthority load(Path folder, PrivateKey key, InstantSource clock, SecureRandom random)
            throws IOException {
        X509Certificate root = Pem.readCertificates(folder.resolve("ca.pem")).get(0);
        List<X509Certificate> own = Pem.readCertificates(folder.resolve("cert.pem"));
        UUID cluster;
        try {
            cluster = clusterOf(root);
        } catch (IllegalArgumentException e) {
            throw new IOException(folder.resolve("ca.pem") + ": " + e.getMessage(), e);
        }
        boolean isRoot = own.get(0).equals(root);
        return new CertificateAuthority(cluster, root, isRoot ? List.of() : own, key, clock, random);
    }

    /** Writes {@code ca.pem}, {@code cert.pem} and {@code key.pem} (mode 0600), durably. */
    public void save(Path folder) throws IOException {
        credentials().save(folder);
    }

    /** Durably writes {@code ca.pem}, {@code cert.pem} and the encrypted {@code key.sealed}. The caller wipes the passphrase. */
    public void seal(Path folder, char[] passphrase) throws IOException {
        Pem.writeCertificates(folder.resolve("ca.pem"), List.of(root));
        Pem.writeCertificates(folder.resolve("cert.pem"), chain.isEmpty() ? List.of(root) : chain);
        EncryptedKeyFile.write(folder.resolve(SEALED_KEY_FILE), key, passphrase, random);
    }

    /**
     * Returns a copy of this CA with a renewed certificate.
     *
     * @param renewed the new chain, this CA's certificate first
     * @throws CertificateException if it certifies a different key
     */
    public CertificateAuthority withRenewedChain(List<X509Certificate> renewed) throws CertificateException {
        if (!renewed.get(0).getPublicKey().equals(certificate().getPublicKey())) {
            throw new CertificateException("Refused a renewed certificate for " + name() + ": its key stays");
        }
        return new CertificateAuthority(cluster, root, renewed, key, clock, random);
    }

    /** Returns this CA's certificate and its intermediate issuers'; empty for a root. */
    public List<X509Certificate> chain() {
        return chain;
    }

    public UUID cluster() {
        return cluster;
    }

    /** The cluster's root certificate: what members trust. */
    public X509Certificate root() {
        return root;
    }

    /**
     * Certifies a key for a role and an id, from now on.
     *
     * @param role one of {@link PeerIdentity#ROLES}
     * @param id the node's name, or the client resource's UUID, or the operator's name
     * @param hosts addresses and host names for those who do check them (browsers); may be empty
     * @return leaf, then this authority and those above it; without the root
     */
    public List<X509Certificate> issue(
            String role, String id, PublicKey publicKey, Duration validity, List<String> hosts) {
        Instant now = clock.instant();
        return issue(role, id, publicKey, now.minus(BACKDATE), now.plus(validity), hosts);
    }

    /** Certifies a key for an explicit validity period. */
    public List<X509Certificate> issue(
            String role, String id, PublicKey publicKey, Instant notBefore, Instant notAfter, List<String> hosts) {
        PeerIdentity identity = new PeerIdentity(cluster, role, id);
        JcaX509v3CertificateBuilder builder = new JcaX509v3CertificateBuilder(
                certificate().getSubjectX500Principal(),
                serial(random),
                Date.from(notBefore),
                Date.from(clampToOwnExpiry(notAfter)),
                new X500Principal("CN=%s %s, O=holdfast %s".formatted(sanitizeName(role), sanitizeName(id), cluster)),
                publicKey);
        List<GeneralName> names = new ArrayList<>(uris(identity.uri(), role.equals(PeerIdentity.OPERATOR_ROLE)));
        for (String host : hosts) {
            boolean address = host.indexOf(':') >= 0 || IPV4.matcher(host).matches();
            names.add(new GeneralName(address ? GeneralName.iPAddress : GeneralName.dNSName, host));
        }
        try {
            builder.addExtension(Extension.basicConstraints, true, new BasicConstraints(false));
            builder.addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature));
            builder.addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(new KeyPurposeId[] {
                KeyPurposeId.id_kp_clientAuth, KeyPurposeId.id_kp_serverAuth
            }));
            builder.addExtension(
                    Extension.subjectAlternativeName, false, new GeneralNames(names.toArray(GeneralName[]::new)));
        } catch (CertIOException e) {
            throw new IllegalArgumentException("Cannot certify " + identity + " with hosts " + hosts, e);
        }
        return prependToChain(sign(builder, publicKey, certificate().getPublicKey(), key));
    }

    /** Generates a key pair and certifies it. */
    public MemberCredentials enrol(String role, String id, Duration validity, List<String> hosts) {
        KeyPair pair = generateKeyPair(random);
        return new MemberCredentials(root, issue(role, id, pair.getPublic(), validity, hosts), pair.getPrivate());
    }

    /** Generates and certifies a key pair with an explicit start time, such as just after its predecessor's revocation. */
    public MemberCredentials enrol(String role, String id, Instant notBefore, Duration validity, List<String> hosts) {
        KeyPair pair = generateKeyPair(random);
        Instant notAfter = notBefore.plus(BACKDATE).plus(validity);
        return new MemberCredentials(
                root, issue(role, id, pair.getPublic(), notBefore, notAfter, hosts), pair.getPrivate());
    }

    /**
     * Returns the cluster id in a root certificate.
     *
     * @throws IllegalArgumentException if it is not a Holdfast root
     */
    public static UUID clusterOf(X509Certificate root) {
        String name = root.getSubjectX500Principal().getName();
        int at = name.indexOf("O=holdfast ");
        try {
            return UUID.fromString(name.substring(at + 11, at + 47));
        } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
            throw new IllegalArgumentException("No root of a Holdfast cluster: " + name, e);
        }
    }

    /** A new EC P-256 key pair. */
    public static KeyPair generateKeyPair(SecureRandom random) {
        return EcKeys.generate(random);
    }

    private X509Certificate certificate() {
        return chain.isEmpty() ? root : chain.get(0);
    }

    private String name() {
        return certificate().getSubjectX500Principal().getName();
    }

    private static JcaX509v3CertificateBuilder caCertificateBuilder(
            X500Principal issuer,
            X500Principal name,
            PublicKey publicKey,
            Instant notBefore,
            Instant notAfter,
            SecureRandom random,
            int maxPathLength,
            List<GeneralName> names) {
        JcaX509v3CertificateBuilder builder = new JcaX509v3CertificateBuilder(
                issuer, serial(random), Date.from(notBefore), Date.from(notAfter), name, publicKey);
        try {
            builder.addExtension(Extension.basicConstraints, true, new BasicConstraints(maxPathLength));
            builder.addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign | KeyUsage.cRLSign));
            if (!names.isEmpty()) {
                builder.addExtension(
                        Extension.subjectAlternativeName, false, new GeneralNames(names.toArray(GeneralName[]::new)));
            }
        } catch (CertIOException e) {
            throw new IllegalStateException("Cannot encode the extensions of " + name, e);
        }
        return builder;
    }

    private static X509Certificate sign(
            JcaX509v3CertificateBuilder builder, PublicKey subject, PublicKey issuer, PrivateKey issuerKey) {
        try {
            JcaX509ExtensionUtils ids = new JcaX509ExtensionUtils();
            builder.addExtension(Extension.subjectKeyIdentifier, false, ids.createSubjectKeyIdentifier(subject));
            builder.addExtension(Extension.authorityKeyIdentifier, false, ids.createAuthorityKeyIdentifier(issuer));
            return new JcaX509CertificateConverter()
                    .getCertificate(builder.build(new JcaContentSignerBuilder("SHA256withECDSA").build(issuerKey)));
        } catch (GeneralSecurityException | OperatorCreationException | IOException e) {
            throw new IllegalStateException("Cannot sign a certificate", e);
        }
    }

    private static BigInteger serial(SecureRandom random) {
        return new BigInteger(127, random).setBit(126);
    }

    /** Replaces characters that could be special in a distinguished name, which is built by concatenation. */
    private static String sanitizeName(String value) {
        return value.replaceAll("[^A-Za-z0-9._@-]", "_");
    }
}
