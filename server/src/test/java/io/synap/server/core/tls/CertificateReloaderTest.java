package io.synap.server.core.tls;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.synap.server.config.SynapConfig;
import io.synap.server.config.TlsConfig;
import io.vertx.core.Promise;
import io.vertx.core.net.PemTrustOptions;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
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

    private TlsConfig config(String... more) {
        List<String> settings = new ArrayList<>(List.of(
                "tls.http=true",
                "tls.replication=true",
                "tls.primary_ca=" + authority.authority(),
                "tls.certificate=" + authority.file("server.crt"),
                "tls.key=" + authority.file("server.key")));
        settings.addAll(List.of(more));
        return SynapConfig.load(null, Map.of(), settings).tls();
    }

    private CertificateReloader load(String... more) throws Exception {
        return CertificateReloader.load(config(more), /* isMember= */ false, new AcceptedPemFiles());
    }

    private TestCertificateAuthority otherAuthority(String name, Duration validity) throws Exception {
        return new TestCertificateAuthority(Files.createDirectory(authority.file(name)), validity);
    }

    private static long daysLeft(CertificateReloader certificates) {
        return Duration.between(Instant.now(), certificates.expires())
                .plusHours(12)
                .toDays();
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
                assertThat(trust.getCertValues()).singleElement().asString().isEqualToIgnoringWhitespace(both);
            }
            assertThat(logged()).last().asString().contains("tls.primary_ca");
        }
    }

    @Test
    void renewalIsUsedOnlyWhenItsKeyHasAlsoArrived() throws Exception {
        authority.issue("server", Duration.ofDays(20));
        authority.issue("renewed", Duration.ofDays(40));
        try (CertificateReloader certificates = load()) {
            authority.replace("server.crt", Files.readString(authority.file("renewed.crt")));
            certificates.check();
            certificates.check();
            assertThat(logged()).singleElement().asString().contains("the key does not belong");
            assertThat(daysLeft(certificates)).isEqualTo(20);

            authority.replace("server.key", Files.readString(authority.file("renewed.key")));
            certificates.check();
            assertThat(daysLeft(certificates)).isEqualTo(40);
        }
    }

    @Test
    void renewalThatIsNotValidYetIsUsedFromItsFirstValidMoment() throws Exception {
        authority.issue("server", Duration.ofDays(20));
        AtomicReference<Instant> now = new AtomicReference<>(Instant.now().minus(Duration.ofDays(3)));
        try (CertificateReloader certificates =
                CertificateReloader.load(config(), /* isMember= */ false, new AcceptedPemFiles(), now::get)) {
            authority.issue("server", Duration.ofDays(40));
            certificates.check();
            certificates.check();
            assertThat(logged()).singleElement().asString().contains("is not valid before");
            assertThat(daysLeft(certificates)).isEqualTo(20);

            now.set(Instant.now());
            certificates.check();
            assertThat(daysLeft(certificates)).isEqualTo(40);
        }
    }

    @Test
    void memberWaitsForTheCaOfItsRenewedCertificate() throws Exception {
        TestCertificateAuthority next = otherAuthority("next", Duration.ofDays(100));
        authority.issue("server", Duration.ofDays(20));
        next.issue("server", Duration.ofDays(40));
        try (CertificateReloader certificates =
                CertificateReloader.load(config(), /* isMember= */ true, new AcceptedPemFiles())) {
            for (String file : List.of("server.crt", "server.key")) {
                authority.replace(file, Files.readString(next.file(file)));
            }
            certificates.check();
            certificates.check();
            assertThat(logged()).singleElement().asString().contains("tls.primary_ca would refuse the certificate");
            assertThat(daysLeft(certificates)).isEqualTo(20);

            TestCertificateAuthority.bundle(authority.authority(), authority, next);
            certificates.check();
            assertThat(daysLeft(certificates)).isEqualTo(40);
        }
    }

    @Test
    void expiryIsTheEarliestOfTheChainAndOfTheCasInUse() throws Exception {
        TestCertificateAuthority expired = otherAuthority("expired", Duration.ofDays(-1));
        TestCertificateAuthority brief = otherAuthority("brief", Duration.ofDays(7));
        Path clientCa = TestCertificateAuthority.bundle(authority.file("clients.crt"), expired, authority);
        TestCertificateAuthority.bundle(authority.authority(), expired, brief, authority);
        authority.issue("server", Duration.ofDays(20));
        try (CertificateReloader certificates = load("tls.client_certificates=optional", "tls.client_ca=" + clientCa)) {
            assertThat(daysLeft(certificates)).as("unused CAs").isEqualTo(20);

            authority.issueThroughIntermediate("server", Duration.ofDays(20), Duration.ofDays(10));
            certificates.check();
            assertThat(daysLeft(certificates)).as("an intermediate").isEqualTo(10);

            brief.issue("server", Duration.ofDays(20));
            for (String file : List.of("server.crt", "server.key")) {
                authority.replace(file, Files.readString(brief.file(file)));
            }
            certificates.check();
            assertThat(daysLeft(certificates)).as("the issuer").isEqualTo(7);

            TestCertificateAuthority.bundle(clientCa, expired, otherAuthority("clients", Duration.ofDays(3)));
            certificates.check();
            assertThat(daysLeft(certificates)).as("the last CA of clients").isEqualTo(3);
        }
    }

    @Test
    void expiryStaysUntilEveryPortHasInstalledTheRenewal() throws Exception {
        authority.issue("server", Duration.ofDays(20));
        try (CertificateReloader certificates = load()) {
            authority.issue("server", Duration.ofDays(40));
            certificates.check();
            // This port was configured before the renewal, and has only now finished its start.
            Promise<Boolean> update = Promise.promise();
            certificates.registerForReload((_, _) -> update.future());
            certificates.check();
            assertThat(daysLeft(certificates)).isEqualTo(20);

            update.complete(true);
            assertThat(daysLeft(certificates)).isEqualTo(40);
        }
    }
}
