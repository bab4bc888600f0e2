package io.synap.server.cluster.replica;

import io.netty.handler.ssl.NotSslRecordException;
import io.synap.replication.replica.ReplicationLink;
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

/** Connects to the port for replicas of one other server. Thread-safe; not for event loops, because it waits. */
final class PrimaryConnector implements AutoCloseable {
    private static final int CONNECT_MILLIS_MAX = 5_000;

    private final Vertx vertx;
    private final PeerTls tls;
    private final PeerAddress address;
    private final NetClient client;

    PrimaryConnector(Vertx vertx, PeerTls tls, PeerAddress address) {
        NetClientOptions options = new NetClientOptions().setTcpNoDelay(true).setConnectTimeout(CONNECT_MILLIS_MAX);
        this.vertx = vertx;
        this.tls = tls;
        this.address = address;
        this.client = vertx.createNetClient(options);
    }

    ReplicationLink connect() throws IOException {
        Promise<ReplicationLink> opened = Promise.promise();
        // On an event loop, the link is made before the socket can read anything.
        vertx.getOrCreateContext()
                .runOnContext(loop -> Future.succeededFuture()
                        .compose(start -> client.connect(options()))
                        .<ReplicationLink>map(TcpReplicationLink::new)
                        .recover(failed -> Future.failedFuture(explained(failed)))
                        .onComplete(opened));
        try {
            return opened.future().await(2L * CONNECT_MILLIS_MAX, TimeUnit.MILLISECONDS);
        } catch (TimeoutException late) {
            throw new IOException("it does not answer", late);
        } catch (RuntimeException failed) {
            throw new IOException(failed.getMessage(), failed);
        }
    }

    /** The present certificate can be a later one than at the last attempt. */
    private ConnectOptions options() {
        ClientSSLOptions secure = tls.connection();
        return new ConnectOptions()
                .setHost(address.host())
                .setPort(address.port())
                .setSsl(secure != null)
                .setSslOptions(secure);
    }

    /** Says why TLS has failed, which only the causes know. */
    private static Throwable explained(Throwable failed) {
        boolean refused = false;
        Throwable last = failed;
        for (Throwable next = failed; next != null; next = next.getCause()) {
            refused |= next instanceof GeneralSecurityException;
            last = next;
        }
        if (refused) {
            return new IOException("its certificate is refused: " + last.getMessage(), failed);
        }
        return last instanceof NotSslRecordException
                ? new IOException("it does not use TLS; tls.replication must be the same on both servers", failed)
                : failed;
    }

    @Override
    public void close() {
        var _ = client.close();
    }
}
