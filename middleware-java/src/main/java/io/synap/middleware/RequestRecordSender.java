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

/** Sends records from a daemon thread, one batch at a time. Thread-safe. */
final class RequestRecordSender {
    private static final int BATCH_RECORDS_MAX = 1000;
    private static final int BATCH_BYTES_MAX = 512 << 10;
    private static final long PAUSE_NANOS_MAX = TimeUnit.SECONDS.toNanos(30);
    private static final int ANSWER_CHARACTERS_MAX = 500;
    private static final Pattern ACCEPTED = Pattern.compile("\"accepted\":(\\d{1,4})\\b");

    private enum Failure {
        /** Nothing was stored, and the same batch can succeed later. */
        RETRY,
        REFUSED,
        UNKNOWN
    }

    private final URI route;
    private final Supplier<String> token;
    private final Duration flush;
    private final Duration timeout;
    private final long bytesMax;
    private final Consumer<Exception> onError;
    private final HttpClient http;
    private final Thread thread = new Thread(this::run, "synap-requests");
    private final AtomicBoolean reported = new AtomicBoolean();
    /** Held while a batch is sent. The threads of requests never take it. */
    private final Object sending = new Object();

    // Guarded by this. A line stays in the queue until its batch has an outcome.
    private final ArrayDeque<byte[]> lines = new ArrayDeque<>();
    private long bytes;
    private long removed;
    private long accepted;
    private long rejected;
    private long dropped;
    private long unknown;
    private int failures;
    private volatile boolean closed;

    RequestRecordSender(
            URI route,
            Supplier<String> token,
            Duration flush,
            Duration timeout,
            long bytesMax,
            Consumer<Exception> onError) {
        this.route = route;
        this.token = token;
        this.flush = flush;
        this.timeout = timeout;
        this.bytesMax = bytesMax;
        this.onError = onError;
        // With the shorter limit, a server that cannot be reached is told apart from one that does not answer.
        http = HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .connectTimeout(timeout.dividedBy(2))
                .build();
    }

    void start() {
        thread.setDaemon(true);
        thread.start();
    }

    synchronized RequestMonitor.Stats stats() {
        return new RequestMonitor.Stats(lines.size(), accepted, rejected, dropped, unknown);
    }

    void add(byte[] line) {
        if (!offer(line) && !closed) {
            failed(new IllegalStateException("records are dropped: bufferBytesMax is reached"));
        }
    }

    private synchronized boolean offer(byte[] line) {
        if (closed || bytes + line.length > bytesMax) {
            dropped++;
            return false;
        }
        lines.add(line);
        bytes += line.length;
        if (failures == 0 && (lines.size() >= BATCH_RECORDS_MAX || bytes >= BATCH_BYTES_MAX)) {
            LockSupport.unpark(thread);
        }
        return true;
    }

    void failed(Exception failure) {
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

    private synchronized long pauseNanos() {
        return Math.max(flush.toNanos(), Math.min(PAUSE_NANOS_MAX, flush.toNanos() << Math.min(failures, 15)));
    }

    void flush() {
        long end;
        synchronized (this) {
            end = removed + lines.size();
        }
        boolean goesOn = true;
        while (goesOn) {
            synchronized (sending) {
                goesOn = sendBefore(end);
            }
        }
    }

    void close() {
        closed = true;
        LockSupport.unpark(thread);
        synchronized (sending) {
            flush();
            synchronized (this) {
                dropped += remove(lines.size());
            }
        }
        // HttpClient can be closed from Java 21 on. Before that, its threads end when it is collected.
        if ((Object) http instanceof AutoCloseable client) {
            try {
                client.close();
            } catch (Exception e) {
                failed(e);
            }
        }
    }

    /** False if no record before {@code end} is left, or if the batch has failed. */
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
        CompletableFuture<HttpResponse<String>> answer;
        try {
            answer = http.sendAsync(request(body.toByteArray()), HttpResponse.BodyHandlers.ofString());
        } catch (RuntimeException e) {
            return fail(Failure.RETRY, count, e);
        }
        try {
            return answered(answer.get(timeout.toNanos(), TimeUnit.NANOSECONDS), count);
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
            answer.cancel(true);
        }
    }

    private HttpRequest request(byte[] body) {
        HttpRequest.Builder request = HttpRequest.newBuilder(route)
                .header("Content-Type", "application/x-ndjson")
                .POST(HttpRequest.BodyPublishers.ofByteArray(body));
        String key = token.get().strip();
        // The error of the JDK would contain the token.
        if (!key.matches("[ -~]*")) {
            throw new IllegalArgumentException("the token contains characters that a header cannot have");
        }
        return (key.isEmpty() ? request : request.header("Authorization", "Bearer " + key)).build();
    }

    private boolean answered(HttpResponse<String> answer, int count) {
        int status = answer.statusCode();
        String text = answer.body();
        Matcher receipt = ACCEPTED.matcher(text);
        if (status / 100 != 2 || !receipt.find()) {
            // The answer of a proxy does not say whether the server has received the batch.
            Failure other = status / 100 == 3 || status / 100 == 4 ? Failure.REFUSED : Failure.UNKNOWN;
            return fail(text.contains("\"retry_is_safe\":true") ? Failure.RETRY : other, count, problem(answer));
        }
        int stored = Integer.parseInt(receipt.group(1));
        synchronized (this) {
            accepted += stored;
            rejected += remove(count) - stored;
            failures = 0;
        }
        if (stored == count) {
            reported.set(false);
        } else {
            failed(problem(answer));
        }
        return true;
    }

    private static IOException problem(HttpResponse<String> answer) {
        String start = answer.body().substring(0, Math.min(answer.body().length(), ANSWER_CHARACTERS_MAX));
        return new IOException("the server has answered with " + answer.statusCode() + ": " + start);
    }

    private boolean fail(Failure failure, int count, Exception cause) {
        synchronized (this) {
            failures++;
            if (failure == Failure.REFUSED) {
                dropped += remove(count);
            } else if (failure == Failure.UNKNOWN) {
                unknown += remove(count);
            }
        }
        failed(cause);
        return false;
    }

    private int remove(int count) {
        for (int i = 0; i < count; i++) {
            bytes -= lines.remove().length;
        }
        removed += count;
        return count;
    }
}
