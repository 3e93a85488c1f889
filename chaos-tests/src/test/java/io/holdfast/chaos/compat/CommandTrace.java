package io.holdfast.chaos.compat;

import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.sun.source.tree.ConditionalExpressionTree;
import com.sun.source.tree.ExpressionTree;
import com.sun.source.tree.IdentifierTree;
import com.sun.source.tree.IfTree;
import com.sun.source.tree.LambdaExpressionTree;
import com.sun.source.tree.LiteralTree;
import com.sun.source.tree.MemberReferenceTree;
import com.sun.source.tree.MemberSelectTree;
import com.sun.source.tree.MethodInvocationTree;
import com.sun.source.tree.NewClassTree;
import com.sun.source.tree.ReturnTree;
import com.sun.source.tree.Tree;
import com.sun.source.util.TreePath;
import com.sun.source.util.TreePathScanner;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import javax.lang.model.element.Element;
import javax.lang.model.element.ExecutableElement;
import javax.lang.model.element.TypeElement;
import javax.lang.model.element.VariableElement;

/**
 * Follows the calls of one command through its sources, to find the values that it prints as JSON and the exit codes
 * that it uses. Running the command would show only the fields of the cases that a test sets up.
 */
final class CommandTrace {
    private static final Set<String> PRINTERS =
            Set.of("ApiJson.pretty", "ObjectMapper.writeValueAsString", "Json.strings");

    /** Classes whose int constants are exit codes. */
    private static final Set<String> EXIT_CODES =
            Set.of("ExitCode", "AgentJoinCommand", "JoinException");

    /** An expression, with the arguments that its method was called with. */
    private record Value(TreePath path, Map<Element, Value> arguments) {
        Value child(Tree tree) {
            return new Value(new TreePath(path, tree), arguments);
        }
    }

    private final CommandSources sources;
    private final Schemas schemas;
    private final TypeElement command;
    private final Set<ExecutableElement> visited = new HashSet<>();
    private final Set<ExecutableElement> running = new HashSet<>();
    private final List<Value> printed = new ArrayList<>();
    private final SortedSet<Integer> exitCodes = new TreeSet<>();

    /** The calls of {@code put} and {@code putAll} on each variable. */
    private final Map<Element, List<Value>> puts = new HashMap<>();

    CommandTrace(CommandSources sources, Schemas schemas, Class<?> command) {
        this.sources = sources;
        this.schemas = schemas;
        this.command = sources.type(command);
        sources.methods(this.command, "call", "run").forEach(entry -> follow(entry, Map.of()));
    }

    SortedSet<Integer> exitCodes() {
        return exitCodes;
    }

    /** One schema for each form of its output. */
    List<JsonNode> outputs() {
        Map<String, JsonNode> outputs = new TreeMap<>();
        printed.stream()
                .map(this::schema)
                .forEach(schema -> outputs.put(schema.toString(), schema));
        return List.copyOf(outputs.values());
    }

    /** A method that may pass a result on is followed for each call, any other once. */
    private void follow(ExecutableElement method, Map<Element, Value> arguments) {
        boolean passesOn =
                method.getParameters().stream()
                        .anyMatch(p ->
                                p.asType().toString().matches(".*(\\.Object|Map<.*|Saved<.*)"));
        if ((visited.add(method) || passesOn) && running.add(method)) {
            new Calls(arguments).scan(sources.body(method), null);
            running.remove(method);
        }
    }

    private final class Calls extends TreePathScanner<Void, Void> {
        private final Map<Element, Value> arguments;

        Calls(Map<Element, Value> arguments) {
            this.arguments = arguments;
        }

        private Value here() {
            return new Value(getCurrentPath(), arguments);
        }

        private void call(List<? extends ExpressionTree> given) {
            if (sources.element(getCurrentPath()) instanceof ExecutableElement called) {
                for (ExecutableElement target : sources.targets(called, command)) {
                    follow(target, bind(target, here(), given));
                }
            }
        }

