package io.synap.server.core.sentry;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.metrics.FiringAlert;
import io.synap.extension.text.SnakeCaseJson;
import java.io.ByteArrayOutputStream;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends each error of the server's log, and each alert that it is given, as an envelope. Thread-safe; no caller waits. An event
 * that cannot be sent is counted and not tried again, as Sentry asks of its clients.
 */
public final class SentryReporter implements AutoCloseable {
    /** The start of the names of the server's classes and loggers. */
    static final String OWN = "io.synap";

    static final int WAITING_MAX = 100;

    private static final Logger LOG = LoggerFactory.getLogger(SentryReporter.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final Duration LAST_EVENTS = Duration.ofSeconds(2);
    private static final long REPEAT_MILLIS = 60_000;
    private static final int KINDS_MAX = 1000;

    /** @param node the name of a member of a cluster; else empty */
    public record Sender(String version, String environment, String node) {}

    private final SentryDsn dsn;
    private final Sender sender;
    private final Clock clock;
    private final Errors errors = new Errors();
    private final Map<String, Long> counts = new ConcurrentHashMap<>();
    private final ThreadPoolExecutor thread = new ThreadPoolExecutor(
            1,
            1,
            1,
            TimeUnit.MINUTES,
            new ArrayBlockingQueue<>(WAITING_MAX),
            Thread.ofPlatform().name("synap-sentry").daemon().factory(),
            (_, _) -> count("dropped"));

    /** Null before the first event. */
    private volatile @Nullable HttpClient client;

    // Used only on the thread.
    private final SentryRateLimits limits;
    private boolean isFailing;

    /** Follows the log from here on, if the program logs with Logback. The first event starts a thread. */
    public SentryReporter(SentryDsn dsn, Sender sender, Clock clock) {
        this.dsn = dsn;
        this.sender = sender;
        this.clock = clock;
        this.limits = new SentryRateLimits(clock);
        thread.allowCoreThreadTimeOut(true);
        List.of("sent", "repeated", "dropped", "limited", "failed").forEach(outcome -> counts.put(outcome, 0L));
        if (LoggerFactory.getILoggerFactory() instanceof LoggerContext context) {
            errors.setContext(context);
            errors.start();
            context.getLogger(OWN).addAppender(errors);
        }
    }

    private final class Errors extends UnsynchronizedAppenderBase<ILoggingEvent> {
        /** Guarded by this. */
        private final Map<String, Long> sentMillis = new HashMap<>();

        @Override
        protected void append(ILoggingEvent line) {
            if (line.getLevel().isGreaterOrEqual(Level.ERROR)) {
                report(line);
            }
        }

        private synchronized void report(ILoggingEvent line) {
            String logger = line.getLoggerName();
            String template = String.valueOf(line.getMessage());
            IThrowableProxy thrown = line.getThrowableProxy();
            String kind = logger + " " + template + (thrown == null ? "" : " " + origin(thrown));
            long now = clock.millis();
            Long last = sentMillis.get(kind);
            if (last != null && Math.abs(now - last) < REPEAT_MILLIS) {
                count("repeated");
                return;
            }
            if (sentMillis.size() >= KINDS_MAX) {
                sentMillis.clear();
            }
            sentMillis.put(kind, now);
            offer(() -> SentryEventPayloads.error(logger, template, thrown));
        }

        private static String origin(IThrowableProxy thrown) {
            var stack = thrown.getStackTraceElementProxyArray();
            return thrown.getClassName() + (stack.length == 0 ? "" : " " + stack[0]);
        }
    }

    /** Sends the alerts that fire, unless a silence or the cooldown suppresses them. */
    public void alert(List<FiringAlert> alerts) {
        alerts.forEach(alert -> offer(() -> SentryEventPayloads.alert(alert)));
    }

    private void offer(Supplier<ObjectNode> event) {
        Instant time = clock.instant();
        thread.execute(() -> count(send(event.get(), time)));
    }

    private void count(String outcome) {
        counts.merge(outcome, 1L, Long::sum);
    }

    /** The events since the start, by what became of them. */
    public Map<String, Long> counts() {
        return new TreeMap<>(counts);
    }

    private String send(ObjectNode event, Instant time) {
        if (!limits.allow(
                event.has(SentryEventPayloads.EXCEPTION) ? SentryRateLimits.ERROR : SentryRateLimits.DEFAULT)) {
            return "limited";
        }
        String name = "synap/" + sender.version();
        CompletableFuture<HttpResponse<Void>> answer = client().sendAsync(
                        HttpRequest.newBuilder(dsn.endpoint())
                                .header("Content-Type", "application/x-sentry-envelope")
                                .header("User-Agent", name)
                                .header("X-Sentry-Auth", dsn.authentication(name))
                                .POST(HttpRequest.BodyPublishers.ofByteArray(envelope(event, time)))
                                .build(),
                        HttpResponse.BodyHandlers.discarding());
        try {
            HttpResponse<Void> response = answer.get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
            limits.follow(response.statusCode(), response.headers());
            if (response.statusCode() == 429) {
                return "limited";
            }
            if (response.statusCode() / 100 != 2) {
                return failed("status " + response.statusCode());
            }
            isFailing = false;
            return "sent";
        } catch (ExecutionException unreached) {
            return failed(String.valueOf(unreached.getCause()));
        } catch (TimeoutException late) {
            return failed("no answer in " + TIMEOUT.toSeconds() + " seconds");
        } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
            return "dropped";
        } finally {
            answer.cancel(true);
        }
    }

    private String failed(String reason) {
        if (!isFailing) {
            LOG.warn("{} takes no events: {}; further failures are only counted", dsn, reason);
        }
        isFailing = true;
        return "failed";
    }

    /** Three lines of JSON: the header of the envelope, that of its item, and the event. */
    private byte[] envelope(ObjectNode event, Instant time) {
        String id = UUID.randomUUID().toString().replace("-", "");
        event.put("event_id", id)
                .put("timestamp", time.toString())
                .put("platform", "java")
                .put("release", "synap@" + sender.version())
                .put("environment", sender.environment());
        if (!sender.node().isEmpty()) {
            event.put("server_name", sender.node());
        }
        byte[] payload = SnakeCaseJson.write(event);
        ByteArrayOutputStream lines = new ByteArrayOutputStream();
        for (byte[] line : List.of(
                SnakeCaseJson.write(
                        Map.of("event_id", id, "sent_at", clock.instant().toString())),
                SnakeCaseJson.write(Map.of("type", "event", "length", payload.length)),
                payload)) {
            lines.writeBytes(line);
            lines.write('\n');
        }
        return lines.toByteArray();
    }

    private HttpClient client() {
        HttpClient present = client;
        if (present == null) {
            present =
                    HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
            client = present;
        }
        return present;
    }

    /** The last events get a moment, because one of them can be the reason for the stop. */
    @Override
    public void close() {
        if (errors.getContext() instanceof LoggerContext context) {
            context.getLogger(OWN).detachAppender(errors);
        }
        thread.shutdown();
        try {
            var _ = thread.awaitTermination(LAST_EVENTS.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException hurried) {
            Thread.currentThread().interrupt();
        }
        thread.shutdownNow().forEach(_ -> count("dropped"));
        HttpClient present = client;
        if (present != null) {
            present.shutdownNow();
        }
    }
}
