package io.holdfast.node.init;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.chunk.Keyring;
import io.holdfast.chunk.WrongPassphrase;
import io.holdfast.standard.DomainKeyResource;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Json;
import io.holdfast.standard.JsonView;
import io.holdfast.standard.Site;
import io.holdfast.transport.auth.CertificateAuthority;
import io.holdfast.transport.auth.EncryptedKeyFile;
import io.holdfast.transport.pki.Pem;
import io.holdfast.transport.tls.RevocationLookup;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The writes of a first change of passphrase in a cluster with two dedup domains, and the copies that follow them. */
@Tag("slow")
@Tag("gate")
class KeyringTest {
    private static final SecureRandom RANDOM = new SecureRandom();
    private static final UUID CLUSTER = UUID.randomUUID();
    private static final Epoch EPOCH = new Epoch(1, Site.LOCAL);
    private static final Epoch LATER = new Epoch(2, Site.DR);
    private static final Keyring.Author ADA = new Keyring.Author("ada", Instant.EPOCH, EPOCH);
    private static final Duration YEAR = Duration.ofDays(365);
    private static final String OLD = "the old passphrase";
    private static final String NEW = "the new passphrase";

    private static CertificateAuthority members;
    private static DomainKeyResource main;
    private static DomainKeyResource other;
    private static DomainKeyResource mainConverted;
    private static DomainKeyResource otherConverted;
    private static DomainKeyResource mainChanged;
    private static Keyring.Unlocked changed;

    /** From another conversion, so with another master secret; at revision 3. */
    private static DomainKeyResource rival;

    @BeforeAll
    static void change() throws Exception {
        members = issuer();
        main = UnlockedDomainKeys.create("main-key", UUID.randomUUID(), OLD.toCharArray(), RANDOM);
        other = UnlockedDomainKeys.create("payroll", UUID.randomUUID(), OLD.toCharArray(), RANDOM);
        UnlockedDomainKeys opened = UnlockedDomainKeys.open(main, OLD.toCharArray());
        Keyring.Unlocked first = keyring();
        mainConverted = holding(opened.resealed(main, first, RANDOM), first);
        otherConverted = KeyringSlots.sign(
                UnlockedDomainKeys.open(other, OLD.toCharArray()).resealed(other, first, RANDOM), members);
        changed = first.withPassphrase(Keyring.INITIAL_PASSPHRASE_NAME, NEW.toCharArray(), ADA, RANDOM);
        mainChanged = holding(mainConverted, changed);
        Keyring.Unlocked second = keyring().withoutPassphrase("nobody", ADA).withoutPassphrase("nobody", ADA);
        rival = holding(opened.resealed(main, second, RANDOM), second);
    }

    private static CertificateAuthority issuer() {
        return CertificateAuthority.createRoot(CLUSTER, YEAR, InstantSource.system(), RANDOM)
                .createMemberIssuer("members", YEAR);
    }

    private static Keyring.IssuerSealer sealer() {
        return EncryptedKeyFile.sealer(members.credentials().key(), RANDOM);
    }

    private static Keyring.Unlocked keyring() {
        return Keyring.create(CLUSTER, OLD.toCharArray(), sealer(), ADA, RANDOM);
    }

    private static DomainKeyResource holding(DomainKeyResource key, Keyring.Unlocked keyring) {
        return KeyringSlots.sign(KeyringSlots.withKeyring(key, keyring.keyring()), members);
    }

    private static Optional<String> refusal(
            DomainKeyResource old, DomainKeyResource next, DomainKeyResource... others) {
        return DomainKeyRules.refusalReason(
                Optional.ofNullable(old),
                next,
                List.of(others),
                key -> KeyringSlots.isSigned(key, members.root(), RevocationLookup.NONE));
    }

    private static void assertOpensAll(String passphrase, DomainKeyResource... keys) throws Exception {
        DomainKeyOpener opener = DomainKeyOpener.of(List.of(keys), passphrase.toCharArray());
        for (DomainKeyResource key : keys) {
            assertThat(opener.open(key).secret()).hasSize(32);
        }
    }

    @Test
    void afterEachWriteOnePassphraseOpensEveryKey() throws Exception {
        assertThat(refusal(main, mainConverted, other)).isEmpty();
        assertOpensAll(OLD, mainConverted, other);
        assertThat(refusal(other, otherConverted, mainConverted)).isEmpty();
        assertOpensAll(OLD, mainConverted, otherConverted);
        assertThat(refusal(mainConverted, mainChanged, otherConverted)).isEmpty();
        assertOpensAll(NEW, mainChanged, otherConverted);
        assertThatThrownBy(() -> assertOpensAll(OLD, mainChanged)).isInstanceOf(WrongPassphrase.class);
    }

    @Test
    void noWriteLeavesAKeyUnderTheOldPassphrase() {
        assertThat(refusal(mainConverted, mainChanged, other))
                .contains("the new passphrase would not open key 'payroll'");
        assertThat(refusal(null, other, mainChanged)).contains("it was made for a passphrase that has changed since");
    }

