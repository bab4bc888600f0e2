package io.synap.server.lifecycle.network;

import io.netty.handler.ssl.NotSslRecordException;
import io.netty.util.NetUtil;
import io.synap.extension.http.AllowedHosts;
import io.synap.extension.http.HttpAndMailTransport.Receiver;
import io.synap.logs.ingest.source.LogSourceTransport.Response;
import io.synap.server.core.socket.ConnectionRace;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.net.ProxyOptions;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** One outbound HTTP request: a ranged GET, or any other method. Confined to one event loop after its start. */
final class OutboundHttpRequest {
    private static final int OK = 200;
    private static final int PARTIAL = 206;

    private final HttpMethod method;
    private final long from;
    private final int bytesMax;
    private final @Nullable Receiver receiver;
    private final CompletableFuture<Response> result = new CompletableFuture<>();
    private final ByteArrayOutputStream body = new ByteArrayOutputStream();
    private long skipped;

    /** @param receiver gets the whole answer instead of the result */
    OutboundHttpRequest(String method, long from, int bytesMax, @Nullable Receiver receiver) {
        this.method = HttpMethod.valueOf(method);
        this.receiver = receiver;
        this.from = from;
        this.bytesMax = bytesMax;
    }

    CompletableFuture<Response> start(
            Vertx vertx,
            HttpClient client,
            URI url,
            List<InetAddress> addresses,
            Optional<ProxyOptions> proxy,
            Map<String, String> headers,
            @Nullable Buffer posted) {
        boolean secure = url.getScheme().equalsIgnoreCase("https");
        int port = AllowedHosts.port(url);
        RequestOptions options = new RequestOptions()
                .setMethod(method)
                .setHost(AllowedHosts.host(url))
                .setPort(port)
                .setSsl(secure)
                .setFollowRedirects(false)
                .setURI((url.getRawPath().isEmpty() ? "/" : url.getRawPath())
                        + (url.getRawQuery() == null ? "" : "?" + url.getRawQuery()));
        headers.forEach(options::putHeader);
        if (from > 0) {
            options.putHeader("range", "bytes=" + from + "-");
        }
        // On the event loop the handlers are set before the body arrives.
        vertx.runOnContext(_ -> (proxy.isPresent()
                        ? client.request(through(proxy.get(), options, url, addresses))
                        : ConnectionRace.open(vertx, client, options, addresses))
                .compose(request -> {
                    var _ = result.whenComplete(
                            (response, failure) -> request.connection().close());
                    // Without a handler, Vert.x writes each failure to the log.
                    request.connection().exceptionHandler(this::fail);
                    return (posted == null ? request.send() : request.send(posted)).onSuccess(this::receive);
                })
                .onFailure(this::fail));
        return result;
    }

    /**
     * A proxy that resolves the name again could reach an address that is not allowed. With TLS the certificate proves the name before
     * the request is sent. Without TLS the proxy gets the address that was checked.
     */
    private static RequestOptions through(
            ProxyOptions proxy, RequestOptions options, URI url, List<InetAddress> addresses) {
        if (options.isSsl()) {
            return options.setProxyOptions(proxy);
        }
        if (proxy.getUsername() != null) {
            byte[] credentials = (proxy.getUsername() + ":" + proxy.getPassword()).getBytes(StandardCharsets.UTF_8);
            options.putHeader(
                    "proxy-authorization", "Basic " + Base64.getEncoder().encodeToString(credentials));
        }
        String address = NetUtil.toSocketAddressString(addresses.getFirst().getHostAddress(), options.getPort());
        return options.setServer(ConnectionRace.server(proxy.getHost(), proxy.getPort()))
                .putHeader("host", url.getRawAuthority())
                .setURI("http://" + address + options.getURI());
    }

    /** The messages of the decoders quote the answer, which can repeat a secret of the request. */
    private void fail(Throwable failure) {
        if (failure instanceof NotSslRecordException || failure.getCause() instanceof NotSslRecordException) {
            result.completeExceptionally(new IOException("the server does not use TLS on this port"));
        } else if (failure instanceof IllegalArgumentException) {
            result.completeExceptionally(new IOException("the answer is not valid HTTP"));
        } else {
            result.completeExceptionally(reason(failure));
        }
    }

    /** Vert.x wraps a failed handshake in an exception that does not say why. */
    static Throwable reason(Throwable failure) {
        return failure.getCause() instanceof SSLException cause ? cause : failure;
    }

    private void receive(HttpClientResponse response) {
        response.exceptionHandler(this::fail);
        if (receiver != null) {
            receiver.head(response.statusCode(), headers(response));
            response.handler(bytes -> receiver.body(bytes.getBytes())).endHandler(_ -> finish(response, false));
            return;
        }
        if (bytesMax == 0) {
            finish(response, false);
        } else if (response.statusCode() == PARTIAL) {
            skipped = from;
            if (!String.valueOf(response.getHeader("content-range")).startsWith("bytes " + from + "-")) {
                result.completeExceptionally(
                        new IOException("the server has sent another range than the one asked for"));
            }
        } else if (response.statusCode() != OK) {
            finish(response, false);
        }
        response.handler(bytes -> add(response, bytes)).endHandler(_ -> finish(response, false));
    }

    private void add(HttpClientResponse response, Buffer bytes) {
        int start = (int) Math.min(bytes.length(), from - skipped);
        skipped += start;
        int end = Math.min(bytes.length(), start + bytesMax - body.size());
        body.writeBytes(bytes.getBytes(start, end));
        if (end < bytes.length()) {
            finish(response, true);
        }
    }

    private static Map<String, String> headers(HttpClientResponse response) {
        Map<String, String> headers = new HashMap<>();
        response.headers().forEach((name, value) -> headers.put(name.toLowerCase(Locale.ROOT), value));
        return headers;
    }

    private void finish(HttpClientResponse response, boolean more) {
        if (!result.isDone()) {
            result.complete(
                    new Response(response.statusCode(), headers(response), ByteBuffer.wrap(body.toByteArray()), more));
        }
    }
}
