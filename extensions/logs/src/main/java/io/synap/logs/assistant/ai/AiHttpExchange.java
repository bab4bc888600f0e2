package io.synap.logs.assistant.ai;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.synap.extension.http.AllowedHosts;
import io.synap.extension.http.HttpAndMailTransport;
import io.synap.extension.settings.AiSettings;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.extension.text.TextTruncation;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.text.FilePaths;
import io.synap.protocol.text.TextEncoding;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateException;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One HTTP request to a provider and its response events, with size and time limits. The network fills a buffer, so a
 * slow reader does not use up the provider's time. Confined to the calling thread, except for the
 * {@link HttpAndMailTransport.Receiver}.
 */
final class AiHttpExchange implements HttpAndMailTransport.Receiver {
    static final int ANSWER_BYTES_MAX = 4 << 20;
    static final int EVENT_BYTES_MAX = 256 << 10;

    /** The library keeps all events of an answer. */
    static final int EVENTS_MAX = 3 * AiGateway.ANSWER_TOKENS_MAX;

    /** The heap of the process for what answers have beyond {@link #OWN_BYTES}. */
    private static final Semaphore SHARED_BYTES = new Semaphore(16 << 20);

    private static final int OWN_BYTES = 512 << 10;
    private static final int SAID_CHARS_MAX = 300;
    private static final Duration STREAM_MAX = Duration.ofHours(1);
    private static final int CAUSES_MAX = 10;
    private static final int KEY_PART_CHARS = 8;
    private static final Pattern WORD = Pattern.compile("\\S+");

    interface Events {
        /**
         * Returns whether the answer has ended with this event.
         *
         * @param name empty if the event has none
         * @param json the parsed data; missing for {@link ChatModelCall#DONE}
         */
        boolean accept(String name, String data, JsonNode json) throws IOException;
    }

    final String key;
    private final AiSettings.Provider provider;
    private final AiSettings settings;
    private final HttpAndMailTransport outboundTransport;
    private final Clock clock;
    private final AiRequest question;
    private final long startNanos = System.nanoTime();
    private long deadlineNanos;

    private final ByteArrayOutputStream line = new ByteArrayOutputStream();
    private final StringBuilder data = new StringBuilder();
    private String name = "";
    private boolean isAfterReturn;
    private int events;
    private boolean isOver;
    private boolean mayHaveArrived;

    // Guarded by this.
    private final ByteArrayOutputStream arrived = new ByteArrayOutputStream();
    private CompletableFuture<Boolean> news = new CompletableFuture<>();
    private long bytes;
    private int sharedBytes;
    private @Nullable AiProviderFailure overflow;
    private boolean isClosed;
    private volatile int status;
    private volatile String retryAfter = "";

    /** It reads the file of the key each time, so that can be replaced while the server runs. */
    AiHttpExchange(
            AiSettings.Provider provider,
            AiSettings settings,
            HttpAndMailTransport outboundTransport,
            Clock clock,
            AiRequest question,
            long deadlineNanos) {
        this.provider = provider;
        this.settings = settings;
        this.outboundTransport = outboundTransport;
        this.clock = clock;
        this.question = question;
        this.deadlineNanos = deadlineNanos;
        try {
            key = (provider.keyFile().isEmpty()
                            ? provider.key()
                            : TextEncoding.readSecret(FilePaths.of(provider.keyFile())))
                    .strip();
        } catch (IOException e) {
            throw misconfigured("the server cannot read the provider's key_file; correct its path or its rights");
        }
        if (key.isEmpty() && provider.type() != AiSettings.Type.COMPATIBLE) {
            throw misconfigured("the provider has no key; give the server "
                    + provider.type().apiKeyVariable() + ", or set key_file");
        }
        if (!key.chars().allMatch(each -> each > ' ' && each <= '~')) {
            throw misconfigured("the key has a blank or a character that is not ASCII; correct it");
        }
    }

