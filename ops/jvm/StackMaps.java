import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassFileVersion;
import java.lang.classfile.ClassHierarchyResolver;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeTransform;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Copies a jar of Java 5 classes as Java 6 classes: the same code, with stack maps. JDK 25 keeps no older class in an AOT
 * cache, and picocli is compiled for Java 5; reading and verifying it was almost half of {@code holdfast --help}.
 *
 * <p>Usage: {@code java -cp OLD.jar StackMaps.java OLD.jar NEW.jar}
 */
final class StackMaps {
    public static void main(String[] args) throws Exception {
        ClassFile files =
                ClassFile.of(
                        ClassFile.StackMapsOption.GENERATE_STACK_MAPS,
                        ClassFile.ClassHierarchyResolverOption.of(
                                ClassHierarchyResolver.ofResourceParsing(
                                        ClassLoader.getSystemClassLoader())));
        ClassFileVersion six = ClassFileVersion.of(ClassFile.JAVA_6_VERSION, 0);
        ClassTransform newer =
                ClassTransform.transformingMethodBodies(CodeTransform.ACCEPT_ALL)
                        .andThen((to, e) -> to.with(e instanceof ClassFileVersion ? six : e));
        try (var jar = FileSystems.newFileSystem(Files.copy(Path.of(args[0]), Path.of(args[1])));
                var entries = Files.walk(jar.getPath("/"))) {
            for (Path entry : entries.filter(e -> e.toString().endsWith(".class")).toList()) {
                var old = files.parse(entry);
                if (old.majorVersion() < six.majorVersion()) {
                    Files.write(entry, files.transformClass(old, newer));
                }
            }
        }
    }
}
