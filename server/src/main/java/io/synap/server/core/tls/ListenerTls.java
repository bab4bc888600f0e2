package io.synap.server.core.tls;

import io.vertx.core.Future;
import io.vertx.core.net.NetServerOptions;
import io.vertx.core.net.ServerSSLOptions;

/** Whether a listening socket uses TLS, and with which certificate. Thread-safe. */
public interface ListenerTls {
    /** A server whose certificate can be replaced while it listens. */
    interface Server {
        Future<Boolean> updateSSLOptions(ServerSSLOptions options, boolean force);
    }

    /** Leaves the socket unencrypted. */
    ListenerTls NONE = new ListenerTls() {
        @Override
        public void secure(NetServerOptions options) {
            // The socket carries plain text.
        }

        @Override
        public void registerForReload(Server server) {
            // There is no certificate.
        }
    };

    /** Adds TLS to the options of a server that does not listen yet. */
    void secure(NetServerOptions options);

    /** Registers a server for certificate reloads. Its open connections keep the previous certificate. */
    void registerForReload(Server server);
}
