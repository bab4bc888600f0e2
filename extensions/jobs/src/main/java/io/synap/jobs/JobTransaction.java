package io.synap.jobs;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The changes of one {@code transaction.run}, which {@link JobStore.Contents#tryCommit} executes. Confined to one
 * thread.
 *
 * <p>The steps are: store the items, acknowledge, remove runs, publish. Publishing is last, because nothing is written
 * after a message that its queue refuses. The receipts are watched, so an acknowledgement cannot be refused.
 */
final class JobTransaction {
    /**
     * The reply of an executed transaction.
     *
     * @param lastOffset the offset of the last item
     */
    record Outcome(long lastOffset, boolean hasRemoved, List<JsonNode> publishResponses) {}

    private final List<JobStore.Item> items = new ArrayList<>();
    private final Map<String, List<String>> receiptsByQueue = new LinkedHashMap<>();
    private final List<JobRun> removedRuns = new ArrayList<>();
    private final List<List<UnpublishedJob>> publishes = new ArrayList<>();

    /** A transaction needs at least one item. */
    JobTransaction put(JobStore.Item item) {
        items.add(item);
        return this;
    }

    void acknowledge(JobType type, String receipt) {
        receiptsByQueue.computeIfAbsent(type.queue(), _ -> new ArrayList<>()).add(receipt);
    }

    /** Removes stored runs with their results. The transaction must not store them too. */
    void remove(List<JobRun> runs) {
        removedRuns.addAll(runs);
    }

    /** Stores the runs of one type's jobs, and publishes their messages. The queue accepts all of them or none. */
    void publish(List<UnpublishedJob> jobs) {
        jobs.forEach(job -> items.add(job.run()));
        publishes.add(jobs);
    }

    List<JobStore.Item> items() {
        return items;
    }

    List<JobRun> removedRuns() {
        return removedRuns;
    }

    /**
     * @param events the encoded {@link #items}
     * @param removedStreamIds the events of the {@link #removedRuns}
     * @param nextOffset the offset that the room must still have
     */
    Arguments toArguments(List<Arguments> events, List<String> removedStreamIds, long nextOffset) {
        List<Arguments> steps = new ArrayList<>();
        steps.add(step(
                "stream.mpublish", Arguments.none().text("room", JobStore.ROOM).objects("events", events)));
        Arguments watchedReceipts = Arguments.none();
        receiptsByQueue.forEach((queue, receipts) -> {
            watchedReceipts.texts(queue, receipts);
            steps.add(step("queue.ack", Arguments.none().text("queue", queue).texts("receipts", receipts)));
        });
        if (!removedRuns.isEmpty()) {
            // Only the Redis form of this command removes many events in one operation.
            List<String> command = Stream.concat(Stream.of("XDEL", JobStore.ROOM), removedStreamIds.stream())
                    .toList();
            steps.add(step("redis.call", Arguments.none().texts("args", command)));
        }
        for (List<UnpublishedJob> jobs : publishes) {
            steps.add(step(
                    "queue.mpublish",
                    Arguments.none()
                            .text("queue", JobType.queue(jobs.getFirst().run().type()))
                            .objects(
                                    "messages",
                                    jobs.stream().map(UnpublishedJob::message).toList())));
        }
        return Arguments.none()
                .objects("commands", steps)
                .object("watch_rooms", Arguments.none().integer(JobStore.ROOM, nextOffset))
                .object("watch_receipts", watchedReceipts);
    }

    private static Arguments step(String command, Arguments payload) {
        return Arguments.none().text("command", command).object("payload", payload);
    }

    /**
     * Reads the reply; empty if the transaction has aborted.
     *
     * @throws SynapException the refusal of the items, or DURABILITY_UNKNOWN if only some steps may have written
     */
    Optional<Outcome> outcomeOf(Value reply) {
        // The reply is JSON text. Each access through Value would parse it again.
        JsonNode steps = SnakeCaseJson.read(reply.bytes(), JsonNode.class).path("results");
        if (!steps.isArray()) {
            return Optional.empty();
        }
        List<JsonNode> results = steps.valueStream().toList();
        JsonNode events = results.getFirst().path("events");
        if (!events.isArray()) {
            SynapException error = errorOf(results.getFirst()).orElseThrow();
            // Only these errors keep the later steps from writing.
            throw error.code().isCapacityRefusal() ? error : partlyExecuted(error);
        }
        int afterAcks = 1 + receiptsByQueue.size();
        for (JsonNode ack : results.subList(1, afterAcks)) {
            errorOf(ack).ifPresent(error -> {
                throw partlyExecuted(error);
            });
        }
        return Optional.of(new Outcome(
                events.path(events.size() - 1).required("offset").asLong(),
                !removedRuns.isEmpty() && errorOf(results.get(afterAcks)).isEmpty(),
                results.subList(results.size() - publishes.size(), results.size())));
    }

    private static SynapException partlyExecuted(SynapException cause) {
        return new SynapException(
                ErrorCode.DURABILITY_UNKNOWN,
                "the request may have been executed, in whole or in part: " + cause.getMessage());
    }

    /** Returns the error of a step; empty if it has succeeded. */
    private static Optional<SynapException> errorOf(JsonNode result) {
        String message = result.path("error").asText();
        return Optional.ofNullable(result.path("code").textValue())
                .map(code -> new SynapException(ErrorCode.valueOf(code), message));
    }

    /** Returns the message ids of a {@link #publish}; none if the queue has refused the messages. */
    static List<Long> messageIdsOf(JsonNode publishResponse) {
        JsonNode messages = publishResponse.path("messages");
        return messages.valueStream()
                .map(message -> message.required("message_id").asLong())
                .toList();
    }
}
