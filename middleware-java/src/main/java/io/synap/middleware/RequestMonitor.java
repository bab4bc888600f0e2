package io.synap.middleware;

import java.net.URI;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Sends the records of an application's requests in the background, and the remaining ones when the JVM exits.
 * Thread-safe. Only its {@link Builder} throws.
 */
public final class RequestMonitor implements AutoCloseable {
    private static final int BODY_BYTES_LIMIT = 1 << 20;

    /**
     * Record counts by state. Each record is counted exactly once.
     *
     * @param rejected records that the server found invalid
     * @param dropped records lost because the buffer was full, the server refused their batch, or the monitor was
     *     closed
     * @param unknown records whose batch got no response; they may have been stored, so they are not resent
     */
    public record Stats(long waiting, long accepted, long rejected, long dropped, long unknown) {}

    /** A request that has ended. */
    public record Ended(String method, String path, String endpoint, int status, Duration duration) {}

    /**
     * The settings for the content of each record.
     *
     * @param when selects completed requests whose headers and bodies are captured; null for none
     */
    record Content(
            Map<String, String> labels,
            Set<String> headers,
            Set<String> secretHeaders,
            @Nullable Predicate<Ended> when,
            int bodyBytesMax) {}

    private final Content content;
    private final double sampleRate;
    private final Predicate<String> skip;
    private final RequestRecordSender recordSender;
    // SecureRandom can block, so it only provides the seeds.
    private final Random random;
    private final String idPrefix;
    private final AtomicLong ids;

    private RequestMonitor(Builder options) {
        content = new Content(
                Map.copyOf(options.labels), options.headers, options.secretHeaders, options.when, options.bodyBytesMax);
        sampleRate = options.sampleRate;
        skip = options.skip;
        recordSender = new RequestRecordSender(
                options.route,
                options.token,
                options.flushInterval,
                options.timeout,
                options.bufferBytesMax,
                options.onError);
        SecureRandom seeds = new SecureRandom();
        random = new Random(seeds.nextLong());
        idPrefix = HexFormat.of().toHexDigits(seeds.nextLong());
        ids = new AtomicLong(seeds.nextLong());
    }

    /**
     * Creates a builder.
     *
     * @param server the server's base URL, such as {@code http://127.0.0.1:15500}
     */
    public static Builder builder(String server, String project) {
        URI base = URI.create(server.replaceFirst("/$", ""));
        require(
                server.matches("https?://.*") && base.getHost() != null && base.getUserInfo() == null,
                "server must be an address such as http://127.0.0.1:15500");
        require(project.matches("[\\w.-]{1,64}"), "project must be the id of a project");
        return new Builder(URI.create(base + "/api/v1/projects/" + project + "/requests"));
    }

    public Stats stats() {
        return recordSender.stats();
    }

    /** Sends the records that wait, and stops at the first failure. It blocks, so it is not for event loops. */
    public void flush() {
        recordSender.flush();
    }

    /** Flushes and stops the monitor. Records that are still unsent, and all later records, are dropped. */
    @Override
    public void close() {
        recordSender.close();
    }

    /** Starts monitoring a request. Returns null if the request is not recorded. */
    @Nullable
    MonitoredRequest begin(String method, String path, Supplier<MonitoredRequest.Head> head) {
        try {
            if (skip.test(path)) {
                return null;
            }
            String id = idPrefix + HexFormat.of().toHexDigits(ids.incrementAndGet());
            boolean sampled = sampleRate > 0 && random.nextDouble() < sampleRate;
            return new MonitoredRequest(content, recordSender, id, sampled, method, path, head.get());
        } catch (RuntimeException e) {
            recordSender.reportFailure(e);
            return null;
        }
    }

    private static void require(boolean condition, String rule) {
        if (!condition) {
            throw new IllegalArgumentException(rule);
        }
    }

