package io.holdfast.standard;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;

/**
 * The typed view of a resource of type {@code contact}: a person who can check on a site that is unreachable.
 *
 * @param name whom to call, worded to follow "Call": {@code the machine room}
 * @param phone the number in free form: {@code +90 262 555 01 19}
 * @param site the site that they can check; empty for both
 */
public record ContactResource(String name, String phone, Optional<Site> site) {
    private static final Pattern PHONE = Pattern.compile("\\+?[0-9 ()./-]{1,38}[0-9]");

    public ContactResource {
        ResourceInfo.requireText("contact name", name);
        if (!PHONE.matcher(phone).matches()) {
            throw new FormatException("phone of contact '" + name + "'", phone, "a number, as in +90 262 555 01 19");
        }
        if (site.equals(Optional.of(Site.WITNESS))) {
            throw new FormatException("site of contact '" + name + "'", "witness", "local or dr");
        }
    }

    public static ContactResource of(Resource resource) {
        ResourceInfo info = ResourceInfo.of(resource, Resource.Type.CONTACT);
        return new ContactResource(
                resource.name(),
                info.required("phone"),
                info.optional("site").map(word -> info.parse("site", word, Site::ofWord)));
    }

    public Resource toResource(UUID id) {
        Map<String, String> info = new HashMap<>(Map.of("phone", phone));
        site.ifPresent(s -> info.put("site", s.word()));
        return ResourceInfo.newResource(id, Resource.Type.CONTACT, name, info);
    }
}
