package io.synap.client.transaction;

import io.synap.client.codec.Codec;
import io.synap.client.collection.Bitmaps;
import io.synap.client.collection.Hashes;
import io.synap.client.collection.HyperLogLogs;
import io.synap.client.collection.Lists;
import io.synap.client.collection.Places;
import io.synap.client.collection.RedisCalls;
import io.synap.client.collection.Sets;
import io.synap.client.collection.SortedSets;
import io.synap.client.error.ClientFault;
import io.synap.client.error.SynapClientException;
import io.synap.client.job.JobSteps;
import io.synap.client.kv.Kv;
import io.synap.client.limit.Limits;
import io.synap.client.pubsub.PubSub;
import io.synap.client.queue.Delivery;
import io.synap.client.queue.Queues;
import io.synap.client.room.Groups;
import io.synap.client.room.RoomEvent;
import io.synap.client.room.Rooms;
import io.synap.client.room.Topics;
import io.synap.client.transport.Caller;
import io.synap.client.transport.Command;
import io.synap.client.transport.TransactionOutcome;
import io.synap.client.transport.TransactionParticipant.OffsetCommit;
import io.synap.client.transport.TransactionParticipant.Step;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.wire.TransactionSteps;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Collects steps, and has the server execute all of them or none. Not thread-safe; it is committed once.
 *
 * <p>The families are those of the client, but their methods only add a step. Their stages complete with the commit.
 * The server refuses a command that cannot be a step, such as a receive, with NOT_SUPPORTED.
 *
 * {@snippet :
 * var transaction = client.transaction();
 * transaction.require(Condition.key("seat:7").isAbsent());
 * transaction.kv().set("seat:7", "ada");
 * var sold = transaction.kv().increment("sold");
 * transaction.commitAndWait();
 * System.out.println(sold.toCompletableFuture().join());
 * }
 */
public final class Transaction {
    private static final Command RUN = Command.inSession("transaction.run");

    private final Caller caller;
    private final Executor executor;
    private final TransactionOutcome outcome = new TransactionOutcome();
    private final StepRecorder recorder;
    private final Caller stepCaller;
    private final Map<String, Long> watchedVersions = new LinkedHashMap<>();
    private final Map<String, Long> watchedOffsets = new LinkedHashMap<>();
    private final Map<String, List<String>> watchedReceipts = new LinkedHashMap<>();
    private @Nullable OffsetCommit offsetCommit;

    public Transaction(Caller caller, Executor executor) {
        this.caller = caller;
        this.executor = executor;
        this.recorder =
                new StepRecorder(step -> caller.participants().forEach(worker -> worker.stepAdded(step, outcome)));
        this.stepCaller = new Caller(recorder, caller.deadline(), List.of());
    }

    public Kv<String> kv() {
        return kv(Codec.text());
    }

    public <V> Kv<V> kv(Codec<V> codec) {
        return new Kv<>(stepCaller, executor, codec);
    }

    public <V> Hashes<V> hashes(Codec<V> codec) {
        return new Hashes<>(stepCaller, codec);
    }

    public <V> Lists<V> lists(Codec<V> codec) {
        return new Lists<>(stepCaller, codec);
    }

    public <V> Sets<V> sets(Codec<V> codec) {
        return new Sets<>(stepCaller, codec);
    }

    public <V> SortedSets<V> sortedSets(Codec<V> codec) {
        return new SortedSets<>(stepCaller, codec);
    }

    public <V> HyperLogLogs<V> hyperLogLogs(Codec<V> codec) {
        return new HyperLogLogs<>(stepCaller, codec);
    }

    public <V> Places<V> places(Codec<V> codec) {
        return new Places<>(stepCaller, codec);
    }

    public Queues<String> queues() {
        return queues(Codec.text());
    }

    public <V> Queues<V> queues(Codec<V> codec) {
        return new Queues<>(stepCaller, executor, codec);
    }

    /** The steps on jobs whose payloads and results are JSON documents as text. */
    public JobSteps<String, String> jobs() {
        return jobs(Codec.text());
    }

    /** The steps on jobs with payloads of the codec's type. Results are JSON documents as text. */
    public <P> JobSteps<P, String> jobs(Codec<P> payloads) {
        return jobs(payloads, Codec.text());
    }

    /** The steps on jobs with payloads and results of the codecs' types. Both must encode JSON. */
    public <P, R> JobSteps<P, R> jobs(Codec<P> payloads, Codec<R> results) {
        return new JobSteps<>(stepCaller, payloads, results);
    }

    public Rooms<String> rooms() {
        return rooms(Codec.text());
    }

    public <V> Rooms<V> rooms(Codec<V> codec) {
        return new Rooms<>(stepCaller, executor, codec);
    }

    public Topics<String> topics() {
        return topics(Codec.text());
    }

