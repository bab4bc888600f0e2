package io.synap.server.extension.logs;

import static io.synap.server.extension.logs.ShareLinkFixture.PERSONAL;
import static io.synap.server.extension.logs.ShareLinkFixture.SHOWN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.client.room.From;
import io.synap.logs.store.ProjectMetadataStore;
import io.synap.server.Eventually;
import io.synap.server.control.account.SteppedClock;
import io.synap.server.extension.LogServerFixture;
import io.synap.server.extension.LogServerFixture.Answer;
import io.synap.server.extension.logs.ShareLinkFixture.Link;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests share links on a server with a manual clock that trusts the test's X-Forwarded-For addresses. */
@Timeout(120)
class SharingTest {
    private static final String[] BROWSER = {"accept", "text/html,application/xhtml+xml,*/*;q=0.8"};
    private static final String[] PROGRAM = {"accept", "application/json"};
    private static final String FOR = "x-forwarded-for";
    private static final String UNKNOWN = "/shared/" + "0".repeat(48);

    private static final SteppedClock clock = new SteppedClock();
    private static final LogServerFixture server = LogServerFixture.start(
            clock, "auth.enabled=false", "http.trusted_proxies=[127.0.0.1]", "http.server_names=[logs.test]");
    private static final ShareLinkFixture shares = ShareLinkFixture.of(AnalysisFixture.of(server));

    @AfterAll
    static void stop() {
        server.close();
    }

    private static String stored(String room) {
        return server.store()
                .rooms(shares.analyses().project())
                .room(room)
                .events(From.first())
                .map(event -> event.type().orElse("") + " " + new String(event.value(), StandardCharsets.UTF_8))
                .collect(Collectors.joining("\n"));
    }

    private static List<String> audit(Link link) {
        return stored("synap-audit")
                .lines()
                .filter(line -> line.contains(link.id()))
                .toList();
    }

    @Test
    void shareLinkServesTheReportAsHtmlOrJsonWithPersonalDataRedacted() {
        Link link = shares.create("");

        assertThat(server.get(link.path() + "?utm_source=chat", BROWSER).text())
                .contains("<html", SHOWN)
                .doesNotContain(PERSONAL);
        assertThat(server.get(link.path(), PROGRAM).ok().toString())
                .contains(SHOWN)
                .doesNotContain(PERSONAL);
        assertThat(server.get(link.path() + "?format=csv").status()).isEqualTo(400);
        assertThat(shares.listed(link).path("views").asInt()).isEqualTo(2);
        assertThat(server.get(shares.create(",'redact':false").path()).text()).contains(PERSONAL);
    }

    @Test
    void everyResponseHasPrivacyAndSecurityHeaders() {
        List<Answer> answers = List.of(
                server.get(shares.create("").path()),
                server.get(shares.create(",'max_views':1").path(), BROWSER),
                server.get(UNKNOWN, BROWSER),
                server.get(UNKNOWN, "origin", "http://localhost:1"));

        assertThat(answers).allSatisfy(answer -> {
            assertThat(answer.header("cache-control")).isEqualTo("no-store");
            assertThat(answer.header("x-robots-tag")).contains("noindex");
            assertThat(answer.header("referrer-policy")).isEqualTo("no-referrer");
            assertThat(answer.header("x-content-type-options")).isEqualTo("nosniff");
            assertThat(answer.header("access-control-allow-origin")).isEmpty();
            assertThat(answer.header("content-security-policy"))
                    .contains("default-src 'none'", "frame-ancestors 'none'");
        });
    }

    @Test
    void linkPreviewsDoNotCountAsViews() {
        Link link = shares.create(",'max_views':1");

        for (Answer preview : List.of(
                server.get(link.path()),
                server.get(link.path(), BROWSER),
                server.get(link.path() + "?format=json"),
                server.get(link.path(), "accept", "application/json, text/plain, */*"),
                server.send("HEAD", link.path(), "", PROGRAM))) {
            assertThat(preview.status()).isEqualTo(200);
            assertThat(preview.text()).doesNotContain(SHOWN);
        }
        // A page without a referrer sends its form from this origin. A viewer cannot ask for replicas.
        assertThat(server.post(link.path() + "?replicas=1&replicas_timeout_ms=1", "", "origin", "null")
                        .text())
                .contains(SHOWN);
        assertThat(server.get(link.path(), BROWSER).toString())
                .startsWith("410")
                .contains("<h1>", "has reached its view limit");
    }

    @Test
    void viewLimitIsExactUnderConcurrentRequests() {
        Link link = shares.create(",'max_views':3");

        List<Integer> statuses = ShareLinkFixture.together(16, _ -> server.post(link.path(), ""));

        assertThat(statuses)
                .containsOnly(200, 410)
                .filteredOn(status -> status == 200)
                .hasSize(3);
        assertThat(shares.listed(link).path("status").asText()).isEqualTo("used_up");
    }

