package io.synap.server.lifecycle.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.server.core.socket.ProxyEnvironment;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.http.HttpClient;
import java.net.InetAddress;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** One server on the loopback address plays the receiver and the proxy. */
class OutboundHttpRequestTest {
    private final Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(1));
    private final HttpClient client = vertx.createHttpClient();
    private final List<String> seen = new CopyOnWriteArrayList<>();
    private final int port = vertx.createHttpServer()
            .requestHandler(request -> {
                seen.add(String.join(
                        " ",
                        request.method().name(),
                        request.uri(),
                        request.getHeader("host"),
                        request.getHeader("proxy-authorization")));
                request.response().setStatusCode(403).end();
            })
            .listen(0, "127.0.0.1")
            .await()
            .actualPort();

    @AfterEach
    void close() {
        vertx.close().await();
    }

    private int get(String url, Map<String, String> environment, String... addresses) {
        URI target = URI.create(url);
        return new OutboundHttpRequest("GET", 0, 10, null)
                .start(
                        vertx,
                        client,
                        target,
                        Stream.of(addresses).map(InetAddress::ofLiteral).toList(),
                        new ProxyEnvironment(environment).proxyFor(target, List.of()),
                        Map.of(),
                        null)
                .orTimeout(30, TimeUnit.SECONDS)
                .join()
                .status();
    }

    @Test
    void requestIsSentOnceToTheFirstReachableAddress() {
        assertThat(get("http://my_app:" + port + "/a", Map.of(), "::1", "127.0.0.1", "127.0.0.1"))
                .isEqualTo(403);
        assertThat(seen).containsExactly("GET /a my_app:" + port + " null");
    }

    @Test
    void proxyIsSentTheResolvedIpForHttpUrlsButTheHostnameForHttpsUrls() {
        String proxy = "http://ada:p%40ss@127.0.0.1:" + port;
        assertThat(get("http://my_app:" + port + "/a?b", Map.of("http_proxy", proxy), "127.0.0.1"))
                .isEqualTo(403);
        assertThatThrownBy(() -> get("https://hooks.invalid/a", Map.of("HTTPS_PROXY", proxy)))
                .hasMessageContaining("403");

        assertThat(seen)
                .containsExactly(
                        "GET http://127.0.0.1:" + port + "/a?b my_app:" + port + " Basic YWRhOnBAc3M=",
                        "CONNECT hooks.invalid:443 hooks.invalid:443 Basic YWRhOnBAc3M=");
    }

    @Test
    void hostsMatchingTheNoProxyEnvironmentVariableAreContactedDirectly() {
        ProxyEnvironment proxies = new ProxyEnvironment(
                Map.of("HTTPS_PROXY", "my_proxy:3128", "NO_PROXY", "a.test, .b.test,c.test:8443,10.0.0.0/8,fd00::/8,"));
        Predicate<String> isDirect = host ->
                proxies.proxyFor(URI.create("https://" + host), List.of()).isEmpty();

        assertThat(List.of(
                        "A.test", "x.a.test", "b.test", "c.test:8443", "10.1.2.3", "[fd00::7]", "localhost", "[::1]"))
                .allMatch(isDirect);
        assertThat(List.of("aa.test", "a.test.org", "d.test.", "c.test", "11.0.0.1"))
                .noneMatch(isDirect);
    }
}
