package io.holdfast.chaos.kit;

import io.grpc.Attributes;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.holdfast.chaos.fault.LoopbackPartition;
import io.holdfast.transport.auth.TlsIdentity;
import io.holdfast.transport.tls.GrpcTls;
import io.holdfast.transport.tls.TlsMaterial;
import java.lang.classfile.CodeBuilder;
import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;
import java.lang.reflect.Field;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.http.HttpClient;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;

/**
 * Makes each embedded program connect from its own address, as it would on a machine of its own. On loopback all would connect
 * from 127.0.0.1, and no packet filter could tell the sites apart.
 */
public final class SourceAddresses {
    /** By the parent of a program's identity folders. */
    private static final Map<Path, InetAddress> ADDRESSES = new ConcurrentHashMap<>();

    private SourceAddresses() {}

    static synchronized void register(Path identity, String host) throws Exception {
        if (ADDRESSES.isEmpty()) {
            hook(GrpcTls.class, "connection", "forAddress", code -> code.aload(1));
            hook(TlsIdentity.class, "newHttpClient", "newBuilder", code -> code.aload(0));
            hook(
                    Class.forName("org.apache.ratis.grpc.server.GrpcServerProtocolClient"),
                    "buildChannel",
                    "forTarget",
                    CodeBuilder::aconst_null);
        }
        ADDRESSES.put(identity.getParent(), InetAddress.getByName(host));
    }

    /** Passes the builder that {@code method} gets from {@code factory} through {@code bind}. */
    private static void hook(Class<?> type, String method, String factory, UnaryOperator<CodeBuilder> loadTls)
            throws Exception {
        CallRewriter.replace(type, method, factory, (code, call) -> {
            ClassDesc builder = call.typeSymbol().returnType();
            loadTls.apply(code.with(call))
                    .invokestatic(
                            ClassDesc.of(SourceAddresses.class.getName()),
                            "bind",
                            MethodTypeDesc.of(builder, builder, ClassDesc.of(TlsMaterial.class.getName())));
        });
    }

    /** Hook for gRPC. */
    public static NettyChannelBuilder bind(NettyChannelBuilder builder, TlsMaterial tls)
            throws ReflectiveOperationException {
        addressOf(tls)
                .ifPresent(address -> builder.localSocketPicker(new NettyChannelBuilder.LocalSocketPicker() {
                    @Override
                    public SocketAddress createSocketAddress(SocketAddress remote, Attributes attributes) {
                        return new InetSocketAddress(address, 0);
                    }
                }));
        return builder;
    }

    /** Hook for Raft between two nodes. Ratis has its own copy of gRPC, and does not know whose channel it builds. */
    public static org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder bind(
            org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder builder, TlsMaterial unknown) {
        return builder.localSocketPicker(
                new org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder.LocalSocketPicker() {
                    @Override
                    public SocketAddress createSocketAddress(
                            SocketAddress remote, org.apache.ratis.thirdparty.io.grpc.Attributes attributes) {
                        return new InetSocketAddress(LoopbackPartition.RAFT_SOURCE, 0);
                    }
                });
    }

    /** Hook for REST. */
    public static HttpClient.Builder bind(HttpClient.Builder builder, TlsMaterial tls)
            throws ReflectiveOperationException {
        return addressOf(tls).map(builder::localAddress).orElse(builder);
    }

    private static Optional<InetAddress> addressOf(TlsMaterial tls) throws ReflectiveOperationException {
        Field folder = TlsMaterial.class.getDeclaredField("folder");
        folder.setAccessible(true);
        return ((Optional<?>) folder.get(tls)).map(identity -> ADDRESSES.get(((Path) identity).getParent()));
    }
}
