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
 * @param name the name by which clients refer to it
 * @param people the users who act for it; at most {@value #MOST_PEOPLE}
 * @param testFolder the folder on each client for test restores, which are impossible without it
 * @param testProgram a program in the agents' {@code hooks} folder that turns a test restore into a container or machine
 */
public record OwnerResource(
        String name, List<String> people, Optional<String> testFolder, Optional<String> testProgram) {
    /** Optional field: the permit that lets this owner's clients restore each other's backups. */
    public static final String PERMIT = "permit";

    /** How many people one owner may have. */
    public static final int MOST_PEOPLE = 100;

    private static final Pattern USER_NAME_PATTERN = Pattern.compile("[a-z0-9][a-z0-9._@-]{0,99}");
    private static final Pattern TEST_FOLDER_PATTERN = Pattern.compile("(/(?!\\.\\.?(/|$))[\\w.@+-]{1,100}){1,20}");

    public OwnerResource {
        ResourceInfo.requireText("owner name", name);
        people = people.stream().distinct().toList();
        for (String person : people) {
            if (!USER_NAME_PATTERN.matcher(person).matches() || people.size() > MOST_PEOPLE) {
                throw new FormatException(
                        "person of owner '" + name + "'",
                        person,
                        "the name of a user, and at most " + MOST_PEOPLE + " of them");
            }
        }
        if (testFolder.filter(TEST_FOLDER_PATTERN.asMatchPredicate().negate()).isPresent()) {
            throw new FormatException(
                    "test folder of owner '" + name + "'",
                    testFolder.orElseThrow(),
                    "an absolute path of letters, digits and . _ @ + -, as in /srv/restore-tests");
        }
        testProgram.ifPresent(BackupRules::requireProgram);
    }

    public static OwnerResource of(Resource resource) {
        ResourceInfo info = ResourceInfo.of(resource, Resource.Type.OWNER);
        return new OwnerResource(
                resource.name(),
                info.optional("person").orElse("").lines().toList(),
                info.optional("testFolder"),
                info.optional("testProgram"));
    }

    public Resource toResource(UUID id) {
        Map<String, String> info = new HashMap<>();
        if (!people.isEmpty()) {
            info.put("person", String.join("\n", people));
        }
        testFolder.ifPresent(folder -> info.put("testFolder", folder));
        testProgram.ifPresent(program -> info.put("testProgram", program));
        return ResourceInfo.newResource(id, Resource.Type.OWNER, name, info);
    }
}
