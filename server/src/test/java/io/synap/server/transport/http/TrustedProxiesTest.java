package io.synap.server.transport.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.transport.http.header.CorsOriginGuard;
import io.synap.server.transport.http.header.TrustedProxies;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Requests through proxies, which the tests play by connecting from 127.0.0.1. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class TrustedProxiesTest {
    private HttpServerFixture server;
    private HttpServerFixture direct;

    @BeforeAll
    void start() {
        CorsOriginGuard origins = new CorsOriginGuard(
                List.of("https://*.example.org"), List.of("synap.example.com", "*.synap.svc"), true);
        server = new HttpServerFixture(origins, new TrustedProxies(List.of("127.0.0.1", "10.0.0.0/8", "fd00::/8")));
        direct = new HttpServerFixture(origins, TrustedProxies.NONE);
    }

    @AfterAll
    void stop() {
        server.close();
        direct.close();
    }

    private static String get(HttpServerFixture from, String path, String headers) throws IOException {
        String lines = headers.isEmpty() ? "" : headers.replace(" | ", "\r\n") + "\r\n";
        String host = headers.contains("Host:") && headers.startsWith("Host:") ? "" : "Host: localhost\r\n";
        return from.exchange("GET " + path + " HTTP/1.1\r\n" + host + lines + "Connection: close\r\n\r\n");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '>', textBlock = """
        X-Forwarded-For: 192.0.2.7                                            > 192.0.2.7
        X-Forwarded-For: 6.6.6.6, 192.0.2.7                                   > 192.0.2.7
        X-Forwarded-For: 6.6.6.6, 192.0.2.7, 10.1.2.3                         > 192.0.2.7
        X-Forwarded-For: 6.6.6.6 | X-Forwarded-For: 192.0.2.7:4711, 10.1.2.3  > 192.0.2.7
        X-Forwarded-For: 10.1.2.4, 10.1.2.3                                   > 10.1.2.4
        X-Forwarded-For: 2001:db8::7, fd00::1                                 > 2001:db8:0:0:0:0:0:7
        X-Forwarded-For: ::ffff:192.0.2.7                                     > 192.0.2.7
        Forwarded: for=6.6.6.6, for="[2001:db8::7]:80";proto=https;by=_a      > 2001:db8:0:0:0:0:0:7
        Forwarded: for=192.0.2.7 | X-Forwarded-For: 192.0.2.7                 > 192.0.2.7
        X-Forwarded-For: nobody, 192.0.2.7                                    > 192.0.2.7
        """)
    void clientIpIsTheRightmostUntrustedForwardedAddress(String headers, String client) throws IOException {
        assertThat(get(server, "/api/v1/clients", headers)).contains("\"addr\":\"" + client + "\"");
        assertThat(get(direct, "/api/v1/clients", headers)).contains("\"addr\":\"127.0.0.1:");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '>', textBlock = """
        X-Forwarded-For: 6.6.6.6 | Forwarded: for=192.0.2.7   > name different clients
        X-Forwarded-For: unknown                              > by an IP address
        X-Forwarded-For: 192.0.2.7,                           > by an IP address
        Forwarded: for=_hidden                                > by an IP address
        Forwarded: for=192.0.2.7;for=192.0.2.8                > Forwarded is malformed
        Forwarded: for="192.0.2.7                             > Forwarded is malformed
        Forwarded: 192.0.2.7                                  > Forwarded is malformed
        X-Forwarded-Proto: gopher                             > http or https
        X-Forwarded-Host: localhost, localhost                > one value
        """)
    void invalidForwardedHeadersAreRejectedFromProxiesAndIgnoredFromOtherPeers(String headers, String reason)
            throws IOException {
        assertThat(get(server, "/health", headers)).startsWith("HTTP/1.1 400").contains(reason);
        assertThat(get(direct, "/health", headers)).startsWith("HTTP/1.1 200");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '>', textBlock = """
        Host: synap.example.com                 > 200
        Host: SYNAP.example.com:8080            > 200
        Host: a.synap.svc:80                    > 200
        Host: a.b.synap.svc                     > 200
        Host: 192.168.1.5:15500                 > 200
        Host: [2001:db8::7]:80                  > 200
        Host: app.example.org                   > 200
        Host: synap.svc                         > 403
        Host: evil.example                      > 403
        Host: synap.example.com.evil.example    > 403
        Host: synap.example.com:80@evil.example > 403
        Host: 0.0.0.0:15500                     > 403
        Host: evil.example/.synap.svc           > 403
        """)
    void hostHeaderMustBeAConfiguredHostnameOrAnIpAddress(String host, int status) throws IOException {
        assertThat(get(direct, "/health", host)).startsWith("HTTP/1.1 " + status);
    }

    @Test
    void longQuotedValueInTheForwardedHeaderCausesNoStackOverflow() throws IOException {
        String header = "Forwarded: by=\"" + "a".repeat(15_000) + "\";for=192.0.2.7";
        assertThat(get(server, "/api/v1/clients", header)).contains("\"addr\":\"192.0.2.7\"");
    }

    @Test
    void hostHeaderWithThousandsOfSubdomainsCausesNoStackOverflow() throws IOException {
        assertThat(get(direct, "/health", "Host: " + "a.".repeat(7_500) + "synap.svc"))
                .startsWith("HTTP/1.1 200");
    }

    @Test
    void originCheckUsesForwardedHostAndProtoFromTrustedProxy() throws IOException {
        String page = "Origin: https://synap.example.com | ";
        String proxy = "X-Forwarded-Proto: https | X-Forwarded-Host: ";
        assertThat(get(server, "/health", page + proxy + "synap.example.com")).startsWith("HTTP/1.1 200");
        assertThat(get(server, "/health", page + proxy + "evil.example")).startsWith("HTTP/1.1 403");
        assertThat(get(direct, "/health", page + proxy + "synap.example.com")).startsWith("HTTP/1.1 403");
    }

    @ParameterizedTest
    @CsvSource({
        "https://app.example.org, 200",
        "https://a.b.example.org, 200",
        "https://example.org, 403",
        "http://app.example.org, 403",
        "https://app.example.org:8443, 403",
        "https://evil.example/.example.org, 403",
        "https://evilexample.org, 403"
    })
    void wildcardOriginMatchesOnlySubdomains(String origin, int status) throws IOException {
        assertThat(get(direct, "/health", "Origin: " + origin)).startsWith("HTTP/1.1 " + status);
    }
}
