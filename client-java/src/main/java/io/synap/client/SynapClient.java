package io.synap.client;

import io.synap.client.change.Changes;
import io.synap.client.codec.Codec;
import io.synap.client.collection.Bitmaps;
import io.synap.client.collection.Hashes;
import io.synap.client.collection.HyperLogLogs;
import io.synap.client.collection.Lists;
import io.synap.client.collection.Places;
import io.synap.client.collection.RedisCalls;
import io.synap.client.collection.Sets;
import io.synap.client.collection.SortedSets;
import io.synap.client.error.SynapClientException;
import io.synap.client.job.JobCallLimits;
import io.synap.client.job.Jobs;
import io.synap.client.kv.Kv;
import io.synap.client.limit.Limits;
import io.synap.client.live.LivePublisher;
import io.synap.client.live.PlainEvents;
import io.synap.client.logs.Logs;
import io.synap.client.presence.Presence;
import io.synap.client.pubsub.PubSub;
import io.synap.client.queue.Queues;
import io.synap.client.room.Groups;
import io.synap.client.room.Rooms;
import io.synap.client.room.Topics;
import io.synap.client.transaction.Transaction;
import io.synap.client.transport.Caller;
import io.synap.client.transport.Command;
import io.synap.client.transport.Durability;
import io.synap.client.transport.ObservedTransport;
import io.synap.client.transport.Transport;
import io.synap.client.websocket.WebSocketTransport;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import io.synap.client.wire.WireEvent;
import io.synap.client.wire.WireValue;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;

/**
 * A client of a Synap server. Thread-safe. A program needs only one, because all calls share its connection.
 *
 * <p>Every method returns at once, unless too many calls wait to be sent ({@link ClientOptions#blockMax}). The returned
 * stage completes on the client's own thread, which must not be blocked: use {@code thenApplyAsync} and the like for
 * slow work. A blocking call on the client's thread fails with WOULD_BLOCK.
 */
public final class SynapClient implements AutoCloseable {
    /** Keeps a deadline within the range of {@link System#nanoTime}. */
    private static final long WAIT_MILLIS_MAX = Duration.ofDays(36_500).toMillis();

    private final Caller caller;
    private final Executor executor;
    private final JobCallLimits jobCallLimits;

    private SynapClient(Transport transport, ClientOptions options) {
        this.caller = new Caller(
                ObservedTransport.around(transport, options.observers()), options.deadline(), options.observers());
        this.executor = options.executor();
        this.jobCallLimits = new JobCallLimits(options.callsInFlightMax());
    }

    private SynapClient(Caller caller, SynapClient original) {
        this.caller = caller;
        this.executor = original.executor;
        this.jobCallLimits = original.jobCallLimits;
    }

    /** Connects to a server on this machine, at the default port. The client connects in the background. */
    public static SynapClient connect() {
        return connect(new ClientOptions());
    }

    /** Connects to the server at {@code host:port}, or to the first of several that answers. */
    public static SynapClient connect(String... endpoints) {
        ClientOptions options = new ClientOptions();
        for (String endpoint : endpoints) {
            options.endpoint(endpoint);
        }
        return connect(options);
    }

    public static SynapClient connect(ClientOptions options) {
        return over(new WebSocketTransport(options.webSocket(), options.deadline(), options.observers()), options);
    }

    /**
     * A client over another transport, for example to a server in the same process. The transport is closed with the
     * client.
     */
    public static SynapClient over(Transport transport, ClientOptions options) {
        return new SynapClient(
                Objects.requireNonNull(transport, "transport"), Objects.requireNonNull(options, "options"));
    }

    /** Returns a view of this client with a different call deadline. Closing either closes both. */
    public SynapClient within(Duration deadline) {
        return new SynapClient(caller.within(ClientOptions.requirePositive("deadline", deadline)), this);
    }

    /**
     * The same client with another durability of writes, which then take longer. Closing one of them closes both.
     *
     * <pre>{@code
     * SynapClient safe = client.durable(Durability.replicas(1, Duration.ofSeconds(1)));
     * }</pre>
     */
    public SynapClient durable(Durability durability) {
        return new SynapClient(caller.durable(Objects.requireNonNull(durability, "durability")), this);
    }

    /** Returns the key-value API for string values. */
    public Kv<String> kv() {
        return kv(Codec.text());
    }

    /** Returns the key-value API for values of the codec's type. */
    public <V> Kv<V> kv(Codec<V> codec) {
        return new Kv<>(caller, executor, codec);
    }

    /** Returns the room (event stream) API for string data. */
    public Rooms<String> rooms() {
        return rooms(Codec.text());
    }

    /** Returns the room (event stream) API for data of the codec's type. */
    public <T> Rooms<T> rooms(Codec<T> codec) {
        return new Rooms<>(caller, executor, codec);
    }

    /** Returns the partitioned topic API for string data. */
    public Topics<String> topics() {
        return topics(Codec.text());
    }

    /** Returns the partitioned topic API for data of the codec's type. */
    public <T> Topics<T> topics(Codec<T> codec) {
        return new Topics<>(caller, executor, codec);
    }

    /** Exclusive consumer groups, which read topics and rooms. */
    public Groups groups() {
        return new Groups(caller);
    }

    /** Returns the pub/sub API for string messages. */
    public PubSub<String> pubsub() {
        return pubsub(Codec.text());
    }

    /** Returns the pub/sub API for messages of the codec's type. */
    public <T> PubSub<T> pubsub(Codec<T> codec) {
        return new PubSub<>(caller, executor, codec);
    }

