package io.synap.monitoring.replay;

import static io.synap.monitoring.descriptor.HttpReplayDescriptors.TARGET;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.http.HttpAndMailTransport;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.extension.text.TextTruncation;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.io.ByteArrayOutputStream;
import java.net.InetAddress;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Replays a snapshot (a recorded HTTP request), without retries, and compares the response with the recorded one.
 * Thread-safe.
 */
final class RequestReplayer {
    private final HttpAndMailTransport outboundTransport;
    private final HttpReplaySettings settings;
    private final ReplayTargetAllowlist allowlist;
    private final Semaphore concurrencyPermits;

    /** Buffers a response up to a size limit. Its callbacks run on an event loop. */
    private static final class Response implements HttpAndMailTransport.Receiver {
        private final CompletableFuture<Object> limitReached = new CompletableFuture<>();
        private final ByteArrayOutputStream body = new ByteArrayOutputStream();
        private final int bytesMax;
        private volatile int status;
        private volatile Map<String, String> headers = Map.of();
        private volatile boolean truncated;

        Response(int bytesMax) {
            this.bytesMax = bytesMax;
        }

        @Override
        public void onHeaders(int code, Map<String, String> responseHeaders) {
            status = code;
            headers = responseHeaders;
        }

        @Override
        public void onBodyChunk(byte[] chunk) {
            int length = Math.min(chunk.length, bytesMax - body.size());
            body.write(chunk, 0, length);
            if (length < chunk.length) {
                truncated = true;
                limitReached.complete(this);
            }
        }
    }

    RequestReplayer(HttpReplaySettings settings, HttpAndMailTransport outboundTransport) {
        this.outboundTransport = outboundTransport;
        this.settings = settings;
        this.allowlist = new ReplayTargetAllowlist(settings);
        this.concurrencyPermits = new Semaphore(settings.concurrentMax());
    }

    /**
     * @param auditFields receives the redacted details for the audit log
     * @throws SynapException INVALID_ARGUMENT, REPLAY_REFUSED or TOO_MANY_REQUESTS if nothing was sent; otherwise
     *     REPLAY_FAILED
     */
    ObjectNode replay(
            StoredHttpCapture httpCapture,
            RequestCapturePolicy policy,
            ExtensionRequest request,
            HttpRedactor redactor,
            Map<String, String> auditFields) {
        String target = request.text(TARGET, policy.target());
        if (target.isEmpty()) {
            throw ExtensionRequest.invalid("target is missing, and the project has no default target");
        }
        List<String> ignoredPaths = Stream.concat(
                        policy.ignore().stream(), RequestCapturePolicy.parseIgnoredPaths(request).stream())
                .toList();
        URI base = allowlist.checkBaseUrl(target);
        auditFields.put("target", redactor.redactField("", base.toString()));
        HttpReplayRequest replayRequest = new HttpReplayRequest(httpCapture, request);
        // Collect the secrets that the caller supplied, so that they are also redacted if the response echoes them. The
        // body is redacted only for this side effect.
        HttpRedactor requestRedactor = redactor.forkSharingSecrets();
        requestRedactor.learnSecrets(replayRequest.headers);
        requestRedactor.redactMessage(
                "",
                Map.of(),
                requestRedactor.decodeBody(replayRequest.body, /* truncated= */ false, replayRequest.headers));
        String query = requestRedactor.redactParameters("/query", replayRequest.query);
        String path = requestRedactor.redactPath("/path", replayRequest.path);
        auditFields.put("method", replayRequest.method);
        auditFields.put("path", TextTruncation.abridge(path, HttpRedactor.LOCATION_CHARS_MAX));
        URI url = allowlist.buildUrl(base, replayRequest.path, replayRequest.query);

        long start = System.nanoTime();
        Response response = send(
                url,
                replayRequest,
                redactor.readBytesMax(),
                () -> request.caller().audit("replay.started", auditFields));
        ObjectNode json = SnakeCaseJson.object()
                .put("id", httpCapture.id())
                .put("method", replayRequest.method)
                .put("url", auditFields.get("target") + path + (query.isEmpty() ? "" : "?" + query))
                .put("status", response.status)
                .put("duration_ms", TimeUnit.NANOSECONDS.toMicros(System.nanoTime() - start) / 1000.0);
        auditFields.put("status", Integer.toString(response.status));
        HttpBodyText body = redactor.decodeBody(response.body.toByteArray(), response.truncated, response.headers);
        redactor.learnSecrets(response.headers);
        RedactedHttpMessage replayed =
                redactor.redactInTwoPasses(() -> redactor.redactMessage("response_", response.headers, body));
        replayed.addTo(json, "response_");
        json.set("redacted", SnakeCaseJson.tree(redactor.locations()));
        json.set("omitted", SnakeCaseJson.tree(replayRequest.omittedLocations));
        StoredHttpCapture.Content recorded = httpCapture.content();
        Pattern placeholder = HttpRedactor.placeholderPattern(
                Stream.concat(recorded.kinds().stream(), redactor.placeholderKinds().stream())
                        .toList());
        int status = httpCapture.summary().path("status").asInt();
        return json.set(
                "comparison",
                ResponseComparison.compare(
                        status, recorded.response(), response.status, replayed, ignoredPaths, placeholder));
    }

    /** @param beforeSend runs before the request is sent, because this server may stop before the response arrives */
    private Response send(URI url, HttpReplayRequest replayRequest, int bytesMax, Runnable beforeSend) {
        if (!concurrencyPermits.tryAcquire()) {
            throw new SynapException(
                    ErrorCode.TOO_MANY_REQUESTS, "too many replays at once (replay.concurrent_max); retry later");
        }
        try {
            long deadline = System.nanoTime() + settings.timeout().toNanos();
            List<InetAddress> addresses = allowlist.addresses(url, await(outboundTransport.resolve(url), deadline));
            Response response = new Response(bytesMax);
            beforeSend.run();
            CompletableFuture<?> sent = outboundTransport.send(
                    replayRequest.method, url, addresses, replayRequest.headers, replayRequest.body, response);
            try {
                var _ = await(CompletableFuture.anyOf(response.limitReached, sent), deadline);
            } finally {
                sent.cancel(true);
            }
            return response;
        } finally {
            concurrencyPermits.release();
        }
    }

    private <T> T await(CompletableFuture<T> result, long deadlineNanos) {
        try {
            return result.get(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            throw new SynapException(
                    ErrorCode.REPLAY_FAILED,
                    "no complete response within " + settings.timeout().toMillis() + " ms (replay.timeout_millis)");
        } catch (ExecutionException e) {
            Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
            throw new SynapException(
                    ErrorCode.REPLAY_FAILED,
                    "no complete response: " + Objects.requireNonNullElse(cause.getMessage(), cause.toString()));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            // SHUTTING_DOWN would make the client retry, which would replay the request twice.
            throw new SynapException(ErrorCode.REPLAY_FAILED, "the server has stopped before the response");
        }
    }
}