    public <V> Topics<V> topics(Codec<V> codec) {
        return new Topics<>(stepCaller, executor, codec);
    }

    public PubSub<String> pubsub() {
        return pubsub(Codec.text());
    }

    public <V> PubSub<V> pubsub(Codec<V> codec) {
        return new PubSub<>(stepCaller, executor, codec);
    }

    public Groups groups() {
        return new Groups(stepCaller);
    }

    public Bitmaps bitmaps() {
        return new Bitmaps(stepCaller);
    }

    public Limits limits() {
        return new Limits(stepCaller);
    }

    public RedisCalls redis() {
        return new RedisCalls(stepCaller);
    }

    /** Adds any command that can be a step. */
    public CompletionStage<Value> command(String name, Arguments arguments) {
        return stepCaller.call(Command.once(name), arguments);
    }

    /** Aborts the transaction unless the condition holds after the earlier steps. */
    public void require(Condition condition) {
        recorder.add(TransactionSteps.REQUIRE, condition.arguments());
    }

    /** The key must have this version before the first step; 0 means absent. */
    public void watch(String key, long version) {
        recorder.ensureOpen();
        watchedVersions.put(key, version);
    }

    /** The next event of the room must have this offset before the first step. */
    public void watchRoom(String room, long nextOffset) {
        recorder.ensureOpen();
        watchedOffsets.put(room, nextOffset);
    }

    /** The message must still be leased with this receipt. */
    public void watchDelivery(Delivery<?> delivery) {
        recorder.ensureOpen();
        watchedReceipts
                .computeIfAbsent(delivery.queue(), queue -> new ArrayList<>())
                .add(delivery.receipt());
    }

    /**
     * In the handler of an ordered worker: commits the offset after its event, unless another member has.
     *
     * @throws SynapClientException STALE_GENERATION if no ordered worker of this client is handling the event
     */
    public void commitOffset(RoomEvent<?> event) {
        recorder.ensureOpen();
        if (offsetCommit != null) {
            throw new IllegalStateException("a transaction commits the offset of one event");
        }
        offsetCommit = caller.participants().stream()
                .flatMap(worker -> worker.offsetCommit(event, outcome).stream())
                .findFirst()
                .orElseThrow(() -> SynapClientException.ofServer(
                        ErrorCode.STALE_GENERATION.name(), "no ordered worker of this client has " + event.id()));
    }

    /**
     * Sends the transaction. The stage completes after those of the steps. It fails with TRANSACTION_ABORTED and a
     * {@link SynapClientException#failedCondition}, or with the error of a {@link SynapClientException#failedStep}.
     */
    public CompletionStage<Void> commit() {
        List<Step> steps = recorder.end();
        CompletionStage<?> response =
                offsetCommit == null ? send(steps, List.of()) : offsetCommit.run(last -> send(steps, last));
        CompletableFuture<Void> committed = outcome.markSent();
        var unused = response.whenComplete((done, failure) -> {
            if (failure == null) {
                outcome.end(null);
                committed.complete(null);
                return;
            }
            SynapClientException reason = Caller.cause(failure) instanceof SynapClientException known
                    ? TransactionReply.explain(known)
                    : SynapClientException.of(ClientFault.PROTOCOL_BROKEN, failure.toString(), failure);
            outcome.end(reason);
            recorder.fail(reason);
            committed.completeExceptionally(reason);
        });
        return committed;
    }

    /** The blocking version of {@link #commit}. */
    public void commitAndWait() {
        Caller.await(commit());
    }

    private CompletionStage<?> send(List<Step> firstSteps, List<Step> lastSteps) {
        List<Step> steps = new ArrayList<>(firstSteps);
        steps.addAll(lastSteps);
        // A server without rollback knows no condition, so it refuses a transaction that has one.
        if (steps.stream().noneMatch(step -> step.command().equals(TransactionSteps.REQUIRE))) {
            steps.add(new Step(TransactionSteps.REQUIRE, Arguments.none()));
        }
        return caller.call(RUN, request(steps), payload -> {
                    List<Value> results = TransactionReply.results(payload);
                    caller.participants().forEach(worker -> worker.committed(steps));
                    return results;
                })
                .thenAccept(recorder::answer);
    }

    private Arguments request(List<Step> steps) {
        List<Arguments> commands = steps.stream()
                .map(step -> Arguments.none().text("command", step.command()).object("payload", step.arguments()))
                .toList();
        Arguments receipts = Arguments.none();
        watchedReceipts.forEach(receipts::texts);
        return Arguments.none()
                .objects("commands", commands)
                .object("watch", integers(watchedVersions))
                .object("watch_rooms", integers(watchedOffsets))
                .object("watch_receipts", receipts)
                .flag("protobuf_results", true);
    }

    private static Arguments integers(Map<String, Long> values) {
        Arguments members = Arguments.none();
        values.forEach(members::integer);
        return members;
    }
}
