package io.synap.server.core.hook;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.http.WebhookSignature;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.limit.RequestHeapBudget;
import io.synap.server.core.socket.ConnectionRace;
import io.synap.server.core.socket.HttpClientFactory;
import io.synap.server.core.socket.ProxyEnvironment;
import io.synap.server.core.value.BoundedJsonParser;
import io.synap.server.core.value.JsonObjectReader;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.PoolOptions;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.net.SocketAddress;
import java.net.InetAddress;
import java.net.SocketException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The HTTP client for hooks to the application's backend. Confined to one event loop, on which all results complete.
 */
public final class HookClient {
    private static final Logger LOG = LoggerFactory.getLogger(HookClient.class);
    private static final RequestHeapBudget MEMORY = RequestHeapBudget.OF_PROCESS;
    private static final int REASON_CHARS_MAX = 256;

    /** Below the five seconds after which many servers close an idle connection. */
    private static final int IDLE_SECONDS_MAX = 4;

    private static final int DISCONNECT_BYTES_MAX = 8 << 20;

    /** Few, so that the end of many connections does not delay the hooks that clients wait for. */
    private static final int DISCONNECTS_RUNNING_MAX = 8;

    private static final int DISCONNECT_ATTEMPTS = 4;
    private static final long RETRY_MILLIS = 250;
    private static final long STOP_MILLIS_MAX = 3_000;

    private final HookSettings settings;
    private final Semaphore permits;
    private final HookMetrics meter;
    private final Clock clock;
    private final Context context;
    private final ArrayDeque<byte[]> disconnects = new ArrayDeque<>();
    private int disconnectBytes;
    private int disconnectsRunning;

    /** The connections whose disconnect hook has not ended. */
    private int sessions;

    private @Nullable HttpClient client;
    private boolean hasProxy;

    /** The address that has accepted a connection after the backend's first address had not. */
    private @Nullable SocketAddress fallback;

    private @Nullable Promise<Void> stopped;

    /** @param permits limits the calls that clients of all event loops wait for */
    public HookClient(HookSettings settings, Semaphore permits, HookMetrics meter, Clock clock, Context context) {
        this.settings = settings;
        this.permits = permits;
        this.meter = meter;
        this.clock = clock;
        this.context = context;
    }

    public HookSettings settings() {
        return settings;
    }

    Clock clock() {
        return clock;
    }

    /**
     * Calls a hook to authorize a client's action.
     *
     * @param reading reads an answer that allows it, and throws if that is not valid
     * @return fails with HOOK_REFUSED or HOOK_FAILED
     * @throws SynapException OVERLOADED if nothing was sent, because too many calls wait
     */
    public <T> CompletableFuture<T> authorize(
            HookType hook, ObjectNode hookRequest, Function<JsonObjectReader, T> reading) {
        byte[] body = hookRequest.toString().getBytes(StandardCharsets.UTF_8);
        if (!permits.tryAcquire()) {
            meter.ended(hook, "overloaded", 0);
            throw new SynapException(
                    ErrorCode.OVERLOADED, "too many calls wait for the backend (realtime.calls_max); retry later");
        }
        if (!MEMORY.take(body.length)) {
            permits.release();
            meter.ended(hook, "overloaded", 0);
            throw MEMORY.exhausted();
        }
        return new Call<>(hook, UUID.randomUUID().toString(), body, reading)
                .start()
                .whenComplete((_, _) -> {
                    permits.release();
                    MEMORY.release(body.length);
                });
    }

    /** One {@link #disconnected} follows. */
    void connecting() {
        sessions++;
    }

    /** @param notice null if the backend is not told */
    void disconnected(@Nullable ObjectNode notice) {
        if (notice != null && disconnectBytes >= DISCONNECT_BYTES_MAX) {
            meter.ended(HookType.DISCONNECT, "overloaded", 0);
            LOG.warn("a disconnect hook is dropped, because {} wait for the backend", disconnects.size());
        } else if (notice != null) {
            disconnects.add(notice.toString().getBytes(StandardCharsets.UTF_8));
            disconnectBytes += disconnects.getLast().length;
            sendNextDisconnect();
            return;
        }
        sessionEnded();
    }

    private void sendNextDisconnect() {
        if (disconnectsRunning < DISCONNECTS_RUNNING_MAX && !disconnects.isEmpty()) {
            disconnectsRunning++;
            disconnectBytes -= disconnects.getFirst().length;
            sendDisconnect(UUID.randomUUID().toString(), disconnects.remove(), 1);
        }
    }

    private void sendDisconnect(String id, byte[] notice, int attempt) {
        var _ = new Call<>(HookType.DISCONNECT, id, notice, answer -> answer)
                .start()
                .whenComplete((_, failure) -> {
                    if (failure != null && attempt < DISCONNECT_ATTEMPTS) {
                        context.owner().setTimer(RETRY_MILLIS << attempt, _ -> sendDisconnect(id, notice, attempt + 1));
                    } else {
                        disconnectsRunning--;
                        sendNextDisconnect();
                        sessionEnded();
                    }
                });
    }

    private void sessionEnded() {
        if (--sessions == 0 && stopped != null) {
            stopped.tryComplete();
        }
    }

    /** Completes when the backend knows that all connections have ended, or after a timeout. */
    public Future<Void> stop() {
        if (sessions == 0) {
            return Future.succeededFuture();
        }
        Promise<Void> promise = Promise.promise();
        stopped = promise;
        context.owner().setTimer(STOP_MILLIS_MAX, _ -> promise.tryComplete());
        return promise.future();
    }

