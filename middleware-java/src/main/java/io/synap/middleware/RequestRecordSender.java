package io.synap.middleware;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLHandshakeException;

/** Sends records from a daemon thread, one batch at a time, and flushes when the JVM exits. Thread-safe. */
final class RequestRecordSender {
    private static final int BATCH_RECORDS_MAX = 1000;
    private static final int BATCH_BYTES_MAX = 512 << 10;
    private static final long PAUSE_NANOS_MAX = TimeUnit.SECONDS.toNanos(30);
    private static final int ERROR_BODY_CHARS_MAX = 500;
    private static final Pattern ACCEPTED = Pattern.compile("\"accepted\":(\\d{1,4})\\b");

    private enum Failure {
        /** Nothing was stored, and the same batch can succeed later. */
        RETRY,
        REFUSED,
        UNKNOWN
    }

    private final URI route;
    private final Supplier<String> token;
    private final Duration flushInterval;
    private final Duration timeout;
    private final long bytesMax;
    private final Consumer<Exception> onError;
    private final HttpClient http;
    private final Thread thread = new Thread(this::run, "synap-requests");

    /** It leaves the sender open, because the application's hook may still be completing requests. */
    private final Thread shutdownHook = new Thread(this::flush, "synap-requests-exit");

    /** Whether a failure was reported since the last fully accepted batch. Further failures are not reported. */
    private final AtomicBoolean reported = new AtomicBoolean();
    /** Held while a batch is sent. Request threads never acquire it. */
    private final Object sendLock = new Object();

    // Guarded by this. A line stays in the queue until its batch has an outcome.
    private final ArrayDeque<byte[]> lines = new ArrayDeque<>();
    private long queuedBytes;

    /** The total number of records removed from the queue, which is the sequence number of its head. */
    private long removed;

    private long accepted;
    private long rejected;
    private long dropped;
    private long unknown;
    private int consecutiveFailures;
    private volatile boolean closed;

    RequestRecordSender(
            URI route,
            Supplier<String> token,
            Duration flushInterval,
            Duration timeout,
            long bytesMax,
            Consumer<Exception> onError) {
        this.route = route;
        this.token = token;
        this.flushInterval = flushInterval;
        this.timeout = timeout;
        this.bytesMax = bytesMax;
        this.onError = onError;
        // The shorter connect timeout distinguishes an unreachable server from an unresponsive one.
        http = HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .connectTimeout(timeout.dividedBy(2))
                .build();
    }

    void start() {
        Runtime.getRuntime().addShutdownHook(shutdownHook);
        thread.setDaemon(true);
        thread.start();
    }

    synchronized RequestMonitor.Stats stats() {
        return new RequestMonitor.Stats(lines.size(), accepted, rejected, dropped, unknown);
    }

    void add(byte[] line) {
        if (!offer(line) && !closed) {
            reportFailure(new IllegalStateException("records are dropped: bufferBytesMax is reached"));
        }
    }

    private synchronized boolean offer(byte[] line) {
        if (closed || queuedBytes + line.length > bytesMax) {
            dropped++;
            return false;
        }
        lines.add(line);
        queuedBytes += line.length;
        if (consecutiveFailures == 0 && (lines.size() >= BATCH_RECORDS_MAX || queuedBytes >= BATCH_BYTES_MAX)) {
            LockSupport.unpark(thread);
        }
        return true;
    }

    void reportFailure(Exception failure) {
        try {
            if (!reported.getAndSet(true)) {
                onError.accept(failure);
            }
        } catch (RuntimeException e) {
            log(e);
        }
    }

    static void log(Exception failure) {
        System.getLogger(RequestMonitor.class.getName())
                .log(System.Logger.Level.WARNING, "requests could not be reported to Synap", failure);
    }

    private void run() {
        while (!closed && !thread.isInterrupted()) {
            LockSupport.parkNanos(pauseNanos());
            if (!closed) {
                flush();
            }
        }
    }

    /** Returns the flush interval, with exponential backoff after consecutive failures. */
    private synchronized long pauseNanos() {
        return Math.max(
                flushInterval.toNanos(),
                Math.min(PAUSE_NANOS_MAX, flushInterval.toNanos() << Math.min(consecutiveFailures, 15)));
    }

    void flush() {
        long end;
        synchronized (this) {
            end = removed + lines.size();
        }
        boolean hasMore = true;
        while (hasMore) {
            synchronized (sendLock) {
                hasMore = sendBefore(end);
            }
        }
    }

