package io.synap.server.core.tls;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.SslHandshakeTimeoutException;
import io.synap.replication.raft.TlsFailureLogger;
import java.io.IOException;
import java.net.ConnectException;
import java.nio.channels.ClosedChannelException;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.ssl.SSLHandshakeException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Which failed connections are logged, and how often. */
class TlsFailureLoggerTest {
    private final Logger logger = (Logger) LoggerFactory.getLogger(TlsFailureLogger.class);
    private final ListAppender<ILoggingEvent> log = new ListAppender<>();
    private final AtomicLong nanos = new AtomicLong();
    private final TlsFailureLogger failures = new TlsFailureLogger(nanos::get);

    @BeforeEach
    void start() {
        log.start();
        logger.addAppender(log);
        logger.setAdditive(false);
    }

    @AfterEach
    void stop() {
        logger.setAdditive(true);
        logger.detachAppender(log);
    }

    private List<String> logged() {
        return log.list.stream().map(ILoggingEvent::getFormattedMessage).toList();
    }

    private static IOException handshakeFailure(Throwable cause) {
        return new IOException(new SSLHandshakeException("Failed to create SSL connection", cause));
    }

    private static IOException refusal(String reason) {
        return handshakeFailure(new CertificateException(reason));
    }

    @Test
    void failureIsLoggedOnceForEachAddressAndCauseUntilItHasEnded() {
        for (int minute = 0; minute < 60; minute++) {
            nanos.addAndGet(Duration.ofMinutes(1).toNanos());
            failures.onOutboundFailure("db1", 15700, refusal("expired"));
        }
        assertThat(logged()).singleElement().asString().contains("db1:15700", "CertificateException: expired");

        failures.onOutboundFailure("db2", 15700, refusal("expired"));
        failures.onOutboundFailure("db1", 15700, refusal("no such name"));
        assertThat(logged()).hasSize(3);

        nanos.addAndGet(Duration.ofMinutes(11).toNanos());
        failures.onOutboundFailure("db1", 15700, refusal("expired"));
        failures.reset();
        failures.onOutboundFailure("db1", 15700, refusal("expired"));
        assertThat(logged()).hasSize(5);
    }

    @Test
    void brokenOrStalledConnectionIsNoTlsFailure() {
        failures.onOutboundFailure("db1", 15700, new ConnectException("refused"));
        failures.onOutboundFailure("db1", 15700, handshakeFailure(new ClosedChannelException()));
        failures.onOutboundFailure("db1", 15700, handshakeFailure(new SslHandshakeTimeoutException("10 s")));
        assertThat(logged()).isEmpty();
    }

    @Test
    void plaintextPeerIsLoggedOnceWhateverItSends() {
        failures.onOutboundFailure("db1", 15500, new NotSslRecordException("not a record: 01"));
        failures.onOutboundFailure("db1", 15500, new NotSslRecordException("not a record: 02"));
        assertThat(logged()).singleElement().asString().contains("the other side does not use TLS");
    }

    @Test
    void manyRefusedClientsAreBoundedAndDoNotHideAnOutboundFailure() {
        for (int client = 0; client < 300; client++) {
            failures.onInboundFailure("Raft", "CN=" + client + "\n" + "x".repeat(1_000), refusal("unknown CA"));
        }
        assertThat(logged())
                .hasSize(256)
                .allSatisfy(line -> assertThat(line).hasSizeLessThan(600).doesNotContain("\n"));

        failures.onOutboundFailure("db1", 15700, refusal("expired"));
        assertThat(logged()).last().asString().contains("db1:15700");
    }
}