    private HttpClient client() {
        HttpClient present = client;
        if (present == null) {
            HttpClientOptions options = new HttpClientOptions()
                    .setConnectTimeout(settings.timeoutMillis())
                    .setKeepAliveTimeout(IDLE_SECONDS_MAX)
                    .setTcpNoDelay(true);
            new ProxyEnvironment(System.getenv())
                    .proxyFor(URI.create(settings.url()), List.of())
                    .ifPresent(options::setProxyOptions);
            hasProxy = options.getProxyOptions() != null;
            present = HttpClientFactory.create(
                    context.owner(), options, new PoolOptions().setHttp1MaxSize(settings.connectionsMax()));
            client = present;
        }
        return present;
    }

    private Future<HttpClientRequest> open(HttpClient sender, RequestOptions options) {
        return sender.request(options.setServer(fallback)).recover(failure -> {
            fallback = null;
            if (hasProxy || !(failure instanceof SocketException)) {
                return Future.failedFuture(failure);
            }
            return context.executeBlocking(() -> List.of(InetAddress.getAllByName(options.getHost())))
                    .compose(all -> ConnectionRace.open(context.owner(), sender, options, Objects.requireNonNull(all)))
                    .onSuccess(opened -> fallback = ConnectionRace.server(
                            opened.connection().remoteAddress().hostAddress(), options.getPort()));
        });
    }

    /** One request. It follows no redirect. */
    private final class Call<T> {
        private final HookType hook;
        private final String id;
        private final byte[] body;
        private final Function<JsonObjectReader, T> reading;
        private final CompletableFuture<T> result = new CompletableFuture<>();
        private final long startNanos = System.nanoTime();
        private @Nullable HttpClientRequest request;
        private long timer;

        Call(HookType hook, String id, byte[] body, Function<JsonObjectReader, T> reading) {
            this.hook = hook;
            this.id = id;
            this.body = body;
            this.reading = reading;
        }

        CompletableFuture<T> start() {
            // Handlers of WebSockets run outside the context, to which the client and the timer must belong.
            context.runOnContext(_ -> {
                // The first call loads the client's classes, which is not the backend's time.
                HttpClient sender = client();
                timer = context.owner()
                        .setTimer(
                                settings.timeoutMillis(),
                                _ -> fail("it has not answered in time (realtime.timeout_millis)", ""));
                RequestOptions options = new RequestOptions()
                        .setMethod(HttpMethod.POST)
                        .setAbsoluteURI(settings.url())
                        .setConnectTimeout(2L * settings.timeoutMillis());
                open(sender, options).onComplete(this::send, this::broken);
            });
            return result;
        }

        private void send(HttpClientRequest opened) {
            request = opened;
            opened.exceptionHandler(this::broken);
            if (result.isDone()) {
                var _ = opened.reset();
                return;
            }
            WebhookSignature.headers(settings.secret(), id, clock.instant().getEpochSecond(), body)
                    .forEach(opened::putHeader);
            opened.response().onComplete(this::receive, this::broken);
            opened.end(Buffer.buffer(body)).onFailure(this::broken);
        }

        private void receive(HttpClientResponse response) {
            Buffer answer = Buffer.buffer();
            response.exceptionHandler(this::broken);
            response.handler(part -> {
                if (answer.length() + part.length() > settings.answerBytesMax()) {
                    fail("its answer is too large (realtime.answer_bytes_max)", "");
                } else {
                    answer.appendBuffer(part);
                }
            });
            response.endHandler(_ -> {
                request = null;
                answered(response.statusCode(), answer.getBytes());
            });
        }

        private void answered(int status, byte[] answer) {
            if (result.isDone()) {
                return;
            }
            if (status == 403) {
                end("refused");
                result.completeExceptionally(new SynapException(ErrorCode.HOOK_REFUSED, reason(answer)));
                return;
            }
            if (status != 200 && status != 204) {
                fail("it has answered with status " + status, "");
                return;
            }
            T value;
            try {
                value = reading.apply(
                        status == 204 || hook == HookType.DISCONNECT ? JsonObjectReader.of(null) : object(answer));
            } catch (SynapException wrong) {
                fail("its answer is not valid", String.valueOf(wrong.getMessage()));
                return;
            }
            end("allowed");
            result.complete(value);
        }

        private void broken(Throwable cause) {
            // Only the inner cause says why a certificate is not accepted.
            String inner =
                    cause.getCause() == null ? "" : ": " + cause.getCause().getMessage();
            fail("it cannot be reached, or has closed the connection", cause.getMessage() + inner);
        }

        /** @param detail only for the log, because it can show addresses and parts of the answer */
        private void fail(String reason, String detail) {
            if (result.isDone()) {
                return;
            }
            end("failed");
            String message = "the " + hook.text() + " hook of the backend has failed: " + reason;
            LOG.warn("{}{}", message, detail.isEmpty() ? "" : ": " + detail);
            result.completeExceptionally(new SynapException(ErrorCode.HOOK_FAILED, message));
            if (request != null) {
                var _ = request.reset();
            }
        }

        private void end(String outcome) {
            context.owner().cancelTimer(timer);
            meter.ended(hook, outcome, System.nanoTime() - startNanos);
        }
    }

    private static JsonObjectReader object(byte[] answer) {
        JsonNode read = BoundedJsonParser.read(answer);
        if (!read.isObject()) {
            throw JsonObjectReader.invalid("a JSON object is expected");
        }
        return JsonObjectReader.of(read);
    }

    private static String reason(byte[] answer) {
        String reason;
        try {
            reason = BoundedJsonParser.read(answer).path("reason").asText();
        } catch (SynapException noJson) {
            reason = "";
        }
        boolean isLong = reason.codePointCount(0, reason.length()) > REASON_CHARS_MAX;
        return reason.isEmpty()
                ? ErrorCode.HOOK_REFUSED.message()
                : isLong ? reason.substring(0, reason.offsetByCodePoints(0, REASON_CHARS_MAX)) : reason;
    }
}
