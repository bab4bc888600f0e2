package io.synap.server.cluster.replica;

import io.netty.handler.ssl.NotSslRecordException;
import io.synap.server.core.tls.PeerTls;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.net.ClientSSLOptions;
import io.vertx.core.net.ConnectOptions;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetClientOptions;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Connects to the replication port of another server. Thread-safe. It blocks, so it must not run on an event loop. */
final class PrimaryConnector implements AutoCloseable {
    private static final int CONNECT_TIMEOUT_MILLIS = 5_000;

    private final Vertx vertx;
    private final PeerTls tls;
    private final PeerAddress address;
    private final NetClient client;

    PrimaryConnector(Vertx vertx, PeerTls tls, PeerAddress address) {
        NetClientOptions options = new NetClientOptions().setTcpNoDelay(true).setConnectTimeout(CONNECT_TIMEOUT_MILLIS);
        this.vertx = vertx;
        this.tls = tls;
        this.address = address;
        this.client = vertx.createNetClient(options);
    }

    TcpReplicationLink connect() throws IOException {
        Promise<TcpReplicationLink> opened = Promise.promise();
        // Connect on an event loop, so that the link is created before the socket can read anything.
        vertx.getOrCreateContext()
                .runOnContext(loop -> Future.succeededFuture()
                        .compose(start -> client.connect(options()))
                        .map(TcpReplicationLink::new)
                        .recover(failure -> Future.failedFuture(explainTlsFailure(failure)))
                        .onComplete(opened));
        try {
            return opened.future().await(2L * CONNECT_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
            throw new IOException("it does not answer", e);
        } catch (RuntimeException failure) {
            throw new IOException(failure.getMessage(), failure);
        }
    }

    /** Builds the options for each attempt, because the certificate may have been reloaded. */
    private ConnectOptions options() {
        ClientSSLOptions sslOptions = tls.clientOptions();
        return new ConnectOptions()
                .setHost(address.host())
                .setPort(address.port())
                .setSsl(sslOptions != null)
                .setSslOptions(sslOptions);
    }

    /** Replaces a TLS failure with a clear message, based on its chain of causes. */
    private static Throwable explainTlsFailure(Throwable failure) {
        boolean isCertificateRefused = false;
        Throwable rootCause = failure;
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            isCertificateRefused |= cause instanceof GeneralSecurityException;
            rootCause = cause;
        }
        if (isCertificateRefused) {
            return new IOException("its certificate is refused: " + rootCause.getMessage(), failure);
        }
        return rootCause instanceof NotSslRecordException
                ? new IOException("it does not use TLS; tls.replication must be the same on both servers", failure)
                : failure;
    }

    @Override
    public void close() {
        var _ = client.close();
    }
}
