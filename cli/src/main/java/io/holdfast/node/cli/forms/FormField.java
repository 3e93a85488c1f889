package io.holdfast.node.cli.forms;

import java.util.List;

/**
 * One field of a {@link CommandFormSpec}'s form.
 *
 * @param key the index of a parameter, or an option without its dashes
 * @param option the option as typed; empty for a parameter
 * @param help from the command's help; may be empty
 * @param pattern what a value looks like, as in {@code HOST:PORT}; may be empty
 * @param advanced whether most users do not need the field
 * @param choices the allowed values; empty if unrestricted
 * @param referencedType the type of resource that the value names, or {@code node}; otherwise empty
 */
public record FormField(
        String key,
        String option,
        Form form,
        String label,
        String help,
        String pattern,
        boolean required,
        boolean advanced,
        List<String> choices,
        String referencedType) {
    /** The key of the field that takes a comma-separated list of roles. */
    public static final String ROLES_KEY = "role";

    public FormField {
        choices = List.copyOf(choices);
    }

    /** The kind of value that a field takes. */
    public enum Form {
        /** A single line of text. */
        TEXT,
        /** Several values, one per line. */
        LINES,
        /** An option without a value: {@code true} or absent. */
        FLAG,
        /** A resource's boolean field: {@code true} or {@code false}. */
        TRUTH,
        /** The content of a file that must never be shown. */
        SECRET,
        /** The content of a file that is not secret. */
        FILE
    }

    /** Whether the field takes the cluster's passphrase, which servers otherwise never see. */
    public boolean isPassphrase() {
        return key.endsWith("passphrase-file");
    }

    /** Whether the field takes a bucket's key, a secret of several lines. */
    public boolean isKeyFile() {
        return key.equals("credentials");
    }

    public boolean isCheckbox() {
        return form == Form.FLAG || form == Form.TRUTH;
    }
}
