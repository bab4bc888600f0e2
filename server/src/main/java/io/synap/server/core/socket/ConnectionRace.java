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
 * Connects to the first address of a host that accepts, as in Happy Eyeballs (RFC 8305): the next attempt starts when
 * one fails or is slow. Nothing is sent on the losing connections. Confined to one event loop.
 */
public final class ConnectionRace {
    /** How long an attempt, including its TLS handshake, may take before the next one starts. */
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

    /** @param options the request, whose host is used only for the Host header and the certificate check */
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

    /** Creates a socket address, with the brackets that Vert.x requires around an IPv6 address. */
    public static SocketAddress server(String host, int port) {
        return SocketAddress.inetSocketAddress(port, host.contains(":") ? "[" + host + "]" : host);
    }

    private void startNext() {
        vertx.cancelTimer(timer);
        if (started < attempts.size() && !winner.future().isComplete()) {
            timer = vertx.setTimer(DELAY_MILLIS, _ -> startNext());
            // compose() turns the exception that the client throws for an invalid address into a failed future.
            Future.succeededFuture(attempts.get(started++))
                    .compose(client::request)
                    .onComplete(this::onOpened, this::onFailed);
        }
    }

    private void onOpened(HttpClientRequest request) {
        vertx.cancelTimer(timer);
        if (!winner.tryComplete(request)) {
            // Without a handler, Vert.x logs the close as an error.
            var _ = request.exceptionHandler(_ -> {}).connection().close();
        }
    }

    private void onFailed(Throwable failure) {
        failures.add(failure);
        if (failures.size() == attempts.size()) {
            // Prefer an error such as a rejected certificate, which is more informative than an unreachable address.
            winner.fail(failures.stream()
                    .filter(cause -> !(cause instanceof SocketException))
                    .findFirst()
                    .orElse(failures.getFirst()));
        }
        startNext();
    }
}
