package io.holdfast.chaos.compat;

import japicmp.cmp.JApiCmpArchive;
import japicmp.cmp.JarArchiveComparator;
import japicmp.cmp.JarArchiveComparatorOptions;
import japicmp.model.AccessModifier;
import japicmp.model.JApiClass;
import japicmp.model.JApiCompatibility;
import japicmp.model.JApiCompatibilityChange;
import japicmp.model.JApiCompatibilityChangeType;
import japicmp.model.JApiParameter;
import java.io.File;
import java.io.IOException;
import java.lang.classfile.AccessFlags;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeModel;
import java.lang.classfile.FieldModel;
import java.lang.classfile.MethodModel;
import java.lang.classfile.MethodTransform;
import java.lang.reflect.AccessFlag;
import java.lang.reflect.Executable;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDateTime;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import java.util.zip.ZipOutputStream;

/** Records the classes that outside programs link against, as a jar without code, and compares them with japicmp. */
final class PublicClasses {
    private static final List<String> PACKAGES =
            List.of("io.holdfast.standard", "io.holdfast.node.api", "io.holdfast.node.client");
    private static final List<String> METHOD_TYPES =
            List.of(
                    "io.holdfast.agent.push.Streaming",
                    "io.holdfast.agent.method.Method",
                    "io.holdfast.agent.MethodHost",
                    "io.holdfast.agent.files.VolumeMethod");
    private static final Pattern OWN_CLASS = Pattern.compile("io\\.holdfast\\.[\\w.$]+");

    private PublicClasses() {}

    /** The public packages, the method interfaces, and the types in the signatures of those interfaces. */
    static Set<String> names(Checkout checkout) throws IOException {
        Set<String> names = new TreeSet<>();
        checkout.sources(PACKAGES).stream()
                .flatMap(source -> withNested(Checkout.load(Checkout.className(source))))
                .forEach(type -> names.add(type.getName()));
        for (String name : METHOD_TYPES) {
            for (Class<?> type : withNested(Checkout.load(name)).toList()) {
                names.add(type.getName());
                Stream.<Executable[]>of(type.getConstructors(), type.getMethods())
                        .flatMap(Stream::of)
                        .flatMap(member -> OWN_CLASS.matcher(member.toGenericString()).results())
                        .map(match -> match.group())
                        .filter(found -> Checkout.classFile(found).isPresent())
                        .flatMap(found -> withNested(Checkout.load(found).getNestHost()))
                        .forEach(needed -> names.add(needed.getName()));
            }
        }
        return names;
    }

    private static Stream<Class<?>> withNested(Class<?> type) {
        return Modifier.isPublic(type.getModifiers())
                ? Stream.concat(
                        Stream.of(type),
                        Stream.of(type.getDeclaredClasses()).flatMap(PublicClasses::withNested))
                : Stream.empty();
    }

    /** Writes those of the classes that this build has. */
    static void write(Collection<String> names, Path jar) throws IOException {
        ClassTransform signatures =
                ClassTransform.dropping(part ->
                                (part instanceof MethodModel method && isHidden(method.flags()))
                                        || (part instanceof FieldModel field
                                                && isHidden(field.flags())))
                        .andThen(
                                ClassTransform.transformingMethods(
                                        MethodTransform.dropping(CodeModel.class::isInstance)));
        try (ZipOutputStream out = new ZipOutputStream(Files.newOutputStream(jar))) {
            for (String name : names) {
                Optional<ClassModel> model = Checkout.classFile(name);
                if (model.isPresent()) {
                    ZipEntry entry = new ZipEntry(name.replace('.', '/') + ".class");
                    entry.setTimeLocal(LocalDateTime.of(2000, 1, 1, 0, 0));
                    out.putNextEntry(entry);
                    out.write(
                            ClassFile.of(ClassFile.ConstantPoolSharingOption.NEW_POOL)
                                    .transformClass(model.get(), signatures));
                }
            }
        }
    }

    private static boolean isHidden(AccessFlags flags) {
        return !flags.has(AccessFlag.PUBLIC) && !flags.has(AccessFlag.PROTECTED);
    }

    /** @param scratch an empty folder */
    static List<String> breaks(Path released, Path scratch) throws IOException {
        Path current = scratch.resolve("classes.jar");
        try (ZipFile jar = new ZipFile(released.toFile())) {
            write(
                    jar.stream()
                            .map(e -> e.getName().replace(".class", "").replace('/', '.'))
                            .toList(),
                    current);
        }
        JarArchiveComparatorOptions options = new JarArchiveComparatorOptions();
        options.setAccessModifier(AccessModifier.PROTECTED);
        options.setNoAnnotations(true);
        options.getClassPathEntries()
                .addAll(List.of(System.getProperty("java.class.path").split(File.pathSeparator)));
        List<String> breaks = new ArrayList<>();
        for (JApiClass type :
                new JarArchiveComparator(options)
                        .compare(
                                new JApiCmpArchive(released.toFile(), "released"),
                                new JApiCmpArchive(current.toFile(), "current"))) {
            String name = type.getFullyQualifiedName();
            note(name, type, breaks);
            note(name, type.getSuperclass(), breaks);
            type.getInterfaces()
                    .forEach(i -> note(name + " as " + i.getFullyQualifiedName(), i, breaks));
            type.getFields().forEach(f -> note(name + "." + f.getName(), f, breaks));
            type.getConstructors()
                    .forEach(c -> note(name + parameters(c.getParameters()), c, breaks));
            type.getMethods()
                    .forEach(m ->
                            note(
                                    name + "." + m.getName() + parameters(m.getParameters()),
                                    m,
                                    breaks));
        }
        return breaks;
    }

    private static String parameters(List<JApiParameter> parameters) {
        return parameters.stream()
                .map(JApiParameter::getType)
                .collect(Collectors.joining(", ", "(", ")"));
    }

    private static void note(String what, JApiCompatibility element, List<String> breaks) {
        for (JApiCompatibilityChange change : element.getCompatibilityChanges()) {
            // Programs call the interfaces of node-api; they implement those of a method.
            boolean newCall =
                    change.getType() == JApiCompatibilityChangeType.METHOD_ADDED_TO_INTERFACE
                            && what.startsWith("io.holdfast.node.");
            if (!change.isBinaryCompatible() || (!change.isSourceCompatible() && !newCall)) {
                breaks.add(what + ": " + change.getType());
            }
        }
    }
}
