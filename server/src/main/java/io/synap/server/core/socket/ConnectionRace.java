package io.synap.server.core.socket;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.net.SocketAddress;
import java.net.InetAddress;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;

/**
 * Opens a request at the first address of a host that accepts it, as RFC 8305 does: the next attempt starts when one fails or is slow.
 * Nothing is sent on the other connections. Confined to one event loop.
 */
public final class ConnectionRace {
    /** It includes the TLS handshake. */
    private static final long DELAY_MILLIS = 500;

    private static final int ADDRESSES_MAX = 16;

    private final Vertx vertx;
    private final HttpClient client;
    private final List<RequestOptions> attempts;
    private final Promise<HttpClientRequest> winner = Promise.promise();
    private final List<Throwable> failures = new ArrayList<>();
    private int started;
    private long timer = -1;

    private ConnectionRace(Vertx vertx, HttpClient client, List<RequestOptions> attempts) {
        this.vertx = vertx;
        this.client = client;
        this.attempts = attempts;
    }

    /** @param options its host is only for the header and the certificate */
    public static Future<HttpClientRequest> open(
            Vertx vertx, HttpClient client, RequestOptions options, List<InetAddress> addresses) {
        if (addresses.isEmpty()) {
            return Future.failedFuture(new UnknownHostException(options.getHost() + " has no address"));
        }
        ConnectionRace race = new ConnectionRace(
                vertx,
                client,
                addresses.stream()
                        .limit(ADDRESSES_MAX)
                        .map(address -> new RequestOptions(options)
                                .setServer(server(address.getHostAddress(), options.getPort())))
                        .toList());
        race.startNext();
        return race.winner.future();
    }

    /** Vert.x accepts an IPv6 address only in brackets. */
    public static SocketAddress server(String host, int port) {
        return SocketAddress.inetSocketAddress(port, host.contains(":") ? "[" + host + "]" : host);
    }

    private void startNext() {
        vertx.cancelTimer(timer);
        if (started < attempts.size() && !winner.future().isComplete()) {
            timer = vertx.setTimer(DELAY_MILLIS, _ -> startNext());
            // The client throws if it does not accept an address.
            Future.succeededFuture(attempts.get(started++))
                    .compose(client::request)
                    .onComplete(this::opened, this::failed);
        }
    }

    private void opened(HttpClientRequest request) {
        vertx.cancelTimer(timer);
        if (!winner.tryComplete(request)) {
            // Without a handler, Vert.x logs the close as an error.
            var _ = request.exceptionHandler(_ -> {}).connection().close();
        }
    }

    private void failed(Throwable failure) {
        failures.add(failure);
        if (failures.size() == attempts.size()) {
            // A refused certificate says more than an address that cannot be reached.
            winner.fail(failures.stream()
                    .filter(each -> !(each instanceof SocketException))
                    .findFirst()
                    .orElse(failures.getFirst()));
        }
        startNext();
    }
}
