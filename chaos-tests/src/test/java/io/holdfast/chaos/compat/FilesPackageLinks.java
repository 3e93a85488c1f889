package io.holdfast.chaos.compat;

import java.io.IOException;
import java.lang.classfile.ClassModel;
import java.lang.classfile.constantpool.MemberRefEntry;
import java.lang.classfile.constantpool.PoolEntry;
import java.lang.reflect.AccessFlag;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The members of the agent that the package {@code files} links against. A release's package runs inside later agents, so these
 * keep their names and types. Each is a line of class, name and descriptor.
 */
final class FilesPackageLinks {
    static final String FILE = "files-links.txt";

    private static final String PACKAGE = "io.holdfast.agent.files";

    private FilesPackageLinks() {}

    static SortedSet<String> of(Checkout checkout) throws IOException {
        SortedSet<String> links = new TreeSet<>();
        for (Path source : checkout.sources(List.of(PACKAGE))) {
            for (Class<?> type : Checkout.load(Checkout.className(source)).getNestMembers()) {
                for (PoolEntry entry :
                        Checkout.classFile(type.getName()).orElseThrow().constantPool()) {
                    if (entry instanceof MemberRefEntry member) {
                        String owner = member.owner().asInternalName().replace('/', '.');
                        if (owner.startsWith("io.holdfast.") && !owner.startsWith(PACKAGE)) {
                            links.add(owner + " " + member.name() + " " + member.type());
                        }
                    }
                }
            }
        }
        return links;
    }

    /** Returns the links that this build lacks. */
    static List<String> breaks(Collection<String> links) {
        return links.stream()
                .filter(link -> {
                    String[] parts = link.split(" ");
                    return !has(parts[0], parts[1], parts[2]);
                })
                .toList();
    }

    private static boolean has(String owner, String name, String descriptor) {
        ClassModel type = Checkout.classFile(owner).orElse(null);
        if (type == null) {
            return false;
        }
        Stream<String> methods = type.methods().stream()
                .filter(m -> m.flags().has(AccessFlag.PUBLIC))
                .map(m -> m.methodName() + " " + m.methodType());
        Stream<String> fields = type.fields().stream()
                .filter(f -> f.flags().has(AccessFlag.PUBLIC))
                .map(f -> f.fieldName() + " " + f.fieldType());
        return Stream.concat(methods, fields).anyMatch((name + " " + descriptor)::equals)
                || !name.equals("<init>")
                        && Stream.concat(type.superclass().stream(), type.interfaces().stream())
                                .anyMatch(parent -> has(parent.asInternalName(), name, descriptor));
    }
}