    @Test
    void disconnectBeforeTheReportIsReadyDoesNotCountAsAView() {
        Link link = shares.create(",'max_views':1");
        String request = "POST " + link.path() + " HTTP/1.1\r\nHost: localhost\r\nContent-Length: 0\r\n\r\n";

        // The report waits for the catalogue.
        int firstByte = server.store().metadata().exclusively(() -> {
            try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
                socket.setSoTimeout(30_000);
                socket.getOutputStream().write(request.getBytes(StandardCharsets.UTF_8));
                socket.shutdownOutput();
                int read = socket.getInputStream().read();
                // The only event loop has then handled the end of the connection.
                server.get("/health").ok();
                return read;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });

        assertThat(firstByte).isEqualTo(-1);
        assertThat(server.post(link.path(), "").text()).contains(SHOWN);
    }

    @Test
    void staleMetadataWriteOfAFormerLeaderIsRejected() {
        record Count(int value) {}
        ProjectMetadataStore.Kind<Count> kind = new ProjectMetadataStore.Kind<>("count", Count.class);
        ProjectMetadataStore earlier = new ProjectMetadataStore(server.client(), "counts");
        ProjectMetadataStore later = new ProjectMetadataStore(server.client(), "counts");
        earlier.put(kind, "", "a", new Count(0));

        assertThatThrownBy(() -> earlier.replace(kind, "", "a", _ -> {
                    later.replace(kind, "", "a", _ -> new Count(2));
                    return new Count(1);
                }))
                .hasMessageContaining("leader has changed");
        assertThat(earlier.find(kind, "", "a")).contains(new Count(2));
    }

    @Test
    void passwordIsAcceptedInAFormOrJsonBodyButNotInTheUrl() {
        Link link = shares.create(",'password':'grün & blau+1','max_views':2");
        String form = "password=gr%C3%BCn+%26+blau%2B1%0A";

        assertThat(server.get(link.path(), BROWSER).text())
                .contains("type=\"password\"")
                .doesNotContain(SHOWN);
        assertThat(server.get(link.path(), PROGRAM).code()).isEqualTo("SHARE_PASSWORD");
        assertThat(server.post(link.path() + "?" + form, "").status()).isEqualTo(400);
        assertThat(server.post(link.path(), "password=%zz").status()).isEqualTo(400);
        assertThat(server.post(link.path(), "password=wrong", BROWSER).toString())
                .startsWith("401")
                .contains("is wrong", "<form");
        assertThat(server.post(link.path(), form).text()).contains(SHOWN);
        assertThat(server.post(link.path(), "{\"password\":\"grün & blau+1\"}", PROGRAM)
                        .ok()
                        .toString())
                .contains(SHOWN);
        assertThat(stored("{logs}:shares")).contains("$argon2id$").doesNotContain("blau");
    }

    @Test
    void expiredShareLinkReturns410AndIsRemovedAfterThirtyDays() {
        Link link = shares.create(",'expires_in_ms':60000");

        clock.advance(Duration.ofMillis(59_999));
        assertThat(server.get(link.path()).status()).isEqualTo(200);
        clock.advance(Duration.ofMillis(1));
        assertThat(server.get(link.path()).toString()).startsWith("410").contains("expired", "another link");
        clock.advance(Duration.ofDays(30));
        assertThat(server.get(link.path()).code()).isEqualTo("SHARE_NOT_FOUND");
        assertThat(shares.listed(link)).isEmpty();
        shares.create("");
        shares.create("");
        assertThat(stored("{logs}:shares")).doesNotContain(link.id());
    }

    @Test
    void deletingTheAnalysisDisablesALinkAndPurgingTheProjectRemovesIt() {
        ShareLinkFixture own = ShareLinkFixture.of(AnalysisFixture.of(server));
        Link link = own.create("");

        assertThat(shares.revoke(link).status()).as("through another project").isEqualTo(404);
        server.delete(own.analyses().path("")).ok();
        assertThat(server.get(link.path()).toString())
                .startsWith("410")
                .contains("deleted")
                .doesNotContain(own.analysis());
        server.post(own.analyses().path("/restore"), "").ok();
        assertThat(server.get(link.path()).status()).isEqualTo(200);
        server.delete(own.analyses().path("/analyses/" + own.analysis())).ok();
        assertThat(server.get(link.path()).status()).isEqualTo(410);
        server.delete(own.analyses().path("?hard=true")).ok();
        assertThat(server.get(link.path(), BROWSER).text())
                .isEqualTo(server.get(UNKNOWN, BROWSER).text());
        assertThat(stored("{logs}:shares")).doesNotContain(link.id());
    }