    /**
     * Returns when the answer has ended, and closes the connection in any case.
     *
     * @throws AiProviderFailure unless the provider has sent events
     */
    void post(URI url, Map<String, String> headers, byte[] body, Events to) throws IOException, InterruptedException {
        CompletableFuture<?> response = outboundTransport.send("POST", url, addresses(url), headers, body, this);
        mayHaveArrived = true;
        try {
            var _ = response.whenComplete((_, _) -> news().complete(true));
            for (boolean hasEnded = false; !hasEnded; ) {
                if (!response.isDone() && !question.await(news(), deadlineNanos)) {
                    throw late();
                }
                hasEnded = response.isDone();
                read(take(), to);
                if (isOver) {
                    return;
                }
                if (!response.isDone() && System.nanoTime() - deadlineNanos > 0) {
                    throw late();
                }
            }
            if (status != 0 && status != 200) {
                JsonNode json = parse(line.toString(StandardCharsets.UTF_8));
                throw failure(status, json.isArray() ? json.path(0) : json);
            }
            if (response.isCompletedExceptionally()) {
                mayHaveArrived = false;
                throw unreachable(response.exceptionNow());
            }
            // Some providers leave out the empty line after the last event.
            read(new byte[] {'\n', '\n', '\n'}, to);
            if (events == 0) {
                throw misconfigured("the answer is no stream of events; check the provider's url");
            }
        } finally {
            response.cancel(true);
            close();
        }
    }

    /** Whether the provider has started an answer, or can have been at work on one when the wait ended. */
    boolean mayBeBilled() {
        return status == 200 || (status == 0 && mayHaveArrived);
    }

    private List<InetAddress> addresses(URI url) throws IOException, InterruptedException {
        List<String> hosts = new ArrayList<>(settings.specialAddresses());
        hosts.add(AllowedHosts.host(provider.url()));
        if (AllowedHosts.host(provider.url()).equalsIgnoreCase("localhost")) {
            hosts.addAll(List.of("127.0.0.1", "::1"));
        }
        AllowedHosts allowed = new AllowedHosts("logs.ai.special_addresses", hosts, ErrorCode.AI_REFUSED);
        try {
            allowed.check(url);
            CompletableFuture<List<InetAddress>> resolved = outboundTransport.resolve(url);
            if (!question.await(resolved, deadlineNanos)) {
                throw late();
            }
            if (resolved.isCompletedExceptionally()) {
                throw unreachable(resolved.exceptionNow());
            }
            return allowed.allowedAddresses(url, resolved.resultNow());
        } catch (SynapException e) {
            throw misconfigured(String.valueOf(e.getMessage()));
        }
    }

    @Override
    public void onHeaders(int code, Map<String, String> headers) {
        retryAfter = headers.getOrDefault("retry-after", "").strip();
        status = code;
    }

    @Override
    public synchronized void onBodyChunk(byte[] chunk) {
        bytes += chunk.length;
        if (isClosed || overflow != null) {
            return;
        }
        int shared = bytes > OWN_BYTES ? chunk.length : 0;
        if (bytes > ANSWER_BYTES_MAX) {
            overflow = tooMuch("an answer of more than " + (ANSWER_BYTES_MAX >> 20) + " MB");
        } else if (SHARED_BYTES.tryAcquire(shared)) {
            sharedBytes += shared;
            arrived.writeBytes(chunk);
        } else {
            overflow = new AiProviderFailure(
                    AiProviderFailure.Kind.FAILED, "too many long answers arrive at once; try again");
        }
        news.complete(true);
    }

    private synchronized void close() {
        isClosed = true;
        SHARED_BYTES.release(sharedBytes);
    }

    private synchronized CompletableFuture<Boolean> news() {
        return news;
    }

    private synchronized byte[] take() {
        if (overflow != null) {
            throw overflow;
        }
        news = new CompletableFuture<>();
        byte[] part = arrived.toByteArray();
        arrived.reset();
        return part;
    }

    /** The body of an error stays in {@link #line}. */
    private void read(byte[] part, Events to) throws IOException {
        for (byte each : part) {
            if (status != 200 || (each != '\n' && each != '\r')) {
                line.write(each);
            } else if (each == '\r' || !isAfterReturn) {
                endLine(to);
            }
            isAfterReturn = each == '\r';
            if (line.size() + data.length() > EVENT_BYTES_MAX) {
                throw tooMuch("an event or an error of more than " + (EVENT_BYTES_MAX >> 10) + " KB");
            }
        }
    }

    private void endLine(Events to) throws IOException {
        String text = line.toString(StandardCharsets.UTF_8);
        line.reset();
        // A stream of events can start with a byte order mark.
        if (events == 0 && text.startsWith("\uFEFF")) {
            text = text.substring(1);
        }
        if (text.startsWith("event:")) {
            name = text.substring("event:".length()).strip();
        } else if (text.startsWith("data:")) {
            data.append(text, "data:".length(), text.length()).append('\n');
        } else if (text.isEmpty()) {
            String whole = data.toString().strip();
            if (!whole.isEmpty() && !isOver) {
                isOver = to.accept(name, whole, checked(whole));
                // A comment or a ping only shows that the connection is open.
                if (!name.equals("ping")) {
                    extendDeadline();
                }
            }
            data.setLength(0);
            name = "";
        }
    }

