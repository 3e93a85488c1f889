package io.holdfast.node.resourcefile;

import io.holdfast.standard.Letters;
import io.holdfast.standard.Resource;
import java.util.Locale;
import java.util.Optional;

/**
 * The definition of a user-editable resource field.
 *
 * @param key its YAML key, such as {@code drAddress}
 * @param label the value's placeholder in help texts, such as {@code HOST:PORT}; {@link #BOOLEAN_LABEL} for a boolean; ends
 *     with "..." for a list, which is stored one value per line
 * @param required whether a resource must have it
 * @param referencedType the type of the resource that it refers to, if any
 * @param description one or two sentences
 */
public record ResourceField(
        String key, String label, boolean required, Optional<Resource.Type> referencedType, String description) {
    public static final String BOOLEAN_LABEL = "true|false";

    /** The label of a text that a command reads from a file. */
    public static final String FILE_LABEL = "FILE";

    static ResourceField required(String key, String label, String description) {
        return new ResourceField(key, label, true, Optional.empty(), description);
    }

    static ResourceField optional(String key, String label, String description) {
        return new ResourceField(key, label, false, Optional.empty(), description);
    }

    static ResourceField reference(String key, Resource.Type type, String description) {
        return new ResourceField(
                key, type.word().toUpperCase(Locale.ROOT).replace('-', '_'), true, Optional.of(type), description);
    }

    ResourceField asOptional() {
        return new ResourceField(key, label, false, referencedType, description);
    }

    public boolean isBoolean() {
        return label.equals(BOOLEAN_LABEL);
    }

    public boolean isFile() {
        return label.equals(FILE_LABEL);
    }

    public boolean isList() {
        return label.endsWith("...");
    }

    /** Returns the command-line option, such as {@code --dr-address}. */
    public String optionName() {
        return "--" + key.replaceAll("([A-Z])", "-$1").transform(Letters::lower);
    }
}