        @Override
        public Void visitMethodInvocation(MethodInvocationTree tree, Void unused) {
            String name = name(here());
            if (PRINTERS.contains(name)) {
                printed.add(here().child(tree.getArguments().getFirst()));
            } else if (name.matches("\\w*Map\\.put(All)?")) {
                puts.computeIfAbsent(variable(receiver(here())), _ -> new ArrayList<>())
                        .add(here());
            }
            call(tree.getArguments());
            return super.visitMethodInvocation(tree, null);
        }

        @Override
        public Void visitNewClass(NewClassTree tree, Void unused) {
            call(tree.getArguments());
            return super.visitNewClass(tree, null);
        }

        @Override
        public Void visitMemberReference(MemberReferenceTree tree, Void unused) {
            call(List.of());
            return super.visitMemberReference(tree, null);
        }

        @Override
        public Void visitIf(IfTree tree, Void unused) {
            boolean textOnly =
                    tree.getCondition().toString().matches("\\(!\\w+\\.isJson\\(\\)( &&.*)?\\)");
            return textOnly ? scan(tree.getElseStatement(), null) : super.visitIf(tree, null);
        }

        @Override
        public Void visitIdentifier(IdentifierTree tree, Void unused) {
            noteExitCode();
            return null;
        }

        @Override
        public Void visitMemberSelect(MemberSelectTree tree, Void unused) {
            noteExitCode();
            return super.visitMemberSelect(tree, null);
        }

        private void noteExitCode() {
            if (sources.element(getCurrentPath()) instanceof VariableElement field
                    && field.getConstantValue() instanceof Integer code
                    && EXIT_CODES.contains(
                            field.getEnclosingElement().getSimpleName().toString())) {
                exitCodes.add(code);
            }
        }
    }

    private static Map<Element, Value> bind(
            ExecutableElement method, Value call, List<? extends ExpressionTree> given) {
        Map<Element, Value> arguments = new HashMap<>();
        for (int i = 0; i < Math.min(given.size(), method.getParameters().size()); i++) {
            arguments.put(method.getParameters().get(i), call.child(given.get(i)));
        }
        return arguments;
    }

    /** Of a method that is called, as in {@code Map.of}. */
    private String name(Value call) {
        Element method = sources.element(call.path());
        return method.getEnclosingElement().getSimpleName() + "." + method.getSimpleName();
    }

    private static Value receiver(Value call) {
        Value select = call.child(((MethodInvocationTree) call.path().getLeaf()).getMethodSelect());
        return select.path().getLeaf() instanceof MemberSelectTree member
                ? select.child(member.getExpression())
                : select;
    }

    /** The variable that an expression names; for a parameter, the caller's. */
    private Element variable(Value value) {
        Element element = sources.element(value.path());
        Value argument = element == null ? null : value.arguments().get(element);
        return argument == null ? element : variable(argument);
    }

    /** Whether the type leaves the fields open, so that they must be found where the value is built. */
    private static boolean isOpen(JavaType type) {
        return type.isJavaLangObject()
                || type.isMapLikeType()
                || type.getBindings().getTypeParameters().stream().anyMatch(CommandTrace::isOpen);
    }

    private JsonNode schema(Value value) {
        JavaType type = sources.typeOf(value.path());
        List<JsonNode> parts = isOpen(type) ? parts(value) : List.of();
        return parts.isEmpty() ? schemas.of(type) : merge(parts);
    }

    /** The schemas of what a value is built from; none where that is not known. */
    private List<JsonNode> parts(Value value) {
        List<JsonNode> parts = new ArrayList<>();
        switch (value.path().getLeaf()) {
            case ConditionalExpressionTree choice -> {
                parts.add(schema(value.child(choice.getTrueExpression())));
                parts.add(schema(value.child(choice.getFalseExpression())));
            }
            case IdentifierTree _ -> {
                Element variable = sources.element(value.path());
                if (value.arguments().containsKey(variable)) {
                    return List.of(schema(value.arguments().get(variable)));
                }
                sources.initializer(variable)
                        .ifPresent(path -> parts.add(schema(new Value(path, value.arguments()))));
                puts.getOrDefault(variable, List.of()).forEach(put -> parts.add(entries(put)));
            }
            case NewClassTree made when sources.typeOf(value.path()).isMapLikeType() ->
                    parts.add(
                            made.getArguments().isEmpty()
                                    ? Schemas.JSON.createObjectNode()
                                    : schema(value.child(made.getArguments().getFirst())));
            case MethodInvocationTree call -> parts.addAll(returned(value, call));
            case LambdaExpressionTree lambda ->
                    parts.addAll(results(value.child(lambda.getBody())));
            default -> {}
        }
        return parts;
    }

