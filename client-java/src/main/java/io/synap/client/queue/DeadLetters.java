package io.synap.client.queue;

import io.synap.client.codec.Codec;
import io.synap.client.transport.Caller;
import io.synap.client.transport.Command;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.WireValue;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * Dead letters: messages of a queue that could not be processed. Immutable and thread-safe.
 *
 * {@snippet :
 * BlockingDeadLetters<String> letters = client.queues().deadLetters().blocking();
 * DeadLetterFilter timeouts = DeadLetterFilter.all().errorContains("timeout");
 * letters.list("mail", timeouts, 100, Optional.empty())
 *         .letters()
 *         .forEach(letter -> System.out.println(letter.messageId() + " " + letter.lastError().orElse("")));
 * letters.redrive("mail", timeouts, RedriveOptions.none().ratePerSecond(50));
 * }
 */
public final class DeadLetters<T> {
    /** After a lost connection, "repeatable" and "idempotent" commands are resent, and "once" commands are not. */
    private static final Command LIST = Command.repeatable("queue.dead");

    private static final Command GET = Command.repeatable("queue.deadget");
    private static final Command REDRIVE = Command.once("queue.redrive");
    private static final Command REDRIVE_STATE = Command.repeatable("queue.redrivestate");
    private static final Command REDRIVE_STOP = Command.idempotent("queue.redrivestop");
    static final Command REMOVE = Command.once("queue.remove");
    private static final Command PURGE = Command.once("queue.purge");

    private final Caller caller;
    private final Codec<T> codec;

    DeadLetters(Caller caller, Codec<T> codec) {
        this.caller = caller;
        this.codec = codec;
    }

    /** The blocking version. */
    public BlockingDeadLetters<T> blocking() {
        caller.ensureNoTransaction("a blocking call");
        return new BlockingDeadLetters<>(this);
    }

    /** Lists matching dead letters, oldest first. */
    public CompletionStage<DeadLetterPage> list(
            String queue, DeadLetterFilter filter, int limit, Optional<String> cursor) {
        ClientQueueArgumentChecks.requireInRange("limit", limit, 1, Integer.MAX_VALUE);
        Arguments arguments = filter.writeTo(queueArguments(queue)).integer("limit", limit);
        cursor.ifPresent(from -> arguments.text("cursor", from));
        return caller.call(LIST, arguments, DeadLetters::page);
    }

    private static DeadLetterPage page(WireValue payload) {
        MessagePage page = MessagePage.of(payload.tree());
        return new DeadLetterPage(page.messages(), page.cursor());
    }

    /**
     * Returns a dead letter with its payload and its history. Fails with MESSAGE_NOT_FOUND if it does not exist or is
     * not a dead letter.
     */
    public CompletionStage<MessageDetail<T>> get(String queue, long messageId) {
        return caller.call(
                GET,
                queueArguments(queue)
                        .text("message_id", Long.toString(messageId))
                        .text("type", ReceivedMessage.PAYLOAD_ENCODING),
                payload -> MessageDetail.of(payload.tree(), codec));
    }

    /** Returns the specified dead letters to their queue. The result lists the ids that the server refused. */
    public CompletionStage<Settlement> redrive(String queue, Collection<Long> messageIds) {
        return caller.call(REDRIVE, queueArguments(queue, messageIds), QueueResponseDecoder.SETTLEMENT);
    }

    /**
     * Publishes matching dead letters again. If there are many, or the rate is limited, the server continues in the
     * background; {@link #redriveState} returns the progress. It stops when half of the published messages become dead
     * letters again.
     */
    public CompletionStage<RedriveState> redrive(String queue, DeadLetterFilter filter, RedriveOptions options) {
        return caller.call(
                REDRIVE,
                options.writeTo(filter.writeTo(queueArguments(queue))),
                payload -> RedriveState.of(payload.tree()));
    }

    public CompletionStage<RedriveState> redriveState(String queue) {
        return caller.call(REDRIVE_STATE, queueArguments(queue), payload -> RedriveState.of(payload.tree()));
    }

    /**
     * Stops a redrive that {@link #redrive(String, DeadLetterFilter, RedriveOptions)} started; returns whether there
     * was one.
     */
    public CompletionStage<Boolean> stopRedrive(String queue) {
        return caller.call(REDRIVE_STOP, queueArguments(queue), QueueResponseDecoder.flag("stopped"));
    }

    /**
     * Removes dead letters by their ids. A message that is not a dead letter, for example because it was redriven
     * meanwhile, stays, and the result lists it with MESSAGE_NOT_FOUND.
     */
    public CompletionStage<Settlement> discard(String queue, Collection<Long> messageIds) {
        return caller.call(
                REMOVE, queueArguments(queue).texts("dead_ids", idTexts(messageIds)), QueueResponseDecoder.SETTLEMENT);
    }

    /** Removes all dead letters of a queue; returns how many. */
    public CompletionStage<Long> purge(String queue) {
        return caller.call(
                PURGE,
                queueArguments(queue).text("scope", PurgeScope.DEAD.text()),
                QueueResponseDecoder.number("purged"));
    }

    private static Arguments queueArguments(String queue) {
        return Arguments.none().text("queue", ClientQueueArgumentChecks.requireNonEmpty("queue", queue));
    }

    static Arguments queueArguments(String queue, Collection<Long> messageIds) {
        return queueArguments(queue).texts("ids", idTexts(messageIds));
    }

    private static List<String> idTexts(Collection<Long> messageIds) {
        if (messageIds.isEmpty()) {
            throw new IllegalArgumentException("the list of message ids is empty");
        }
        return messageIds.stream().map(Object::toString).toList();
    }
}
