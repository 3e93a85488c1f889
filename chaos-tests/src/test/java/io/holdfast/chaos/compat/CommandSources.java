package io.holdfast.chaos.compat;

import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.type.TypeFactory;
import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.MethodTree;
import com.sun.source.tree.VariableTree;
import com.sun.source.util.JavacTask;
import com.sun.source.util.TreePath;
import com.sun.source.util.TreePathScanner;
import com.sun.source.util.Trees;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.lang.model.element.Element;
import javax.lang.model.element.ExecutableElement;
import javax.lang.model.element.Modifier;
import javax.lang.model.element.TypeElement;
import javax.lang.model.type.ArrayType;
import javax.lang.model.type.DeclaredType;
import javax.lang.model.type.PrimitiveType;
import javax.lang.model.type.TypeMirror;
import javax.lang.model.type.TypeVariable;
import javax.lang.model.type.WildcardType;
import javax.lang.model.util.ElementFilter;
import javax.tools.Diagnostic;
import javax.tools.DiagnosticCollector;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileObject;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;

/** The sources of the commands, parsed and typed by the compiler. */
final class CommandSources implements AutoCloseable {
    private final StandardJavaFileManager files;
    private final JavacTask task;
    private final Trees trees;
    private final Map<ExecutableElement, TreePath> bodies = new LinkedHashMap<>();
    private final Map<Element, TreePath> initializers = new HashMap<>();

    CommandSources(List<Path> sources) throws IOException {
        JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
        DiagnosticCollector<JavaFileObject> problems = new DiagnosticCollector<>();
        files = compiler.getStandardFileManager(null, null, StandardCharsets.UTF_8);
        List<String> options = List.of("-proc:none", "-cp", System.getProperty("java.class.path"));
        task =
                (JavacTask)
                        compiler.getTask(
                                null,
                                files,
                                problems,
                                options,
                                null,
                                files.getJavaFileObjectsFromPaths(sources));
        trees = Trees.instance(task);
        Iterable<? extends CompilationUnitTree> units = task.parse();
        task.analyze();
        if (problems.getDiagnostics().stream()
                .anyMatch(d -> d.getKind() == Diagnostic.Kind.ERROR)) {
            throw new IOException("The commands do not compile: " + problems.getDiagnostics());
        }
        units.forEach(unit -> new Index().scan(unit, null));
    }

    private final class Index extends TreePathScanner<Void, Void> {
        @Override
        public Void visitMethod(MethodTree tree, Void unused) {
            if (tree.getBody() != null) {
                bodies.put(
                        (ExecutableElement) element(getCurrentPath()),
                        new TreePath(getCurrentPath(), tree.getBody()));
            }
            return super.visitMethod(tree, null);
        }

        @Override
        public Void visitVariable(VariableTree tree, Void unused) {
            if (tree.getInitializer() != null) {
                initializers.put(
                        element(getCurrentPath()),
                        new TreePath(getCurrentPath(), tree.getInitializer()));
            }
            return super.visitVariable(tree, null);
        }
    }

    /** The source file of the class with this simple name. */
    TreePath unit(String className) {
        return bodies.values().stream()
                .map(TreePath::getCompilationUnit)
                .filter(unit ->
                        unit.getSourceFile()
                                .isNameCompatible(className, JavaFileObject.Kind.SOURCE))
                .findFirst()
                .map(TreePath::new)
                .orElseThrow(() -> new AssertionError("There is no class " + className));
    }

    Element element(TreePath path) {
        return trees.getElement(path);
    }

    TreePath body(ExecutableElement method) {
        return bodies.get(method);
    }

    Optional<TreePath> initializer(Element variable) {
        return Optional.ofNullable(initializers.get(variable));
    }

    TypeElement type(Class<?> type) {
        return task.getElements().getTypeElement(type.getCanonicalName());
    }

    /** The methods of a class, inherited ones too, that have one of these names. */
    List<ExecutableElement> methods(TypeElement type, String... names) {
        return ElementFilter.methodsIn(task.getElements().getAllMembers(type)).stream()
                .filter(method -> List.of(names).contains(method.getSimpleName().toString()))
                .filter(bodies::containsKey)
                .toList();
    }

    /** What may run when a command calls this method; nothing for a method outside these sources. */
    List<ExecutableElement> targets(ExecutableElement called, TypeElement command) {
        TypeElement owner = (TypeElement) called.getEnclosingElement();
        if (!owner.getQualifiedName().toString().startsWith("io.holdfast.")) {
            return List.of();
        }
        if (task.getTypes().isSubtype(command.asType(), owner.asType())) {
            for (ExecutableElement own : methods(command, called.getSimpleName().toString())) {
                if (task.getElements().overrides(own, called, command)) {
                    return List.of(own);
                }
            }
        }
        if (!called.getModifiers().contains(Modifier.ABSTRACT)) {
            return bodies.containsKey(called) ? List.of(called) : List.of();
        }
        return bodies.keySet().stream()
                .filter(method -> method.getSimpleName().equals(called.getSimpleName()))
                .filter(method ->
                        task.getElements()
                                .overrides(
                                        method, called, (TypeElement) method.getEnclosingElement()))
                .toList();
    }

    /** The static type of an expression. */
    JavaType typeOf(TreePath expression) {
        return convert(trees.getTypeMirror(expression));
    }

    private JavaType convert(TypeMirror mirror) {
        TypeFactory factory = Schemas.JSON.getTypeFactory();
        return switch (mirror.getKind()) {
            case DECLARED -> {
                DeclaredType declared = (DeclaredType) mirror;
                Class<?> raw =
                        Checkout.load(
                                task.getElements()
                                        .getBinaryName((TypeElement) declared.asElement())
                                        .toString());
                JavaType[] arguments =
                        declared.getTypeArguments().stream()
                                .map(this::convert)
                                .toArray(JavaType[]::new);
                yield arguments.length == 0
                        ? factory.constructType(raw)
                        : factory.constructParametricType(raw, arguments);
            }
            case ARRAY ->
                    factory.constructArrayType(convert(((ArrayType) mirror).getComponentType()));
            case TYPEVAR -> convert(((TypeVariable) mirror).getUpperBound());
            case WILDCARD -> {
                TypeMirror bound = ((WildcardType) mirror).getExtendsBound();
                yield bound == null ? TypeFactory.unknownType() : convert(bound);
            }
            default ->
                    mirror.getKind().isPrimitive()
                            ? convert(task.getTypes().boxedClass((PrimitiveType) mirror).asType())
                            : TypeFactory.unknownType();
        };
    }

    @Override
    public void close() throws IOException {
        files.close();
    }
}
