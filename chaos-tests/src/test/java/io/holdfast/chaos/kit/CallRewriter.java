package io.holdfast.chaos.kit;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.InputStream;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeTransform;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.instrument.ClassDefinition;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import net.bytebuddy.agent.ByteBuddyAgent;

/** Rewrites a call in a loaded class, so that the product needs no test switch. */
final class CallRewriter {
    private CallRewriter() {}

    /** Replaces the only call of {@code callee} in {@code method}. It undoes an earlier rewrite of that class. */
    static void replace(
            Class<?> type, String method, String callee, BiConsumer<CodeBuilder, InvokeInstruction> replacement)
            throws Exception {
        AtomicInteger calls = new AtomicInteger();
        CodeTransform transform = (code, element) -> {
            if (element instanceof InvokeInstruction call && call.name().equalsString(callee)) {
                replacement.accept(code, call);
                calls.incrementAndGet();
            } else {
                code.with(element);
            }
        };
        try (InputStream in = type.getResourceAsStream(type.getSimpleName() + ".class")) {
            byte[] bytes = ClassFile.of()
                    .transformClass(
                            ClassFile.of().parse(in.readAllBytes()),
                            ClassTransform.transformingMethodBodies(
                                    model -> model.methodName().equalsString(method), transform));
            assertThat(calls).as("calls of %s in %s", callee, method).hasValue(1);
            ByteBuddyAgent.install().redefineClasses(new ClassDefinition(type, bytes));
        }
    }
}