    private void extendDeadline() {
        long now = System.nanoTime();
        if (!isOver && now - startNanos > STREAM_MAX.toNanos()) {
            throw new AiProviderFailure(
                    AiProviderFailure.Kind.TIMEOUT,
                    "the answer has not ended within " + STREAM_MAX.toMinutes() + " minutes; choose a faster model");
        }
        deadlineNanos = now + settings.timeout().toNanos();
    }

    /** The library overlooks errors in the streams of OpenAI and Gemini. */
    private JsonNode checked(String event) {
        if (++events > EVENTS_MAX) {
            throw tooMuch("more than " + EVENTS_MAX + " events");
        }
        JsonNode json = parse(event);
        if (json.hasNonNull("error")
                || json.at("/choices/0/finish_reason").asText().equals("error")) {
            throw failure(AiProviderFailure.statusOf(json.path("error")), json);
        }
        if (json.path("promptFeedback").hasNonNull("blockReason")) {
            throw new AiProviderFailure(
                    AiProviderFailure.Kind.REFUSED, "a filter of the provider blocks the prompt; choose another model");
        }
        if (!json.isObject() && !event.equals(ChatModelCall.DONE)) {
            throw new AiProviderFailure(AiProviderFailure.Kind.FAILED, "the provider has sent broken JSON; try again");
        }
        return json;
    }

    private static JsonNode parse(String text) {
        try {
            return SnakeCaseJson.MAPPER.readTree(text);
        } catch (IOException e) {
            return MissingNode.getInstance();
        }
    }

    private AiProviderFailure failure(int code, JsonNode answer) {
        JsonNode error = answer.hasNonNull("error") ? answer.get("error") : answer;
        // Servers that are built with FastAPI have a detail, which can be a structure.
        JsonNode message = error.isTextual() ? error : error.path(error.has("message") ? "message" : "detail");
        String said = message.isContainerNode() ? message.toString() : message.asText("");
        return AiProviderFailure.of(
                code, error, withoutKey(said), AiProviderFailure.retryAfter(retryAfter, error, clock.instant()));
    }

    /** One short line, in which no word has a part of the key or is a masked key. */
    private String withoutKey(String said) {
        int length = Math.min(KEY_PART_CHARS, key.length());
        String text = TextTruncation.truncate(said, 4 * SAID_CHARS_MAX).replaceAll("[\\p{Cc}\\s]+", " ");
        String clean = WORD.matcher(text).replaceAll(word -> {
            boolean isKey = !key.isEmpty()
                    && (word.group().contains("***")
                            || IntStream.rangeClosed(0, key.length() - length)
                                    .anyMatch(at -> word.group().contains(key.substring(at, at + length))));
            return isKey ? "[key]" : Matcher.quoteReplacement(word.group());
        });
        return TextTruncation.truncate(clean, SAID_CHARS_MAX).strip();
    }

    private AiProviderFailure unreachable(Throwable cause) {
        String why = withoutKey(Objects.requireNonNullElse(cause.getMessage(), cause.toString()));
        if (Stream.iterate(cause, Objects::nonNull, Throwable::getCause)
                .limit(CAUSES_MAX)
                .anyMatch(CertificateException.class::isInstance)) {
            return misconfigured("the provider's certificate is not accepted (" + why
                    + "); correct its url, or add its authority to the trust store of Java");
        }
        return new AiProviderFailure(
                AiProviderFailure.Kind.FAILED,
                status == 0
                        ? "the provider cannot be reached (" + why + "); check that it runs, and its url"
                        : "the connection to the provider has broken (" + why + "); try again");
    }

    private AiProviderFailure late() {
        return new AiProviderFailure(
                AiProviderFailure.Kind.TIMEOUT,
                "the provider has not " + (events == 0 ? "started" : "continued") + " its answer within "
                        + settings.timeout().toMillis() + " ms; try again, or raise logs.ai.timeout_millis");
    }

    private static AiProviderFailure tooMuch(String what) {
        return misconfigured("the provider has sent " + what + "; check its url");
    }

    private static AiProviderFailure misconfigured(String message) {
        return new AiProviderFailure(AiProviderFailure.Kind.MISCONFIGURED, message);
    }
}
