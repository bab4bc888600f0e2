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
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The changes of one {@code transaction.run}, which {@link JobStore.Contents#tryCommit} executes. Confined to one
 * thread.
 *
 * <p>The steps are: store the items, acknowledge, remove runs, and for each publish its messages and then its runs. They
 * are all or nothing. The receipts and the queues are watched, so that a lost lease or a deleted queue is an abort.
 */
final class JobTransaction {
    /** The start of the error of a step. */
    private static final Pattern FAILED_STEP = Pattern.compile("step (\\d+) \\(([^)]+)\\)(?:, item \\d+)?: ");

    private static final String PUBLISH = "queue.mpublish";

    /**
     * The reply of a committed transaction.
     *
     * @param lastOffset the offset of the last of the {@link #items}
     * @param messageIds the ids of the messages of each {@link #publish}
     */
    record Outcome(long lastOffset, List<List<Long>> messageIds) {}

    /** A queue has refused messages, for example because of its byte limit. Nothing has changed. */
    static final class PublishRefusedException extends SynapException {
        private final int publishIndex;

        private PublishRefusedException(int publishIndex, ErrorCode code, String reason) {
            super(code, "the queue has refused the message: " + reason);
            this.publishIndex = publishIndex;
        }

        /** How many calls of {@link #publish} precede the refused one. */
        int publishIndex() {
            return publishIndex;
        }
    }

    private final List<JobStore.Item> items = new ArrayList<>();
    private final Map<String, List<String>> receiptsByQueue = new LinkedHashMap<>();
    private final List<JobRun> removedRuns = new ArrayList<>();
    private final List<List<UnpublishedJob>> publishes = new ArrayList<>();

    /** A transaction needs at least one item or publish. */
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

    /** Publishes the messages of one type's jobs, and stores their runs. The queue accepts all of them or none. */
    void publish(List<UnpublishedJob> jobs) {
        publishes.add(jobs);
    }

    /** Returns the items and the published runs, in the order in which they are stored. */
    List<JobStore.Item> items() {
        return Stream.<JobStore.Item>concat(
                        items.stream(), publishes.stream().flatMap(List::stream).map(UnpublishedJob::run))
                .toList();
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
        if (!items.isEmpty()) {
            steps.add(storeStep(events.subList(0, items.size())));
        }
        receiptsByQueue.forEach((queue, receipts) -> steps.add(
                step("queue.ack", Arguments.none().text("queue", queue).texts("receipts", receipts))));
        if (!removedRuns.isEmpty()) {
            // Only the Redis form of this command removes many events in one operation.
            List<String> command = Stream.concat(Stream.of("XDEL", JobStore.ROOM), removedStreamIds.stream())
                    .toList();
            steps.add(step("redis.call", Arguments.none().texts("args", command)));
        }
        int from = items.size();
        for (List<UnpublishedJob> jobs : publishes) {
            List<Arguments> messages =
                    jobs.stream().map(UnpublishedJob::message).toList();
            steps.add(
                    step(PUBLISH, Arguments.none().text("queue", queueOf(jobs)).objects("messages", messages)));
            steps.add(storeStep(events.subList(from, from + jobs.size())));
            from += jobs.size();
        }
        return Arguments.none()
                .objects("commands", steps)
                .object("watch_rooms", Arguments.none().integer(JobStore.ROOM, nextOffset))
                .object("watch_receipts", watchedReceipts());
    }

    /** A queue that is watched without receipts must exist. */
    private Arguments watchedReceipts() {
        Map<String, List<String>> byQueue = new LinkedHashMap<>(receiptsByQueue);
        publishes.forEach(jobs -> byQueue.putIfAbsent(queueOf(jobs), List.of()));
        Arguments watched = Arguments.none();
        byQueue.forEach(watched::texts);
        return watched;
    }

    private static String queueOf(List<UnpublishedJob> jobs) {
        return JobType.queue(jobs.getFirst().run().type());
    }

    private static Arguments storeStep(List<Arguments> events) {
        return step(
                "stream.mpublish", Arguments.none().text("room", JobStore.ROOM).objects("events", events));
    }

    private static Arguments step(String command, Arguments payload) {
        return Arguments.none().text("command", command).object("payload", payload);
    }

    /** Reads the reply; empty if the transaction has aborted. */
    Optional<Outcome> outcomeOf(Value reply) {
        // The reply is JSON text. Each access through Value would parse it again.
        JsonNode results = SnakeCaseJson.read(reply.bytes(), JsonNode.class).path("results");
        if (!results.isArray()) {
            return Optional.empty();
        }
        JsonNode lastEvents =
                results.get(publishes.isEmpty() ? 0 : results.size() - 1).required("events");
        List<List<Long>> messageIds = IntStream.range(0, publishes.size())
                .mapToObj(index -> results.get(firstPublishStep() + 2 * index)
                        .required("messages")
                        .valueStream()
                        .map(message -> message.required("message_id").asLong())
                        .toList())
                .toList();
        return Optional.of(new Outcome(
                lastEvents.get(lastEvents.size() - 1).required("offset").asLong(), messageIds));
    }

    private int firstPublishStep() {
        return (items.isEmpty() ? 0 : 1) + receiptsByQueue.size() + (removedRuns.isEmpty() ? 0 : 1);
    }

    /** Returns the error of a failed step without the step, which means nothing to a client; empty for any other error. */
    Optional<SynapException> stepErrorOf(SynapException error) {
        String message = String.valueOf(error.getMessage());
        Matcher step = FAILED_STEP.matcher(message);
        if (!step.lookingAt()) {
            return Optional.empty();
        }
        String reason = message.substring(step.end());
        return Optional.of(
                step.group(2).equals(PUBLISH) && !error.code().retryIsSafe()
                        ? new PublishRefusedException(
                                (Integer.parseInt(step.group(1)) - firstPublishStep()) / 2, error.code(), reason)
                        : new SynapException(error.code(), reason));
    }
}
