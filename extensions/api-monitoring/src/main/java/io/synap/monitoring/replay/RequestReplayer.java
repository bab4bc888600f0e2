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

/** Replays snapshots, each at most once for a call, and compares the responses. Thread-safe. */
final class RequestReplayer {
    private final HttpAndMailTransport outboundTransport;
    private final HttpReplaySettings settings;
    private final ReplayTargetAllowlist targets;
    private final Semaphore places;

    /** Collects the start of a response on an event loop. */
    private static final class Response implements HttpAndMailTransport.Receiver {
        private final CompletableFuture<Object> end = new CompletableFuture<>();
        private final ByteArrayOutputStream body = new ByteArrayOutputStream();
        private final int bytesMax;
        private volatile int status;
        private volatile Map<String, String> headers = Map.of();
        private volatile boolean truncated;

        Response(int bytesMax) {
            this.bytesMax = bytesMax;
        }

        @Override
        public void head(int code, Map<String, String> all) {
            status = code;
            headers = all;
        }

        @Override
        public void body(byte[] part) {
            int length = Math.min(part.length, bytesMax - body.size());
            body.write(part, 0, length);
            if (length < part.length) {
                truncated = true;
                end.complete(this);
            }
        }
    }

    RequestReplayer(HttpReplaySettings settings, HttpAndMailTransport outboundTransport) {
        this.outboundTransport = outboundTransport;
        this.settings = settings;
        this.targets = new ReplayTargetAllowlist(settings);
        this.places = new Semaphore(settings.concurrentMax());
    }

    /**
     * @param facts gets what the audit log may show
     * @throws SynapException INVALID_ARGUMENT, REPLAY_REFUSED and TOO_MANY_REQUESTS if nothing was sent; REPLAY_FAILED
     */
    ObjectNode replay(
            StoredHttpCapture snapshot,
            RequestCapturePolicy policy,
            ExtensionRequest request,
            HttpRedactor redactor,
            Map<String, String> facts) {
        String target = request.text(TARGET, policy.target());
        if (target.isEmpty()) {
            throw ExtensionRequest.invalid("target is missing, and the project has no default target");
        }
        List<String> ignored = Stream.concat(policy.ignore().stream(), RequestCapturePolicy.ignored(request).stream())
                .toList();
        URI base = targets.base(target);
        facts.put("target", redactor.field("", base.toString()));
        HttpReplayRequest outgoing = new HttpReplayRequest(snapshot, request);
        // A response can repeat the secrets that the caller has put in.
        HttpRedactor ofRequest = redactor.sibling();
        ofRequest.learn(outgoing.headers);
        ofRequest.message("", Map.of(), ofRequest.read(outgoing.body, false, outgoing.headers));
        String query = ofRequest.pairs("/query", outgoing.query);
        String path = ofRequest.path("/path", outgoing.path);
        facts.put("method", outgoing.method);
        facts.put("path", TextTruncation.abridge(path, HttpRedactor.PLACE_CHARS_MAX));
        URI url = targets.url(base, outgoing.path, outgoing.query);

        long start = System.nanoTime();
        Response response = send(
                url, outgoing, redactor.readBytesMax(), () -> request.caller().audit("replay.started", facts));
        ObjectNode json = SnakeCaseJson.object()
                .put("id", snapshot.id())
                .put("method", outgoing.method)
                .put("url", facts.get("target") + path + (query.isEmpty() ? "" : "?" + query))
                .put("status", response.status)
                .put("duration_ms", TimeUnit.NANOSECONDS.toMicros(System.nanoTime() - start) / 1000.0);
        facts.put("status", Integer.toString(response.status));
        HttpBodyText body = redactor.read(response.body.toByteArray(), response.truncated, response.headers);
        redactor.learn(response.headers);
        RedactedHttpMessage replayed = redactor.thoroughly(() -> redactor.message("response_", response.headers, body));
        replayed.addTo(json, "response_");
        json.set("redacted", SnakeCaseJson.tree(redactor.places()));
        json.set("omitted", SnakeCaseJson.tree(outgoing.omitted));
        StoredHttpCapture.Content recorded = snapshot.content();
        Pattern placeholder =
                HttpRedactor.placeholders(Stream.concat(recorded.kinds().stream(), redactor.kinds().stream())
                        .toList());
        int status = snapshot.summary().path("status").asInt();
        return json.set(
                "comparison",
                ResponseComparison.of(status, recorded.response(), response.status, replayed, ignored, placeholder));
    }

    /** @param starting runs before the request leaves, because the server can end before its response */
    private Response send(URI url, HttpReplayRequest outgoing, int bytesMax, Runnable starting) {
        if (!places.tryAcquire()) {
            throw new SynapException(
                    ErrorCode.TOO_MANY_REQUESTS, "too many replays at once (replay.concurrent_max); retry later");
        }
        try {
            long deadline = System.nanoTime() + settings.timeout().toNanos();
            List<InetAddress> addresses = targets.addresses(url, await(outboundTransport.resolve(url), deadline));
            Response response = new Response(bytesMax);
            starting.run();
            CompletableFuture<?> sent =
                    outboundTransport.send(outgoing.method, url, addresses, outgoing.headers, outgoing.body, response);
            try {
                var _ = await(CompletableFuture.anyOf(response.end, sent), deadline);
            } finally {
                sent.cancel(true);
            }
            return response;
        } finally {
            places.release();
        }
    }

    private <T> T await(CompletableFuture<T> result, long deadlineNanos) {
        try {
            return result.get(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException late) {
            throw new SynapException(
                    ErrorCode.REPLAY_FAILED,
                    "no whole response within " + settings.timeout().toMillis() + " ms (replay.timeout_millis)");
        } catch (ExecutionException failed) {
            Throwable cause = Objects.requireNonNullElse(failed.getCause(), failed);
            throw new SynapException(
                    ErrorCode.REPLAY_FAILED,
                    "no whole response: " + Objects.requireNonNullElse(cause.getMessage(), cause.toString()));
        } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
            // Not SHUTTING_DOWN, after which a client repeats its request.
            throw new SynapException(ErrorCode.REPLAY_FAILED, "the server has stopped before the response");
        }
    }
}
