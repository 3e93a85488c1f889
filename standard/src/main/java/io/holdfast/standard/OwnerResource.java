package io.holdfast.standard;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;

/**
 * The typed view of a resource of type {@code owner}: a person or a team whose name clients carry as their {@link
 * ClientResource#owner}.
 *
 * @param name as clients have it
 * @param people the users who act for it; at most {@value #MOST_PEOPLE}
 * @param testFolder on each of its clients: where they may put copies; without one they can test no restore
 * @param testProgram in the folder {@code hooks} of these clients' agents: makes a container or a machine of a test
 */
public record OwnerResource(
        String name,
        List<String> people,
        Optional<String> testFolder,
        Optional<String> testProgram) {
    /** The free field with the permit by which its clients lend each other their backups. */
    public static final String PERMIT = "permit";

    /** How many people one owner may have. */
    public static final int MOST_PEOPLE = 100;

    private static final Pattern PERSON = Pattern.compile("[a-z0-9][a-z0-9._@-]{0,99}");
    private static final Pattern FOLDER =
            Pattern.compile("(/(?!\\.\\.?(/|$))[\\w.@+-]{1,100}){1,20}");

    /** Checks every field, and copies the list. */
    public OwnerResource {
        ResourceInfo.require("owner name", name);
        people = people.stream().distinct().toList();
        for (String person : people) {
            if (!PERSON.matcher(person).matches() || people.size() > MOST_PEOPLE) {
                throw new FormatException(
                        "person of owner '" + name + "'",
                        person,
                        0,
                        "the name of a user, and at most " + MOST_PEOPLE + " of them");
            }
        }
        if (testFolder.filter(FOLDER.asMatchPredicate().negate()).isPresent()) {
            throw new FormatException(
                    "test folder of owner '" + name + "'",
                    testFolder.orElseThrow(),
                    0,
                    "an absolute path of letters, digits and . _ @ + -, as in /srv/restore-tests");
        }
        testProgram.ifPresent(BackupRules::requireProgram);
    }

    /** Reads a resource. @throws FormatException naming the resource and the key */
    public static OwnerResource of(Resource resource) {
        ResourceInfo info = ResourceInfo.of(resource, Resource.Type.OWNER);
        return new OwnerResource(
                resource.name(),
                info.optional("person").orElse("").lines().toList(),
                info.optional("testFolder"),
                info.optional("testProgram"));
    }

    /** The resource of this view. */
    public Resource toResource(UUID id) {
        Map<String, String> info = new HashMap<>();
        if (!people.isEmpty()) {
            info.put("person", String.join("\n", people));
        }
        testFolder.ifPresent(folder -> info.put("testFolder", folder));
        testProgram.ifPresent(program -> info.put("testProgram", program));
        return ResourceInfo.resource(id, Resource.Type.OWNER, name, info);
    }
}
