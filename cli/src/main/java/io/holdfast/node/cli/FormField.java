package io.holdfast.node.cli;

import java.util.List;

/**
 * One field of a {@link CommandFormSpec}'s form.
 *
 * @param key the index of a parameter, or an option without its dashes
 * @param option as it is typed; empty for a parameter
 * @param label for people
 * @param help from the command's help; may be empty
 * @param pattern what a value looks like, as in {@code HOST:PORT}; may be empty
 * @param lesser whether most people do without it
 * @param choices its only values; empty when there is no such list
 * @param names the type of the resource that it names, or {@code node}; else empty
 */
public record FormField(
        String key,
        String option,
        Form form,
        String label,
        String help,
        String pattern,
        boolean required,
        boolean lesser,
        List<String> choices,
        String names) {
    /** The key of the one that takes the roles of a person, with commas between. */
    public static final String ROLES = "role";

    /** Copies the list. */
    public FormField {
        choices = List.copyOf(choices);
    }

    /** What sort of value it takes. */
    public enum Form {
        /** One line. */
        TEXT,
        /** Several values, a line each. */
        LINES,
        /** {@code true}, or nothing. */
        FLAG,
        /** {@code true} or {@code false}, of a resource. */
        TRUTH,
        /** The content of a file that must never be shown. */
        SECRET,
        /** The content of any other file. */
        FILE
    }

    /** Whether it is the cluster's passphrase, which no server sees otherwise. */
    public boolean isPassphrase() {
        return key.endsWith("passphrase-file");
    }

    /** Whether it is ticked, not typed. */
    public boolean isTicked() {
        return form == Form.FLAG || form == Form.TRUTH;
    }
}