    @Test
    void auditLogRecordsShareLinkActivityWithoutRevealingTheSecretToken() {
        Link link = shares.create("");

        assertThat(server.get(link.path(), FOR, "192.0.2.1").status()).isEqualTo(200);
        shares.revoke(link).ok();
        assertThat(server.get(link.path()).toString()).startsWith("410").contains("revoked");

        Eventually.until(() -> audit(link).size() == 4);
        assertThat(String.join("\n", audit(link)))
                .containsSubsequence("share.created", "share.viewed", "192.0.2.1", "share.revoked", "share.refused");
        assertThat(stored("synap-audit") + stored("{logs}:shares") + shares.listed(link) + server.get("/metrics"))
                .doesNotContain(link.path().substring("/shared/".length()));
    }

    @Test
    void auditEventsAreRateLimitedDuringAFloodFromManyAddresses() {
        Link link = shares.create("");
        shares.revoke(link).ok();

        for (int i = 0; i < 130; i++) {
            assertThat(server.get(link.path(), FOR, "198.51.100." + i).status()).isEqualTo(410);
        }
        clock.advance(Duration.ofMinutes(1));
        server.get(link.path());

        Eventually.until(() -> audit(link).toString().contains("\"skipped\":\"30\""));
        assertThat(audit(link)).hasSize(2 + 100 + 1);
    }

    @Test
    void linkGuessingIsRateLimitedPerIpv6Subnet() {
        Link known = shares.create("");
        Link other = shares.create("");
        server.get(known.path(), FOR, "2001:db8::1");

        List<Integer> statuses =
                ShareLinkFixture.together(30, i -> server.get("/shared/" + i, FOR, "2001:db8::" + (i + 2)));

        assertThat(statuses)
                .containsOnly(404, 429)
                .filteredOn(status -> status == 404)
                .hasSize(20);
        assertThat(server.get(other.path(), FOR, "2001:db8::1").toString())
                .startsWith("429")
                .contains("in 3 s");
        assertThat(server.get(known.path(), FOR, "2001:db8::1").status()).isEqualTo(200);
        assertThat(server.get(other.path(), FOR, "2001:db8:0:1::1").status()).isEqualTo(200);
        clock.advance(Duration.ofSeconds(3));
        assertThat(server.get(other.path(), FOR, "2001:db8::1").status()).isEqualTo(200);
    }

    @Test
    void failedPasswordAttemptsThrottleOnlyTheirSourceAddress() {
        Link link = shares.create(",'password':'open sesame'");

        List<Integer> statuses =
                ShareLinkFixture.together(14, i -> server.post(link.path(), "password=" + i, FOR, "192.0.2.7"));

        assertThat(statuses)
                .containsOnly(401, 429)
                .filteredOn(status -> status == 401)
                .hasSize(10);
        for (String accepted : List.of("text/html", "application/json")) {
            Answer refused = server.post(link.path(), "password=open+sesame", FOR, "192.0.2.7", "accept", accepted);
            assertThat(refused.status()).isEqualTo(429);
            assertThat(refused.header("retry-after")).isEqualTo("60");
        }
        assertThat(server.post(link.path(), "password=open+sesame", FOR, "192.0.2.8")
                        .status())
                .isEqualTo(200);
    }

    @Test
    void linkUrlUsesTheForwardedHostAndProtocol() {
        JsonNode created = shares.post("", "x-forwarded-proto", "https", "x-forwarded-host", "logs.test")
                .ok();

        assertThat(created.path("url").asText()).matches("https://logs\\.test/shared/[0-9a-f]{48}");
        assertThat(shares.post("").ok().path("url").asText()).startsWith(server.url("/shared/"));
        assertThat(created.path("expires_ms").asLong()
                        - created.path("created_ms").asLong())
                .isEqualTo(Duration.ofDays(7).toMillis());
    }

    @Test
    @Tag("nightly")
    void atShareLinkLimitNewLinkIsRejectedUnlessAnInactiveLinkCanBeEvicted() {
        ShareLinkFixture own = ShareLinkFixture.of(AnalysisFixture.of(server));
        Link first = own.create("");
        for (int i = 1; i < 1000; i++) {
            own.create("");
        }

        assertThat(own.post("").code()).isEqualTo("LIMIT_REACHED");
        own.revoke(first).ok();
        own.create("");
        assertThat(own.listed(first)).isEmpty();
        server.delete(own.analyses().path("?hard=true")).ok();
    }

    @Test
    void invalidShareOptionsAreRejected() {
        for (String wrong :
                List.of("'password':''", "'password':'short'", "'max_views':0", "'expires_in_ms':0", "'redact':2")) {
            assertThat(shares.post("," + wrong).status()).as(wrong).isEqualTo(400);
        }
        assertThat(shares.post(",'expires_in_ms':7776000001").text()).contains("logs.share_days_max");
        assertThat(new ShareLinkFixture(AnalysisFixture.of(server), shares.analysis())
                        .post("")
                        .code())
                .isEqualTo("ANALYSIS_NOT_FOUND");
    }
}