    private List<JsonNode> returned(Value value, MethodInvocationTree call) {
        List<? extends ExpressionTree> given = call.getArguments();
        return switch (name(value)) {
            case "Map.of" -> List.of(entries(value));
            case "Saved.with" -> {
                JavaType saved =
                        Schemas.JSON.constructType(sources.typeOf(value.path()).getRawClass());
                ObjectNode fields = schemas.fields(saved);
                yield List.of(fields.set("result", schema(value.child(given.getFirst()))));
            }
            case "Stream.toList" -> parts(receiver(value));
            case "Stream.map" ->
                    parts(value.child(given.getFirst())).stream()
                            .<JsonNode>map(Schemas::array)
                            .toList();
            default ->
                    sources
                            .targets((ExecutableElement) sources.element(value.path()), command)
                            .stream()
                            .flatMap(method ->
                                    results(
                                            new Value(
                                                    sources.body(method),
                                                    bind(method, value, given)))
                                            .stream())
                            .toList();
        };
    }

    /** What the body of a method or lambda returns. */
    private List<JsonNode> results(Value body) {
        if (body.path().getLeaf() instanceof ExpressionTree) {
            return List.of(schema(body));
        }
        List<JsonNode> results = new ArrayList<>();
        new TreePathScanner<Void, Void>() {
            @Override
            public Void visitReturn(ReturnTree tree, Void unused) {
                results.add(
                        schema(
                                new Value(getCurrentPath(), body.arguments())
                                        .child(tree.getExpression())));
                return null;
            }

            @Override
            public Void visitLambdaExpression(LambdaExpressionTree tree, Void unused) {
                return null;
            }
        }.scan(body.path(), null);
        return results;
    }

    /** The fields that a call of {@code Map.of}, {@code put} or {@code putAll} adds. */
    private JsonNode entries(Value call) {
        List<? extends ExpressionTree> given =
                ((MethodInvocationTree) call.path().getLeaf()).getArguments();
        if (given.size() == 1) {
            return schema(call.child(given.getFirst()));
        }
        ObjectNode fields = Schemas.JSON.createObjectNode();
        for (int i = 0; i < given.size(); i += 2) {
            for (String key : keys(given.get(i))) {
                fields.set(key, schema(call.child(given.get(i + 1))));
            }
        }
        return fields;
    }

    private static List<String> keys(ExpressionTree key) {
        if (key instanceof ConditionalExpressionTree choice) {
            List<String> both = new ArrayList<>(keys(choice.getTrueExpression()));
            both.addAll(keys(choice.getFalseExpression()));
            return both;
        }
        return List.of(key instanceof LiteralTree literal ? literal.getValue().toString() : "*");
    }

    /** Objects are united; of anything else, the first that is known stands for all. */
    private static JsonNode merge(List<JsonNode> parts) {
        List<JsonNode> known = parts.stream().filter(part -> !part.equals(Schemas.ANY)).toList();
        if (known.size() < 2 || !known.stream().allMatch(JsonNode::isObject)) {
            return known.stream()
                    .filter(part -> !part.equals(Schemas.array(Schemas.ANY)))
                    .findFirst()
                    .orElse(parts.getFirst());
        }
        Map<String, JsonNode> fields = new TreeMap<>();
        for (JsonNode part : known) {
            part.properties()
                    .forEach(field ->
                            fields.merge(
                                    field.getKey(),
                                    field.getValue(),
                                    (a, b) -> merge(List.of(a, b))));
        }
        return Schemas.JSON.createObjectNode().setAll(fields);
    }
}
