package io.holdfast.node.init;

import io.holdfast.chunk.Keyring;
import io.holdfast.standard.DomainKeyResource;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Decides whether a domain key may be written. An account without a passphrase must not make backups unreadable, and no write may
 * leave a key that the current passphrases do not open. Pure.
 */
public final class DomainKeyRules {
    private DomainKeyRules() {}

    /**
     * Why a write is refused; empty when it is allowed.
     *
     * @param old what it replaces
     * @param others the cluster's other keys
     * @param isSigned see {@link KeyringSlots#isSigned}
     */
    public static Optional<String> refusalReason(
            Optional<DomainKeyResource> old,
            DomainKeyResource next,
            List<DomainKeyResource> others,
            Predicate<DomainKeyResource> isSigned) {
        Optional<Keyring> before = old.flatMap(KeyringSlots::keyring);
        Optional<Keyring> after = KeyringSlots.keyring(next);
        boolean needsPassphrase = after.isPresent()
                || next.slots().containsKey(DomainKeyResource.SIGNATURE)
                || old.filter(was -> !preservesAllSlots(was, next)).isPresent()
                || others.stream().anyMatch(other -> other.domain().equals(next.domain()));
        if (needsPassphrase && !isSigned.test(next)) {
            return Optional.of("only a command that is given the passphrase can change a key");
        }
        if (after.isPresent() && !next.name().equals(ClusterFolderCreator.DEFAULT_DOMAIN_KEY)) {
            return Optional.of("only " + ClusterFolderCreator.DEFAULT_DOMAIN_KEY + " holds the passphrases");
        }
        if (before.isPresent()
                && after.filter(ring -> isValidSuccessor(ring, before.get())).isEmpty()) {
            return Optional.of("the passphrases have changed since it was read");
        }
        if (old.filter(was -> !was.domain().equals(next.domain()))
                .filter(was -> others.stream().noneMatch(o -> o.domain().equals(was.domain())))
                .isPresent()) {
            return Optional.of("no key would be left for the backups of its former dedup domain");
        }
        if ((after.isPresent() || KeyringSlots.keyring(others).isPresent())
                && !KeyringSlots.isUnderMasterSecret(next)) {
            return Optional.of("it was made for a passphrase that has changed since");
        }
        return after.filter(ring -> ring.revision() > 1)
                .flatMap(_ -> others.stream()
                        .filter(other -> !KeyringSlots.isUnderMasterSecret(other))
                        .findFirst())
                .map(other -> "the new passphrase would not open key '" + other.name() + "'");
    }

    private static boolean isValidSuccessor(Keyring next, Keyring before) {
        return next.equals(before) || (next.revision() > before.revision() && next.hasSecretsOf(before));
    }

    private static boolean preservesAllSlots(DomainKeyResource old, DomainKeyResource next) {
        return old.domain().equals(next.domain())
                && old.slots().entrySet().stream()
                        .allMatch(slot ->
                                Arrays.equals(slot.getValue(), next.slots().get(slot.getKey())));
    }
}
