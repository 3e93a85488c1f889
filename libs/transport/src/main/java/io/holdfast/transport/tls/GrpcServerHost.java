package io.holdfast.transport.tls;

import io.grpc.BindableService;
import io.grpc.Server;
import io.holdfast.common.SecurityAlarmLog;
import io.holdfast.common.SecurityAlarmSink;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * One gRPC server on one or more addresses, whose services (MediaAgent, Storage, ...) each say which
 * roles may call them. Handlers run on virtual threads.
 */
public final class GrpcServerHost implements AutoCloseable {
    private static final long SHUTDOWN_GRACE_MILLIS = 2_000;

    private final Server server;

    private GrpcServerHost(Server server) {
        this.server = server;
    }

    public static Builder builder(TlsMaterial tls) {
        return new Builder(tls);
    }

    /** Collects addresses and services. */
    public static final class Builder {
        private final TlsMaterial tls;
        private final List<InetSocketAddress> addresses = new ArrayList<>();
        private final Map<BindableService, Set<String>> services = new LinkedHashMap<>();
        private EnrolledKeys enrolledKeys = EnrolledKeys.NONE;
        private SecurityAlarmSink alarms = new SecurityAlarmLog(InstantSource.system());

        private Builder(TlsMaterial tls) {
            this.tls = tls;
        }

        /** Sets the receiver of alarms about unauthorized calls by agents. By default they are only logged. */
        public Builder alarms(SecurityAlarmSink sink) {
            alarms = sink;
            return this;
        }

        /** Also admits the holders of these keys, with any certificate of this cluster. */
        public Builder admitting(EnrolledKeys keys) {
            enrolledKeys = keys;
            return this;
        }

        /** Adds a listen address. Port 0 picks a free port. */
        public Builder listen(InetSocketAddress address) {
            addresses.add(address);
            return this;
        }

        /** Adds a service for peers of any role except {@code rehearsal}. */
        public Builder service(BindableService service) {
            return service(service, PeerIdentity.PRODUCTION_ROLES);
        }

        /** Adds a service for peers with one of these roles. */
        public Builder service(BindableService service, Set<String> roles) {
            services.put(service, Set.copyOf(roles));
            return this;
        }

        /**
         * Starts the server.
         *
         * @throws IOException if an address is in use or not local
         */
        public GrpcServerHost start() throws IOException {
            if (addresses.isEmpty()) {
                throw new IllegalStateException("A server needs an address to listen at");
            }
            Server server = GrpcTls.server(addresses, tls, services, enrolledKeys, alarms);
            try {
                server.start();
            } catch (IOException e) {
                server.shutdownNow();
                Throwable cause = e.getCause() == null ? e : e.getCause();
                throw new IOException(
                        "Cannot listen at %s: %s. Free the port, or configure another address"
                                .formatted(addresses, cause.getMessage()),
                        e);
            }
            return new GrpcServerHost(server);
        }
    }

    /** The port of the first address, as bound. */
    public int port() {
        return server.getPort();
    }

    /** Stops accepting calls, waits up to two seconds for running ones, then aborts them. */
    @Override
    public void close() {
        server.shutdown();
        try {
            if (!server.awaitTermination(SHUTDOWN_GRACE_MILLIS, TimeUnit.MILLISECONDS)) {
                abort();
            }
        } catch (InterruptedException e) {
            abort();
            Thread.currentThread().interrupt();
        }
    }

    /** Aborts all calls and connections immediately. */
    public void abort() {
        server.shutdownNow();
    }
}
