package io.synap.server.testkit;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.core.value.BoundedJsonParser;
import java.net.URI;
import java.net.http.WebSocket;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A WebSocket with JSON messages, as a web page has it. It reads only when the test does. Its end is the message {@code {closed: code}}. */
public final class JsonWebSocketClient implements WebSocket.Listener, AutoCloseable {

    private final BlockingQueue<String> messages = new LinkedBlockingQueue<>(100_000);
    private final StringBuilder parts = new StringBuilder();
    private final WebSocket socket;
    private volatile CompletableFuture<Void> awaited = CompletableFuture.completedFuture(null);

    private volatile String closeReason = "";

    /** @param headers names and values */
    public JsonWebSocketClient(TestHttpClient http, int port, String path, @Nullable String key, String... headers) {
        this(http, URI.create("ws://127.0.0.1:" + port + path), key, headers);
    }

    public JsonWebSocketClient(TestHttpClient http, URI uri, @Nullable String key, String... headers) {
        WebSocket.Builder builder = http.newWebSocketBuilder();
        for (int i = 0; i < headers.length; i += 2) {
            builder.header(headers[i], headers[i + 1]);
        }
        if (key != null) {
            builder.header("Authorization", "Bearer " + key);
        }
        socket = builder.buildAsync(uri, this).join();
    }

    /** @param payload JSON with ' for " */
    public void send(String command, String payload) {
        String message = "{'command':'" + command + "','request_id':'" + command + "','payload':" + payload + "}";
        sendMessage(message);
    }

    /** @param message JSON with ' for " */
    public void sendMessage(String message) {
        socket.sendText(message.replace('\'', '"'), true).join();
    }

    /** Sends a command, and returns the next message. */
    public JsonNode ask(String command, String payload) throws InterruptedException {
        send(command, payload);
        return next();
    }

    public JsonNode next() throws InterruptedException {
        socket.request(1);
        return BoundedJsonParser.read(Objects.requireNonNull(messages.poll(30, TimeUnit.SECONDS), "no message")
                .getBytes(StandardCharsets.UTF_8));
    }

    public String closeReason() {
        return closeReason;
    }

    /** Reads the first part of a long message, and then nothing until {@link #next}. */
    public void awaitPart() {
        CompletableFuture<Void> first = new CompletableFuture<>();
        awaited = first;
        socket.request(1);
        first.join();
    }

    @Override
    public void onOpen(WebSocket opened) {
        // Nothing is requested yet.
    }

    @Override
    public CompletionStage<?> onText(WebSocket from, CharSequence part, boolean last) {
        parts.append(part);
        if (last) {
            messages.add(parts.toString());
            parts.setLength(0);
        } else if (!awaited.complete(null)) {
            from.request(1);
        }
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public CompletionStage<?> onClose(WebSocket from, int code, String reason) {
        closeReason = reason;
        messages.add("{\"closed\":" + code + "}");
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public void onError(WebSocket from, Throwable error) {
        messages.add("{\"closed\":1006}");
    }

    @Override
    public void close() {
        socket.abort();
    }
}
