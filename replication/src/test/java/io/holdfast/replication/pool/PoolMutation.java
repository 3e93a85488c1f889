package io.holdfast.replication.pool;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.PoolMembership;
import io.holdfast.chunk.PoolShareVerifier;
import io.holdfast.standard.PoolResource;
import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.MethodModel;
import java.lang.classfile.TypeKind;
import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;
import java.lang.reflect.AccessFlag;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * A rule of the pool, left out: one method of the program is replaced, as its class is loaded, by the one of the same name
 * here. So the program needs no switch for it.
 */
public enum PoolMutation {
    NONE(Object.class, ""),
    COMMITS_WHAT_A_MEMBER_LACKS(PoolShareVerifier.class, "missing"),
    COMPARES_NO_MANIFESTS(PoolShareVerifier.class, "differingBuckets"),
    WAITS_FOR_NOBODY(PoolSyncStatus.class, "next"),
    BELIEVES_WHAT_IS_SAID_OF_AN_OLD_MAP(PoolSyncStatus.class, "mark"),
    FORGETS_WHO_LEAVES(PoolResource.class, "switched"),
    LETS_GO_WHO_STILL_WRITES(PoolSyncStatus.class, "areLeaversQuiet"),
    DROPS_WHAT_NOBODY_HAS_TAKEN(PoolMembership.Shared.class, "handedOver");

    final String type;
    final String method;

    PoolMutation(Class<?> type, String method) {
        this.type = type.getName();
        this.method = method;
    }

    public static List<ChunkId> missing(Collection<PoolShareVerifier.Answer> answers) {
        return List.of();
    }

    public static BitSet differingBuckets(Collection<PoolShareVerifier.Answer> answers) {
        return new BitSet();
    }

    public static PoolResource next(PoolResource pool, Map<String, PoolSyncStatus> heard) {
        return pool.next().isPresent() ? pool.switched() : pool.drained();
    }

    public static String mark(PoolResource pool) {
        return "any";
    }

    public static PoolResource switched(PoolResource pool) {
        return new PoolResource(pool.storage(), pool.goal(), Optional.empty(), List.of());
    }

    public static boolean areLeaversQuiet(PoolResource pool, Map<String, PoolSyncStatus> heard) {
        return true;
    }

    public static Set<ChunkId> handedOver(PoolMembership.Shared shared) {
        return new HashSet<>() {
            @Override
            public boolean contains(Object piece) {
                return true;
            }
        };
    }

    /** Loads the program anew, without this rule. */
    @SuppressWarnings("BadInstanceof") // the pattern is a null check that names the value
    ClassLoader loader() {
        return new ClassLoader(PoolMutation.class.getClassLoader()) {
            @Override
            protected synchronized Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
                if (!name.startsWith("io.holdfast.") || name.contains(".proto.")) {
                    return super.loadClass(name, resolve);
                }
                if (findLoadedClass(name) instanceof Class<?> loaded) {
                    return loaded;
                }
                try (InputStream file = getResourceAsStream(name.replace('.', '/') + ".class")) {
                    byte[] bytes = name.equals(type) ? mutated(file.readAllBytes()) : file.readAllBytes();
                    return defineClass(name, bytes, 0, bytes.length);
                } catch (IOException e) {
                    throw new ClassNotFoundException(name, e);
                }
            }
        };
    }

    private byte[] mutated(byte[] bytes) {
        ClassModel model = ClassFile.of().parse(bytes);
        return ClassFile.of().transformClass(model, (builder, element) -> {
            if (!(element instanceof MethodModel old && old.methodName().equalsString(method))) {
                builder.with(element);
                return;
            }
            MethodTypeDesc own = old.methodTypeSymbol();
            MethodTypeDesc called =
                    old.flags().has(AccessFlag.STATIC) ? own : own.insertParameterTypes(0, ClassDesc.of(type));
            builder.withMethodBody(method, own, old.flags().flagsMask(), code -> {
                for (int slot = 0; slot < called.parameterCount(); slot++) {
                    code.aload(slot);
                }
                code.invokestatic(ClassDesc.of(PoolMutation.class.getName()), method, called)
                        .return_(TypeKind.from(own.returnType()));
            });
        });
    }
}
