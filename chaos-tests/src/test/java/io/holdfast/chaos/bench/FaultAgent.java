package io.holdfast.chaos.bench;

import static java.lang.constant.ConstantDescs.CD_Object;
import static java.lang.constant.ConstantDescs.CD_int;
import static java.lang.constant.ConstantDescs.CD_void;

import io.holdfast.catalog.CatalogDatabase;
import io.holdfast.chunk.folder.FolderChunkStore;
import io.holdfast.drill.process.ProgramCommandLines;
import io.holdfast.node.site.SiteStateMachineDriver;
import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeTransform;
import java.lang.classfile.instruction.ConstantInstruction;
import java.lang.classfile.instruction.ReturnInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;
import java.lang.instrument.ClassDefinition;
import java.lang.instrument.Instrumentation;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;

/**
 * A Java agent that injects one fault into a server by rewriting its bytecode, so that the product needs no test switches.
 *
 * <ul>
 *   <li>{@code site=EFFECT}: halts, as if killed, after performing that effect of the site state machine.
 *   <li>{@code catalog=STEP}: halts at one of the {@link #CATALOG_STEPS} while applying rows of the other site.
 *   <li>{@code disk=BYTES}: limits packs to that many bytes a second. A write returns at once; an fsync waits for all earlier writes.
 * </ul>
 *
 * <p>The agent's jar holds only this class file, so it must have no nested classes.
 */
public final class FaultAgent {
    /** The steps of a catalog write, in order. */
    public static final List<String> CATALOG_STEPS = List.of("locked", "written", "committed");

    private static final int SIGKILL_EXIT_CODE = 137;
    private static final ThreadLocal<Boolean> BATCH_HAS_ROWS = ThreadLocal.withInitial(() -> false);
    private static final AtomicLong DISK_IDLE_AT = new AtomicLong(System.nanoTime());
    private static String argument = "";
    private static int hooks;

    private FaultAgent() {}

    /** Returns the command line of a server with a fault. The jar goes into the node's folder, which a container sees too. */
    public static List<String> server(ProgramCommandLines programs, String node, String fault) throws IOException {
        Path jar = programs.serverConfig(node).resolveSibling("fault-agent.jar");
        Manifest manifest = new Manifest();
        manifest.getMainAttributes().putValue("Manifest-Version", "1.0");
        manifest.getMainAttributes().putValue("Premain-Class", FaultAgent.class.getName());
        manifest.getMainAttributes().putValue("Can-Redefine-Classes", "true");
        try (var out = new JarOutputStream(Files.newOutputStream(jar), manifest)) {
            out.putNextEntry(new JarEntry(fileOf(FaultAgent.class)));
            out.write(bytesOf(FaultAgent.class));
        }
        // An AOT cache does not fit a JVM that has an agent.
        return programs.server(node, "-javaagent:" + jar + "=" + fault).stream()
                .filter(word -> !word.startsWith("-XX:AOTCache="))
                .toList();
    }

    /** Installs the hooks. The server does not start if a method to hook is missing. */
    public static void premain(String fault, Instrumentation jvm) throws Exception {
        String[] parts = fault.split("=", 2);
        argument = parts[1];
        switch (parts[0]) {
            case "site" ->
                rewrite(
                        jvm,
                        SiteStateMachineDriver.class,
                        Map.of("perform", onReturn(code -> call(code.aload(1), "performed", CD_Object))));
            case "catalog" ->
                rewrite(
                        jvm,
                        CatalogDatabase.class,
                        Map.of(
                                "gated",
                                onReturn(code -> call(code.dup(), "gated", CD_Object)),
                                ".*write.*",
                                (code, element) -> {
                                    if (element instanceof ConstantInstruction step
                                            && argument.equals(step.constantValue())) {
                                        call(code, "reachedStep");
                                    }
                                    code.with(element);
                                }));
            case "disk" ->
                rewrite(
                        jvm,
                        Class.forName(FolderChunkStore.class.getPackageName() + ".DiskIo$RealAppender"),
                        Map.of(
                                "write", onReturn(code -> call(code.iload(3), "wrote", CD_int)),
                                "sync", onReturn(code -> call(code, "synced"))));
            default -> throw new IllegalArgumentException("Unknown fault: " + fault);
        }
    }

    private static void rewrite(Instrumentation jvm, Class<?> type, Map<String, CodeTransform> byMethodPattern)
            throws Exception {
        byte[] bytes = bytesOf(type);
        for (var hook : byMethodPattern.entrySet()) {
            hooks = 0;
            ClassTransform transform = ClassTransform.transformingMethodBodies(
                    method -> method.methodName().stringValue().matches(hook.getKey()), hook.getValue());
            bytes = ClassFile.of().transformClass(ClassFile.of().parse(bytes), transform);
            if (hooks == 0) {
                throw new IllegalStateException("Cannot hook " + hook.getKey() + " of " + type);
            }
        }
        jvm.redefineClasses(new ClassDefinition(type, bytes));
    }

    private static CodeTransform onReturn(Consumer<CodeBuilder> hook) {
        return (code, element) -> {
            if (element instanceof ReturnInstruction) {
                hook.accept(code);
            }
            code.with(element);
        };
    }

    private static void call(CodeBuilder code, String hook, ClassDesc... parameters) {
        hooks++;
        code.invokestatic(ClassDesc.of(FaultAgent.class.getName()), hook, MethodTypeDesc.of(CD_void, parameters));
    }

    private static String fileOf(Class<?> type) {
        return type.getName().replace('.', '/') + ".class";
    }

    private static byte[] bytesOf(Class<?> type) throws IOException {
        try (var in = type.getResourceAsStream("/" + fileOf(type))) {
            return in.readAllBytes();
        }
    }

    /** Hook: the site controller has performed an effect. */
    public static void performed(Object effect) {
        if (effect.getClass().getSimpleName().equals(argument)) {
            halt();
        }
    }

    /** Hook: this thread is about to apply a batch. */
    public static void gated(Object batch) throws ReflectiveOperationException {
        BATCH_HAS_ROWS.set(false);
        for (String name : List.of("entries", "again")) {
            var rows = batch.getClass().getDeclaredField(name);
            rows.setAccessible(true);
            if (!((Collection<?>) rows.get(batch)).isEmpty()) {
                BATCH_HAS_ROWS.set(true);
            }
        }
    }

    /** Hook: a catalog write has reached the fatal step. */
    public static void reachedStep() {
        String apply = CatalogDatabase.class.getName() + ".apply(";
        if (BATCH_HAS_ROWS.get()
                && Arrays.toString(Thread.currentThread().getStackTrace()).contains(apply)) {
            halt();
        }
    }

    /** Hook: bytes were appended to a pack. A rate of 0 means no limit. */
    public static void wrote(int bytes) {
        long rate = Long.parseLong(argument);
        long nanos = rate == 0 ? 0 : TimeUnit.SECONDS.toNanos(bytes) / rate;
        DISK_IDLE_AT.updateAndGet(at -> Math.max(at, System.nanoTime()) + nanos);
    }

    /** Hook: a pack was fsynced. */
    public static void synced() {
        long until = DISK_IDLE_AT.get();
        while (until > System.nanoTime()) {
            LockSupport.parkNanos(until - System.nanoTime());
        }
    }

    private static void halt() {
        System.err.println("Injected fault: dies at step " + argument);
        Runtime.getRuntime().halt(SIGKILL_EXIT_CODE);
    }
}
