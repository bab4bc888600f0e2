package io.synap.client;

import io.synap.client.callback.OwnThreads;
import io.synap.client.tls.TlsFiles;
import io.synap.client.transport.CallObserver;
import io.synap.client.websocket.TokenSource;
import io.synap.client.websocket.WebSocketOptions;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/** The options of a {@link SynapClient}. Mutable until the client is created; not thread-safe. */
public final class ClientOptions {
    private final List<URI> endpoints = new ArrayList<>();
    private final List<CallObserver> observers = new ArrayList<>();
    private Duration deadline = Duration.ofSeconds(10);
    private Duration connectTimeout = Duration.ofSeconds(5);
    private Duration backoffMin = Duration.ofMillis(50);
    private Duration backoffMax = Duration.ofSeconds(5);
    private Duration pingEvery = Duration.ofSeconds(5);
    private Duration silenceMax = Duration.ofSeconds(15);
    private int inFlightMax = 4096;
    private int messageBytesMax = 4 * 1024 * 1024;
    private Optional<Duration> blockMax = Optional.empty();
    private Duration closeMax = WebSocketOptions.CLOSE_MAX;
    private TlsFiles tls = TlsFiles.NONE;
    private Supplier<String> authorization = WebSocketOptions.ANONYMOUS;
    private Executor executor = OwnThreads.forCallbacks();

    /**
     * Adds the address of a server: {@code host:port}, {@code ws://host:port} or {@code http://host:port}; with TLS
     * {@code wss://host:port} or {@code https://host:port}. The server's certificate must contain the host.
     *
     * @throws IllegalArgumentException if the address has another form
     */
    public ClientOptions endpoint(String address) {
        endpoints.add(EndpointParser.parse(address));
        return this;
    }

    /** The maximum time for a call, including connecting and retries. Default: 10 seconds. */
    public ClientOptions deadline(Duration max) {
        deadline = requirePositive("deadline", max);
        return this;
    }

    /** The timeout for one attempt to connect. Default: 5 seconds. */
    public ClientOptions connectTimeout(Duration max) {
        connectTimeout = requirePositive("connectTimeout", max);
        return this;
    }

    /** Sets the exponential backoff between rounds of connection attempts. Default: from 50 ms to 5 seconds. */
    public ClientOptions backoff(Duration min, Duration max) {
        backoffMin = requirePositive("backoff", min);
        backoffMax = requirePositive("backoff", max);
        return this;
    }

    /**
     * The idle times after which the client sends a ping, and closes the connection. Default:
     * 5 and 15 seconds.
     */
    public ClientOptions keepAlive(Duration ping, Duration silence) {
        pingEvery = requirePositive("ping", ping);
        silenceMax = requirePositive("silence", silence);
        return this;
    }

    /**
     * The maximum number of in-flight calls: a power of two up to 4,096. The same number of calls may wait in the send
     * queue. Default: 4,096.
     */
    public ClientOptions inFlightMax(int calls) {
        WebSocketOptions.checkInFlight(calls);
        inFlightMax = calls;
        return this;
    }

    /**
     * The maximum time that a call, even an asynchronous one, blocks its thread while the send queue is full; zero
     * for not at all. Then the call fails with TOO_MANY_IN_FLIGHT. Default: the call's deadline while the client is
     * connected, else zero.
     */
    public ClientOptions blockMax(Duration max) {
        blockMax = Optional.of(requireNonNegative("blockMax", max));
        return this;
    }

    /** How long {@link SynapClient#close} or the JVM's exit waits for the calls in flight. Default: 5 seconds. */
    public ClientOptions closeMax(Duration max) {
        closeMax = requireNonNegative("closeMax", max);
        return this;
    }

    /**
     * The maximum size of a call in bytes; a larger one fails with BODY_TOO_LARGE. It should not exceed the server's
     * {@code websocket.message_bytes_max}. Default: 4 MB, like the server's.
     */
    public ClientOptions messageBytesMax(int bytes) {
        if (bytes < 1024) {
            throw new IllegalArgumentException("messageBytesMax must be 1024 or more, not " + bytes);
        }
        messageBytesMax = bytes;
        return this;
    }

    /** Trusts server certificates that are signed by a CA in this PEM file. Default: the JVM trust store. */
    public ClientOptions certificateAuthority(Path file) {
        tls = new TlsFiles(Optional.of(file), tls.identity());
        return this;
    }

    /** Sets the client certificate and private key for mutual TLS. Both files are in PEM format. */
    public ClientOptions clientCertificate(Path certificate, Path key) {
        tls = new TlsFiles(tls.authorities(), Optional.of(new TlsFiles.Identity(certificate, key)));
        return this;
    }

    /** Logs in as a user. Default: no login, which is enough as long as the server has no accounts. */
    public ClientOptions user(String name, String password) {
        byte[] pair = (name + ":" + password).getBytes(StandardCharsets.UTF_8);
        String header = "Basic " + Base64.getEncoder().encodeToString(pair);
        authorization = () -> header;
        return this;
    }

    /** Logs in with an API key or a token. */
    public ClientOptions key(String key) {
        authorization = () -> "Bearer " + requireValidKey(key);
        return this;
    }

    /**
     * Logs in with an API key or a token that is requested for each connection, and again before it expires. The function
     * may block, and is interrupted after 15 minutes. If it can exceed {@link #connectTimeout}, it must cache its
     * token for the next connection attempt.
     */
    public ClientOptions key(Supplier<String> source) {
        authorization = new TokenSource(() -> requireValidKey(source.get()));
        return this;
    }

    private static String requireValidKey(String key) {
        if (key.isEmpty() || key.chars().anyMatch(Character::isISOControl)) {
            throw new IllegalArgumentException("a key must not be empty or contain line breaks");
        }
        return key;
    }

    /** Runs subscribers and handlers. The client does not shut it down. Default: virtual threads, or a cached thread pool before Java 21. */
    public ClientOptions executor(Executor callbackExecutor) {
        executor = Objects.requireNonNull(callbackExecutor, "executor");
        return this;
    }

    /** Adds an observer, which is notified of the start and the end of every call. */
    public ClientOptions observer(CallObserver observer) {
        observers.add(Objects.requireNonNull(observer, "observer"));
        return this;
    }

    private static Duration requireNonNegative(String name, Duration value) {
        if (value.isNegative()) {
            throw new IllegalArgumentException(name + " must not be negative, but is " + value);
        }
        return value;
    }

    static Duration requirePositive(String name, Duration value) {
        if (value.isNegative() || value.isZero()) {
            throw new IllegalArgumentException(name + " must be positive, not " + value);
        }
        return value;
    }

    List<URI> endpoints() {
        return endpoints.isEmpty() ? List.of(EndpointParser.parse("127.0.0.1:15500")) : List.copyOf(endpoints);
    }

    List<CallObserver> observers() {
        return List.copyOf(observers);
    }

    Duration deadline() {
        return deadline;
    }

    Executor executor() {
        return executor;
    }

    int callsInFlightMax() {
        return inFlightMax;
    }

    WebSocketOptions webSocket() {
        return new WebSocketOptions(
                endpoints(),
                connectTimeout,
                backoffMin,
                backoffMax,
                inFlightMax,
                messageBytesMax,
                pingEvery,
                silenceMax,
                blockMax,
                closeMax,
                tls,
                authorization);
    }
}
