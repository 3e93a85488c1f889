package io.holdfast.transport.tls;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import com.google.protobuf.WireFormat;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.holdfast.transport.wire.RpcErrors;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;

/**
 * Parses an agent's messages so that they take little more memory than their size. Protobuf retains unknown fields at 30 times
 * their size or more, so two 8 MiB messages could crash a server. This parser discards them and allows at most {@value #MAX_BYTES}
 * bytes and {@value #MAX_VALUES} values, since each known value takes fifty bytes. Frame streams have their own readers. Rejection
 * reasons are single lines, for logs and reports.
 */
final class BoundedMessageParser implements ClientInterceptor {
    /** Large enough for a piece header, or for the longest path in a listing. */
    static final int MAX_BYTES = (1 << 20) + (64 << 10);

    /** Several times the length of the longest lists in an order or outcome. */
    static final int MAX_VALUES = 10_000;

    /** Returns the service with bounded parsing of all requests. For services that agents call. */
    static ServerServiceDefinition withBoundedRequests(ServerServiceDefinition service) {
        ServiceDescriptor.Builder descriptor = ServiceDescriptor.newBuilder(
                        service.getServiceDescriptor().getName())
                .setSchemaDescriptor(service.getServiceDescriptor().getSchemaDescriptor());
        List<ServerMethodDefinition<?, ?>> methods = new ArrayList<>();
        for (ServerMethodDefinition<?, ?> method : service.getMethods()) {
            methods.add(withBoundedRequests(method));
            descriptor.addMethod(methods.getLast().getMethodDescriptor());
        }
        ServerServiceDefinition.Builder bounded = ServerServiceDefinition.builder(descriptor.build());
        methods.forEach(bounded::addMethod);
        return bounded.build();
    }

    private static <A, B> ServerMethodDefinition<A, B> withBoundedRequests(ServerMethodDefinition<A, B> method) {
        MethodDescriptor<A, B> delegate = method.getMethodDescriptor();
        return ServerMethodDefinition.create(
                delegate.toBuilder(boundedMarshaller(delegate.getRequestMarshaller()), delegate.getResponseMarshaller())
                        .build(),
                method.getServerCallHandler());
    }

    /** Applies the bounds to an agent's responses. */
    @Override
    public <A, B> ClientCall<A, B> interceptCall(MethodDescriptor<A, B> method, CallOptions options, Channel next) {
        return new SimpleForwardingClientCall<>(next.newCall(
                method.toBuilder(method.getRequestMarshaller(), boundedMarshaller(method.getResponseMarshaller()))
                        .build(),
                options)) {
            @Override
            public void start(Listener<B> listener, Metadata headers) {
                super.start(
                        new SimpleForwardingClientCallListener<>(listener) {
                            @Override
                            public void onClose(Status status, Metadata trailers) {
                                super.onClose(RpcErrors.sanitize(status, trailers), trailers);
                            }
                        },
                        headers);
            }
        };
    }

    @SuppressWarnings("unchecked") // the prototype's parser returns its own type
    private static <T> Marshaller<T> boundedMarshaller(Marshaller<T> delegate) {
        return delegate instanceof PrototypeMarshaller<T> typed
                        && typed.getMessagePrototype() instanceof Message prototype
                ? new Bounded<>(delegate, prototype.getDescriptorForType(), (Parser<T>)
                        DiscardUnknownFieldsParser.wrap(prototype.getParserForType()))
                : delegate;
    }

    /**
     * Counts the values in a message and its nested messages without retaining them. Recursion is bounded, since no Holdfast
     * message contains its own type.
     *
     * @return {@code countSoFar} plus this message's values
     */
    private static int countValues(CodedInputStream in, Descriptor type, int countSoFar) throws IOException {
        int values = countSoFar;
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            FieldDescriptor field = WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_LENGTH_DELIMITED
                    ? type.findFieldByNumber(WireFormat.getTagFieldNumber(tag))
                    : null;
            if (field != null && field.getType() == FieldDescriptor.Type.MESSAGE) {
                int outer = in.pushLimit(in.readRawVarint32());
                values = countValues(in, field.getMessageType(), values + 1);
                in.popLimit(outer);
            } else {
                int from = in.getTotalBytesRead();
                in.skipField(tag);
                // In a packed field, each byte may be a value.
                values += field != null && field.isPackable() ? in.getTotalBytesRead() - from : 1;
            }
            if (values > MAX_VALUES) {
                throw new IOException("it has more than " + MAX_VALUES + " values");
            }
        }
        return values;
    }

    private record Bounded<T>(Marshaller<T> delegate, Descriptor type, Parser<T> parser) implements Marshaller<T> {
        @Override
        public InputStream stream(T message) {
            return delegate.stream(message);
        }

        @Override
        public T parse(InputStream bytes) {
            try {
                byte[] read = bytes.readNBytes(MAX_BYTES + 1);
                if (read.length > MAX_BYTES) {
                    throw new IOException("it has more than " + MAX_BYTES + " bytes");
                }
                var _ = countValues(CodedInputStream.newInstance(read), type, 0);
                return parser.parseFrom(read);
            } catch (IOException e) {
                throw Status.INTERNAL
                        .withDescription("Refused a message of an agent: " + e.getMessage())
                        .withCause(e)
                        .asRuntimeException();
            }
        }
    }
}
