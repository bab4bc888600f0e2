package io.synap.server.core.tls;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.synap.server.config.SynapConfig;
import io.vertx.core.net.PemTrustOptions;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Tests certificate reloading and its log messages. */
class CertificateReloaderTest {
    private final Logger logger = (Logger) LoggerFactory.getLogger(CertificateReloader.class);
    private final ListAppender<ILoggingEvent> log = new ListAppender<>();
    private TestCertificateAuthority authority;

    @BeforeEach
    void start(@TempDir Path folder) throws Exception {
        authority = new TestCertificateAuthority(folder);
        log.start();
        logger.addAppender(log);
    }

    @AfterEach
    void stop() {
        logger.detachAppender(log);
    }

    private CertificateReloader load() throws Exception {
        return CertificateReloader.load(SynapConfig.load(
                        null,
                        Map.of(),
                        List.of(
                                "tls.http=true",
                                "tls.replication=true",
                                "tls.primary_ca=" + authority.authority(),
                                "tls.certificate=" + authority.file("server.crt"),
                                "tls.key=" + authority.file("server.key")))
                .tls());
    }

    private List<String> logged() {
        return log.list.stream().map(ILoggingEvent::getFormattedMessage).toList();
    }

    @Test
    void invalidCertificateFilesAreIgnoredAndLoggedOncePerChange() throws Exception {
        authority.issue("server", Duration.ofDays(20));
        try (CertificateReloader certificates = load()) {
            Instant first = certificates.expires();
            authority.replace("server.crt", "nothing");
            certificates.check();
            certificates.check();
            assertThat(logged()).singleElement().asString().contains("server.crt: the file is not a certificate");
            authority.replace("server.crt", "nothing else");
            certificates.check();
            assertThat(logged()).hasSize(2);
            authority.issue("server", Duration.ofDays(-1));
            certificates.check();
            assertThat(logged()).hasSize(3).last().asString().contains("has expired");
            assertThat(certificates.expires()).isEqualTo(first);
            authority.issue("server", Duration.ofDays(40));
            certificates.check();
            assertThat(certificates.expires()).isAfter(first);
        }
    }

    @Test
    void expiredCertificateStillLoadsAtStartupAndItsExpiryIsLogged() throws Exception {
        authority.issue("server", Duration.ofDays(-1));
        load().close();
        assertThat(logged()).singleElement().asString().contains("has expired");
    }

    @Test
    void peerConnectionsUseReloadedCaCertificates(@TempDir Path other) throws Exception {
        authority.issue("server", Duration.ofDays(20));
        try (CertificateReloader certificates = load()) {
            String both = Files.readString(authority.authority())
                    + Files.readString(new TestCertificateAuthority(other).authority());
            for (String content : List.of(both, "nothing")) {
                authority.replace("ca.crt", content);
                certificates.check();
                PemTrustOptions trust =
                        (PemTrustOptions) certificates.peerOptions().getTrustOptions();
                assertThat(trust.getCertValues()).singleElement().hasToString(both);
            }
            assertThat(logged()).last().asString().contains("tls.primary_ca");
        }
    }
}
