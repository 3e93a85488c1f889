package io.holdfast.node.resourcefile;

import io.holdfast.standard.Letters;
import io.holdfast.standard.Resource;
import java.util.Locale;
import java.util.Optional;

/**
 * The definition of a user-editable resource field.
 *
 * @param key its word in a file: {@code drAddress}
 * @param label what stands for its value in a help text: {@code HOST:PORT}; {@link #TRUTH} for true or false; one that ends
 *     with dots for a list, whose values stand in lines of their own
 * @param required whether a resource must have it
 * @param names the type of the resource that it names, if it names one
 * @param description one or two sentences
 */
public record ResourceField(
        String key,
        String label,
        boolean required,
        Optional<Resource.Type> names,
        String description) {
    /** The label of what is true or false. */
    public static final String TRUTH = "true|false";

    static ResourceField required(String key, String label, String description) {
        return new ResourceField(key, label, true, Optional.empty(), description);
    }

    static ResourceField optional(String key, String label, String description) {
        return new ResourceField(key, label, false, Optional.empty(), description);
    }

    static ResourceField naming(String key, Resource.Type type, String description) {
        return new ResourceField(
                key,
                type.word().toUpperCase(Locale.ROOT).replace('-', '_'),
                true,
                Optional.of(type),
                description);
    }

    ResourceField optional() {
        return new ResourceField(key, label, false, names, description);
    }

    /** Whether it is true or false. */
    public boolean isTruth() {
        return label.equals(TRUTH);
    }

    /** Whether it has several values. */
    public boolean isList() {
        return label.endsWith("...");
    }

    /** As an option of a command: {@code --dr-address}. */
    public String option() {
        return "--" + key.replaceAll("([A-Z])", "-$1").transform(Letters::lower);
    }
}