    @Test
    void anAccountWithoutAPassphraseChangesNoKey() {
        String refused = "only a command that is given the passphrase can change a key";
        byte[] wrong = otherConverted.slots().get("recovery");
        assertThat(refusal(main, main.withSlot("recovery", wrong))).contains(refused);
        assertThat(refusal(main, KeyringSlots.withKeyring(main, changed.keyring())))
                .contains(refused);
        assertThat(refusal(mainChanged, mainChanged.withSlot("recovery", wrong)))
                .contains(refused);
        assertThat(refusal(mainConverted, KeyringSlots.sign(mainChanged, issuer())))
                .contains(refused);
        assertThat(refusal(null, DomainKeyResource.of("twin", main.domain(), 1, other.slots()), main))
                .contains(refused);
    }

    @Test
    void aKeyringNeitherGoesBackNorLosesASecret() {
        String refused = "the passphrases have changed since it was read";
        assertThat(refusal(mainChanged, mainConverted)).contains(refused);
        assertThat(refusal(mainChanged, rival)).contains(refused);
        assertThat(refusal(mainChanged, KeyringSlots.sign(main, members))).contains(refused);
    }

    @Test
    void aRotatedKeyringOpensOldKeysAndTheOldOneOpensNoNewKey() throws Exception {
        Keyring.Unlocked rotated = changed.rotated("a third one".toCharArray(), sealer(), ADA, RANDOM);
        DomainKeyResource fresh = UnlockedDomainKeys.create("fresh", UUID.randomUUID(), rotated, RANDOM);

        assertOpensAll("a third one", holding(mainChanged, rotated), otherConverted, fresh);
        assertThatThrownBy(() -> DomainKeyOpener.of(List.of(mainChanged), NEW.toCharArray())
                        .open(fresh))
                .isInstanceOf(WrongPassphrase.class);
    }

    @Test
    void aStoreKeepsItsKeyringWhileTheLogIsAppliedAgain() throws Exception {
        StoreKeysFile file = new StoreKeysFile(CLUSTER, "", Map.of(), Optional.empty())
                .withDomainKeys(List.of(main, other), EPOCH)
                .withDomainKeys(List.of(mainChanged, otherConverted), EPOCH);

        assertThat(StoreKeysFile.parse(file.bytes())).isEqualTo(file);
        assertThat(file.keyring()).contains(changed.keyring());
        assertThat(file.recoveryKey(other.domain()))
                .contains(otherConverted.slots().get("recovery"));
        assertThat(file.withDomainKeys(List.of(main, other), EPOCH)).isEqualTo(file);
        assertThat(file.withDomainKeys(List.of(mainConverted, other), EPOCH)).isEqualTo(file);
        // After a failover that has lost the change.
        StoreKeysFile back = file.withDomainKeys(List.of(mainConverted, otherConverted), LATER);
        assertThat(back.keyring()).isEqualTo(KeyringSlots.keyring(mainConverted));
        assertThat(back.canReplace(file)).isTrue();
        assertThat(file.withDomainKeys(List.of(rival), LATER).canReplace(file)).isFalse();
    }

    @Test
    void aFolderTakesOnlyANewerKeyring(@TempDir Path home) throws Exception {
        Path ca = Files.createDirectory(home.resolve("ca"));
        members.seal(ca, OLD.toCharArray());
        KeyringFolder folder = new KeyringFolder(home);
        assertThat(folder.keyring()).isEmpty();

        folder.updateFrom(mainChanged, EPOCH);
        folder.updateFrom(mainConverted, EPOCH);

        assertThat(folder.keyring()).contains(changed.keyring());
        assertThat(CertificateAuthority.open(ca, NEW.toCharArray(), InstantSource.system(), RANDOM)
                        .credentials())
                .isEqualTo(members.credentials());
        folder.updateFrom(mainConverted, LATER);
        assertThat(folder.keyring()).isEqualTo(KeyringSlots.keyring(mainConverted));
    }

    @Test
    void theStandardsVectorOfASignedKeyVerifies() throws IOException {
        JsonView vector = Json.parse(
                        Files.readString(Path.of(System.getProperty("holdfast.sources"), "standard/vectors.json")))
                .view()
                .optional("domainKeySignature")
                .orElseThrow();
        JsonView info = vector.optional("info").orElseThrow();
        Map<String, byte[]> slots = new TreeMap<>();
        for (String slot : List.of("keyring", "recovery", "secret", "signer", "signature")) {
            slots.put(slot, Base64.getDecoder().decode(info.string("slot." + slot)));
        }
        DomainKeyResource key = DomainKeyResource.of(vector.string("name"), info.uuid("domain"), 1, slots);
        assertThat(KeyringSlots.isSigned(
                        key, Pem.certificates(vector.string("root")).getFirst(), RevocationLookup.NONE))
                .isTrue();
    }

    @Test
    void aZeroedKeyFileHasNoKeyringAndSoIsWrittenAgain(@TempDir Path home) throws IOException {
        Path folder = Files.createDirectories(ClusterFolderLayout.memberCaFolder(home));
        Files.write(folder.resolve("key.sealed"), new byte[4096]);

        assertThat(new KeyringFolder(home).keyring()).isEmpty();
    }
}