    void close() {
        closed = true;
        LockSupport.unpark(thread);
        synchronized (sendLock) {
            flush();
            synchronized (this) {
                dropped += remove(lines.size());
            }
        }
        try {
            Runtime.getRuntime().removeShutdownHook(shutdownHook);
        } catch (IllegalStateException exiting) {
            // The hook has started, and finds no records left.
        }
        // HttpClient can be closed from Java 21 on. Before that, its threads end when it is collected.
        if ((Object) http instanceof AutoCloseable client) {
            try {
                client.close();
            } catch (Exception e) {
                reportFailure(e);
            }
        }
    }

    /** Sends one batch. Returns false if no record before {@code end} remains, or if the batch failed. */
    private boolean sendBefore(long end) {
        byte[][] batch;
        synchronized (this) {
            if (removed >= end) {
                return false;
            }
            batch = lines.stream().limit(BATCH_RECORDS_MAX).toArray(byte[][]::new);
        }
        ByteArrayOutputStream body = new ByteArrayOutputStream();
        int count = 0;
        while (count < batch.length && body.size() < BATCH_BYTES_MAX) {
            body.writeBytes(batch[count++]);
        }
        CompletableFuture<HttpResponse<String>> response;
        try {
            response = http.sendAsync(request(body.toByteArray()), HttpResponse.BodyHandlers.ofString());
        } catch (RuntimeException e) {
            return fail(Failure.RETRY, count, e);
        }
        try {
            return handleResponse(response.get(timeout.toNanos(), TimeUnit.NANOSECONDS), count);
        } catch (ExecutionException e) {
            Throwable cause = e.getCause();
            boolean isUnsent = cause instanceof ConnectException
                    || cause instanceof HttpConnectTimeoutException
                    || cause instanceof SSLHandshakeException;
            return fail(isUnsent ? Failure.RETRY : Failure.UNKNOWN, count, e);
        } catch (TimeoutException e) {
            return fail(Failure.UNKNOWN, count, new IOException("no answer within " + timeout.toMillis() + " ms"));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return fail(Failure.UNKNOWN, count, e);
        } finally {
            response.cancel(true);
        }
    }

    private HttpRequest request(byte[] body) {
        HttpRequest.Builder request = HttpRequest.newBuilder(route)
                .header("Content-Type", "application/x-ndjson")
                .POST(HttpRequest.BodyPublishers.ofByteArray(body));
        String key = token.get().strip();
        // Validated here, because the JDK's error message would contain the token.
        if (!key.matches("[ -~]*")) {
            throw new IllegalArgumentException("the token contains characters that a header cannot have");
        }
        return (key.isEmpty() ? request : request.header("Authorization", "Bearer " + key)).build();
    }

    private boolean handleResponse(HttpResponse<String> response, int count) {
        int status = response.statusCode();
        String text = response.body();
        Matcher receipt = ACCEPTED.matcher(text);
        if (status / 100 != 2 || !receipt.find()) {
            // A proxy's error response does not reveal whether the server received the batch.
            Failure nonRetryableFailure = status / 100 == 3 || status / 100 == 4 ? Failure.REFUSED : Failure.UNKNOWN;
            return fail(
                    text.contains("\"retry_is_safe\":true") ? Failure.RETRY : nonRetryableFailure,
                    count,
                    responseError(response));
        }
        int stored = Integer.parseInt(receipt.group(1));
        synchronized (this) {
            accepted += stored;
            rejected += remove(count) - stored;
            consecutiveFailures = 0;
        }
        if (stored == count) {
            reported.set(false);
        } else {
            reportFailure(responseError(response));
        }
        return true;
    }

    private static IOException responseError(HttpResponse<String> response) {
        String start = response.body().substring(0, Math.min(response.body().length(), ERROR_BODY_CHARS_MAX));
        return new IOException("the server has answered with " + response.statusCode() + ": " + start);
    }

    /** Records and reports a failed batch, which stays queued only for RETRY. Always returns false. */
    private boolean fail(Failure failure, int count, Exception cause) {
        synchronized (this) {
            consecutiveFailures++;
            if (failure == Failure.REFUSED) {
                dropped += remove(count);
            } else if (failure == Failure.UNKNOWN) {
                unknown += remove(count);
            }
        }
        reportFailure(cause);
        return false;
    }

    private int remove(int count) {
        for (int i = 0; i < count; i++) {
            queuedBytes -= lines.remove().length;
        }
        removed += count;
        return count;
    }
}