    /** Returns the presence API, which tracks the members of rooms. */
    public Presence presence() {
        return new Presence(caller, executor);
    }

    /** Returns the hash API for values of the codec's type. */
    public <V> Hashes<V> hashes(Codec<V> codec) {
        return new Hashes<>(caller, codec);
    }

    /** Returns the list API for elements of the codec's type. */
    public <V> Lists<V> lists(Codec<V> codec) {
        return new Lists<>(caller, codec);
    }

    /** Returns the set API for members of the codec's type. */
    public <V> Sets<V> sets(Codec<V> codec) {
        return new Sets<>(caller, codec);
    }

    /** Returns the sorted set API for members of the codec's type. */
    public <V> SortedSets<V> sortedSets(Codec<V> codec) {
        return new SortedSets<>(caller, codec);
    }

    /** Returns the bitmap API. */
    public Bitmaps bitmaps() {
        return new Bitmaps(caller);
    }

    /** Returns the HyperLogLog API for elements of the codec's type. */
    public <V> HyperLogLogs<V> hyperLogLogs(Codec<V> codec) {
        return new HyperLogLogs<>(caller, codec);
    }

    /** Returns the geospatial API for members of the codec's type. */
    public <V> Places<V> places(Codec<V> codec) {
        return new Places<>(caller, codec);
    }

    /** Scripts, and any data command of the Redis protocol. */
    public RedisCalls redis() {
        return new RedisCalls(caller);
    }

    /** Rate limiters that several programs share. */
    public Limits limits() {
        return new Limits(caller);
    }

    /** The change feed: every change of the server's data. */
    public Changes changes() {
        return new Changes(caller, executor);
    }

    /** Returns the log analysis API. */
    public Logs logs() {
        return new Logs(caller, executor);
    }

    /** Returns the queue API for string messages. */
    public Queues<String> queues() {
        return queues(Codec.text());
    }

    /** Returns the queue API for messages of the codec's type. */
    public <T> Queues<T> queues(Codec<T> codec) {
        return new Queues<>(caller, executor, codec);
    }

    /** Returns the job API whose payloads and results are JSON documents as text. */
    public Jobs<String, String> jobs() {
        return jobs(Codec.text());
    }

    /** Returns the job API for payloads of the codec's type, which must encode JSON. Results are JSON documents as text. */
    public <P> Jobs<P, String> jobs(Codec<P> payloads) {
        return jobs(payloads, Codec.text());
    }

    /** Returns the job API for payloads and results of the codecs' types. Both must encode JSON. */
    public <P, R> Jobs<P, R> jobs(Codec<P> payloads, Codec<R> results) {
        return new Jobs<>(caller, executor, jobCallLimits, payloads, results);
    }

    /** Starts to collect the steps of a transaction, which the server executes all or not at all. */
    public Transaction transaction() {
        return new Transaction(caller, executor);
    }

    /**
     * Executes any command of the server, for commands that have no method in this client. A {@code wait_ms} argument
     * (long polling) counts against the deadline. Cancelling the stage ends that wait; a result that arrives
     * nevertheless is dropped with a warning. The server refuses an argument that it does not know.
     */
    public CompletionStage<Value> command(String name, Arguments arguments) {
        Command command = Command.once(name);
        if (!(arguments.get("wait_ms") instanceof Value.Whole millis && millis.value() > 0)) {
            return caller.call(command, arguments);
        }
        Duration wait = Duration.ofMillis(Math.min(millis.value(), WAIT_MILLIS_MAX));
        // take() sends a long-polling call and adds the wait to the deadline, so the wait is subtracted here. Its last
        // argument would restore the items of a late result; throwing there logs the warning.
        Caller adjustedCaller = caller.within(caller.deadline().minus(wait));
        return adjustedCaller.take(command, arguments, wait, WireValue::tree, ignored -> {
            throw new IllegalStateException("the client cannot undo a command that it does not know");
        });
    }

    /**
     * Opens any subscription of the server, for those that have no method in this client. Each time the subscription is
     * opened, the server's answer is published as an event of type "opened".
     *
     * @param name for example "kv.watch"
     */
    public Flow.Publisher<WireEvent> events(String name, Arguments arguments) {
        return new LivePublisher<>(
                caller.transport(),
                executor,
                Command.repeatable(name),
                arguments,
                LivePublisher.BUFFER_EVENTS,
                PlainEvents.INSTANCE);
    }

    /**
     * Calls the token function, and logs in with its result on the open connection. Calls after the completion have its
     * grants.
     *
     * @throws IllegalStateException if the client has no token function
     */
    public CompletionStage<Void> renewToken() {
        return caller.transport().renewToken(caller.deadline());
    }

    /** The failure that the client is retrying: of its connection, a token renewal or a subscription. */
    public Optional<SynapClientException> outage() {
        return caller.transport().outage();
    }

    /** Whether the client is connected at the moment. Calls can be made in any case: they wait for a connection. */
    public boolean isConnected() {
        return caller.transport().isConnected();
    }

    /**
     * Accepts no more calls, waits until earlier calls are sent and answered, and closes the connection. Calls that are
     * not answered within {@link ClientOptions#closeMax} fail with CLIENT_CLOSED, as do calls that wait at the server
     * for data. All subscriptions and workers end, and no longer keep the JVM alive.
     */
    @Override
    public void close() {
        caller.transport().close();
    }
}