    /** The options of a monitor. Confined to one thread. Its methods throw IllegalArgumentException for a wrong value. */
    public static final class Builder {
        private final URI route;
        private final Map<String, String> labels = new LinkedHashMap<>();
        private Supplier<String> token = () -> "";
        private Set<String> headers = Set.of();
        private Set<String> secretHeaders = Set.of();
        private Predicate<String> skip = path -> false;
        private double sampleRate;
        private @Nullable Predicate<Ended> when;
        private int bodyBytesMax = 16 << 10;
        private Duration flushInterval = Duration.ofSeconds(1);
        private Duration timeout = Duration.ofSeconds(5);
        private long bufferBytesMax = 8 << 20;
        private Consumer<Exception> onError = RequestRecordSender::log;

        private Builder(URI route) {
            this.route = route;
        }

        /** Sets the API key or token. */
        public Builder token(String key) {
            return token(() -> key);
        }

        /** Sets a supplier of the API key or token, which is called for each batch. */
        public Builder token(Supplier<String> keys) {
            token = keys;
            return this;
        }

        public Builder service(String name) {
            labels.put("service", name);
            return this;
        }

        public Builder version(String name) {
            labels.put("version", name);
            return this;
        }

        public Builder stage(String name) {
            labels.put("stage", name);
            return this;
        }

        /**
         * Sets the request headers to include in every record, in addition to the geolocation headers of CDNs and
         * hosting platforms.
         */
        public Builder headers(String... names) {
            headers = lowerCase(names);
            return this;
        }

        /** Paths that are not recorded, such as that of a health check. */
        public Builder skip(Predicate<String> paths) {
            skip = paths;
            return this;
        }

        /**
         * Sets the share of requests whose query string, headers and bodies are captured, from 0 (the default) to 1.
         */
        public Builder sampleRate(double share) {
            require(share >= 0 && share <= 1, "sampleRate must be from 0 to 1");
            sampleRate = share;
            return this;
        }

        /** Also captures the completed requests that match this predicate, in addition to the sampled ones. */
        public Builder captureWhen(Predicate<Ended> predicate) {
            when = predicate;
            return this;
        }

        /** Sets the maximum captured size of each body, up to 1 MiB. Default: 16 KiB. */
        public Builder bodyBytesMax(int bytes) {
            require(bytes > 0 && bytes <= BODY_BYTES_LIMIT, "bodyBytesMax must be from 1 byte to 1 MiB");
            bodyBytesMax = bytes;
            return this;
        }

        /** Further headers that are removed from captures. */
        public Builder secretHeaders(String... names) {
            secretHeaders = lowerCase(names);
            return this;
        }

        /** The longest time that a record waits for its batch. Default: 1 s. */
        public Builder flushEvery(Duration time) {
            flushInterval = checked("flushEvery", time);
            return this;
        }

        /** Sets the timeout for sending one batch. Default: 5 s. */
        public Builder timeout(Duration time) {
            timeout = checked("timeout", time);
            return this;
        }

        /** Sets the maximum size of the unsent records. Further records are dropped. Default: 8 MiB. */
        public Builder bufferBytesMax(long bytes) {
            require(bytes > 0, "bufferBytesMax must be positive");
            bufferBytesMax = bytes;
            return this;
        }

        /**
         * Sets the listener for the first failure of a series. It must not block. Default: a warning to
         * {@link System.Logger}.
         */
        public Builder onError(Consumer<Exception> listener) {
            onError = listener;
            return this;
        }

        public RequestMonitor build() {
            RequestMonitor monitor = new RequestMonitor(this);
            monitor.recordSender.start();
            return monitor;
        }

        private static Duration checked(String name, Duration time) {
            require(
                    time.compareTo(Duration.ofMillis(1)) >= 0 && time.compareTo(Duration.ofHours(1)) <= 0,
                    name + " must be from 1 ms to 1 hour");
            return time;
        }

        private static Set<String> lowerCase(String... names) {
            return Arrays.stream(names)
                    .map(name -> name.toLowerCase(Locale.ROOT))
                    .collect(Collectors.toUnmodifiableSet());
        }
    }
}
