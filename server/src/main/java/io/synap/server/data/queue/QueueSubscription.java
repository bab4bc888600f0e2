package io.synap.server.data.queue;

import io.netty.util.concurrent.Future;
import io.synap.engine.family.DataTypeStore;
import io.synap.engine.queue.Queue;
import io.synap.engine.queue.QueueMessageBlock;
import io.synap.engine.queue.QueueMessageState;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.QueueOperationCodec;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandHandler;
import io.synap.server.core.dispatch.SubscriptionHandle;
import io.synap.server.core.dispatch.SubscriptionSink;
import io.synap.server.core.dispatch.WalFullException;
import io.synap.server.core.limit.RetainedHeapLimit;
import io.synap.server.core.node.BlockedClientRegistry;
import io.synap.server.core.node.ConnectedConsumer;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.node.ShardBusyException;
import io.synap.server.core.node.UnackedDeliveryTracker;
import io.synap.server.core.node.UnackedDeliveryTracker.Delivery;
import io.synap.server.core.socket.EventLoopTimeSlices;
import io.synap.server.core.topology.ShardMoveNotifier;
import io.synap.server.core.topology.ShardNotServedException;
import io.synap.server.core.value.ResultEncoder;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A push consumer, which receives the messages of a queue as they arrive. Confined to its event loop.
 *
 * <p>All waiting consumers of a queue form a FIFO wait queue. A subscription is in the wait queue while it can take
 * messages, and moves to the tail with each delivery, so consumers are served round-robin. It leaves the wait queue, as
 * backpressure, while:
 *
 * <ul>
 *   <li>the client has {@code prefetch} unacknowledged messages,
 *   <li>the client does not read from its connection, or
 *   <li>the operation log is full.
 * </ul>
 *
 * <p>{@link UnackedDeliveryTracker} reports acknowledgements, which resume the subscription. It does not report expired
 * leases, so the subscription checks the queue at the earliest lease deadline.
 *
 * <p>The subscription ends with an error if the queue is deleted or its shard migrates. Closing requeues the
 * unacknowledged messages. If that fails, they are requeued when their leases expire.
 */
final class QueueSubscription implements SubscriptionHandle {
    private static final Logger LOG = LoggerFactory.getLogger(QueueSubscription.class);
    /** Maximum number of messages in one event loop iteration if no other consumer waits. */
    private static final int SOLE_CONSUMER_MESSAGES_MAX = 64;
    /** The prefetch limit while the heap is full, because each unacknowledged message uses heap. */
    private static final int FULL_HEAP_PREFETCH = 10;

    /** The number of deliveries that are checked or requeued in one acquisition of the shard's lock. */
    private static final int DELIVERIES_PER_SLICE = 256;
    /** Minimum time between two checks for expired leases. */
    private static final long LEASE_CHECK_MILLIS_MIN = 100;

    /**
     * The arguments of the subscription.
     *
     * @param prefetch maximum number of unacknowledged messages
     * @param batch maximum number of messages in a frame
     * @param leaseMillis 0 for the queue's setting
     */
    record Options(
            Bytes queue,
            Bytes consumer,
            int prefetch,
            int batch,
            long leaseMillis,
            boolean noAck,
            QueueDeliveryEvent.Form form) {}

    private final QueueSubscriptionSource source;
    private final Options options;
    private final SubscriptionSink sink;
    private final byte[] queue;
    private final int shard;
    private final UnackedDeliveryTracker.Holder unacknowledged;
    private final ShardMoveNotifier.Watch migrationWatch;

    /** This subscription's entry in the wait queue; null while it is not in the wait queue. */
    private BlockedClientRegistry.@Nullable Waiter queuedWaiter;
    /** The next check for expired leases, due at {@link #leaseCheckDueMillis}. */
    private @Nullable Future<?> leaseCheck;

    private long leaseCheckDueMillis;
    private boolean pausedForLogSpace;
    private boolean closed;

    QueueSubscription(QueueSubscriptionSource source, Options options, SubscriptionSink sink) {
        this.source = source;
        this.options = options;
        this.sink = sink;
        queue = options.queue.toArray();
        shard = HashSlots.shardOf(queue);
        unacknowledged = access().deliveries()
                .open(
                        queue,
                        new ConnectedConsumer(options.consumer, access().now(), options.prefetch),
                        sink.loop(),
                        this::resume,
                        this::scheduleLeaseCheck);
        // A subscription that is not waiting for messages must also learn that its shard has moved.
        // Its messages stay leased, so the client can still acknowledge them.
        migrationWatch = access().groups()
                .moveNotifier()
                .add(
                        1L << shard,
                        sink.loop(),
                        movedShard -> closeWithError(ShardNotServedException.moving(movedShard)));
    }

    private ShardAccessor access() {
        return source.adapter().queueService().access();
    }

    @Override
    public void describe(ResultEncoder out) {
        source.describe(options, out);
    }

    /**
     * Resolves the shorthand commands {@code ack} and {@code nack}, which act on this subscription's queue; null for
     * other names.
     */
    @Override
    public @Nullable Command command(String shortName) {
        return switch (shortName) {
            case "ack" ->
                new Command(QueueDescriptors.ACK.name(), call -> runOnOwnQueue(call, source.ackHandlers()::ack));
            case "nack" ->
                new Command(QueueDescriptors.NACK.name(), call -> runOnOwnQueue(call, source.ackHandlers()::nack));
            default -> null;
        };
    }

    /** Loads this subscription's queue name into the adapter, and runs an ack or nack handler. */
    private void runOnOwnQueue(CommandCall call, CommandHandler handler) {
        call.setMetricSubject(source.adapter().queue.set(queue));
        handler.handle(call);
    }

    /** Enters the wait queue if the client can take messages. */
    @Override
    public void resume() {
        if (closed || queuedWaiter != null || pausedForLogSpace || deliverableCount() == 0) {
            return;
        }
        try {
            boolean takesTurns = source.hasDeliveryLimit(options);
            BlockedClientRegistry.Waiter waiter =
                    access().waiters().add(DataTypeStore.Kind.QUEUE, List.of(queue), sink.loop(), this::receiveAndSend);
            queuedWaiter = waiter;
            if (takesTurns) {
                waiter.awaitTurn();
            } else {
                waiter.requeue();
            }
        } catch (ShardBusyException e) {
            e.whenFree(sink.loop(), this::resume);
        } catch (SynapException e) {
            closeWithError(e);
        }
    }

    /** The number of messages that the client can take. */
    private int deliverableCount() {
        int prefetch =
                RetainedHeapLimit.isReached() ? Math.min(options.prefetch, FULL_HEAP_PREFETCH) : options.prefetch;
        if (!options.noAck && unacknowledged.isFull(prefetch)) {
            return 0;
        }
        int free = options.noAck ? options.prefetch : prefetch - unacknowledged.count();
        return Math.min(free, sink.capacity());
    }

    private void leaveWaitQueue() {
        BlockedClientRegistry.Waiter waiter = queuedWaiter;
        queuedWaiter = null;
        if (waiter != null) {
            waiter.cancel();
        }
    }

    /**
     * Receives and sends messages; called at the head of the wait queue. Always returns false, so that the waiter stays
     * registered.
     */
    private boolean receiveAndSend() {
        if (closed) {
            return false;
        }
        int capacity = deliverableCount();
        if (capacity == 0) {
            leaveWaitQueue();
            return false;
        }
        try {
            boolean soleConsumer = access().waiters().waiterCount(shard) == 1;
            // Take one frame's worth of messages per round-robin turn. A consumer without batching takes more if it is
            // the shard's only waiter.
            int messagesMax =
                    Math.min(capacity, options.batch > 1 || !soleConsumer ? options.batch : SOLE_CONSUMER_MESSAGES_MAX);
            if (source.receive(options, messagesMax) > 0) {
                sendReceivedMessages();
            }
        } catch (WalFullException e) {
            pauseUntilLogHasSpace();
        } catch (ShardBusyException e) {
            // The waiter handles this exception by retrying.
            throw e;
        } catch (SynapException e) {
            closeWithError(e);
        } catch (RuntimeException e) {
            LOG.error("a subscription to a queue failed", e);
            closeWithError(new SynapException(ErrorCode.INTERNAL));
        }
        return false;
    }

    private void sendReceivedMessages() {
        QueueMessageCopyBuffer messages = source.adapter().receiver().messages();
        if (!options.noAck) {
            for (int i = 0; i < messages.count(); i++) {
                long message = messages.message(i);
                unacknowledged.add(QueueMessageBlock.id(message), QueueMessageBlock.deliveryNumber(message));
            }
            scheduleLeaseCheck(QueueMessageBlock.leaseDeadline(messages.message(0)));
        }
        // Move to the tail before sending, so that a message published in reaction to these goes to the next waiter.
        BlockedClientRegistry.Waiter waiter = queuedWaiter;
        if (waiter != null) {
            waiter.requeue();
        }
        source.send(options, sink);
        messages.clear();
        // The client gets the messages once the log is synced up to the returned position.
        sink.flush(source.endBatch());
    }

    /** Leaves the wait queue while the log is full, since other consumers may not need the log. */
    private void pauseUntilLogHasSpace() {
        leaveWaitQueue();
        pausedForLogSpace = true;
        access().whenLogSpace(() -> sink.loop().execute(() -> {
            pausedForLogSpace = false;
            resume();
        }));
    }

    /** Schedules a check for expired leases, unless there is an earlier one. */
    private void scheduleLeaseCheck(long deadlineMillis) {
        if (closed || (leaseCheck != null && leaseCheckDueMillis <= deadlineMillis)) {
            return;
        }
        if (leaseCheck != null) {
            leaseCheck.cancel(false);
        }
        leaseCheckDueMillis = deadlineMillis;
        long delayMillis = Math.max(LEASE_CHECK_MILLIS_MIN, deadlineMillis - access().now());
        leaseCheck = sink.loop().schedule(this::runLeaseCheck, delayMillis, TimeUnit.MILLISECONDS);
    }

    private void runLeaseCheck() {
        leaseCheck = null;
        if (!closed) {
            access().refreshClockAndBudget();
            removeEndedLeases(unacknowledged.all(), 0, Long.MAX_VALUE);
        }
    }

    /**
     * Checks one slice of the deliveries for ended leases, and schedules the next slice for a later event loop
     * iteration.
     *
     * @param earliestDeadline the earliest lease deadline in the previous slices
     */
    private void removeEndedLeases(List<Delivery> deliveries, int from, long earliestDeadline) {
        if (closed) {
            return;
        }
        int to = Math.min(deliveries.size(), from + DELIVERIES_PER_SLICE);
        long[] deadlines = new long[to - from];
        QueueServiceAdapter adapter = source.adapter();
        try {
            adapter.queueService().withLockedQueue(adapter.queue.set(queue), lockedQueue -> {
                for (int i = from; i < to; i++) {
                    deadlines[i - from] = activeLeaseDeadline(lockedQueue, deliveries.get(i));
                }
            });
        } catch (ShardBusyException e) {
            e.whenFree(sink.loop(), () -> removeEndedLeases(deliveries, from, earliestDeadline));
            return;
        } catch (SynapException e) {
            closeWithError(e);
            return;
        }
        // A read records the log position that must be synced before its result is sent. This result is never sent to a
        // client, so the position is discarded.
        access().discardAwaitedPosition();
        long nextDeadline = earliestDeadline;
        for (int i = from; i < to; i++) {
            if (deadlines[i - from] == 0) {
                unacknowledged.removeExpired(deliveries.get(i));
            } else {
                nextDeadline = Math.min(nextDeadline, deadlines[i - from]);
            }
        }
        if (to < deliveries.size()) {
            long earliestSoFar = nextDeadline;
            EventLoopTimeSlices.scheduleNext(sink.loop(), () -> removeEndedLeases(deliveries, to, earliestSoFar));
        } else if (nextDeadline != Long.MAX_VALUE) {
            scheduleLeaseCheck(nextDeadline);
        }
    }

    /** The deadline of a delivery's lease; 0 if the lease has ended. */
    private static long activeLeaseDeadline(Queue queue, Delivery delivery) {
        long message = queue.findIncludingCancelled(delivery.id());
        boolean leased = message != 0
                && QueueMessageBlock.state(message) == QueueMessageState.LEASED
                && QueueMessageBlock.deliveryNumber(message) == delivery.number();
        return leased ? QueueMessageBlock.leaseDeadline(message) : 0;
    }

    private void closeWithError(SynapException reason) {
        close();
        sink.end(reason);
    }

    @Override
    public void close() {
        if (closed) {
            return;
        }
        closed = true;
        migrationWatch.cancel();
        leaveWaitQueue();
        if (leaseCheck != null) {
            leaseCheck.cancel(false);
        }
        requeueUnacknowledged(unacknowledged.close(), 0);
    }

    /** Returns deliveries to the queue. If the log is full, they return when their leases expire. */
    private void requeueUnacknowledged(List<Delivery> deliveries, int from) {
        if (from >= deliveries.size()) {
            return;
        }
        QueueServiceAdapter adapter = source.adapter();
        QueueService queueService = adapter.queueService();
        int to = Math.min(deliveries.size(), from + DELIVERIES_PER_SLICE);
        try {
            access().refreshClockAndBudget();
            // LOST requeues without counting a failed attempt, and adds a delay if the same message is lost repeatedly.
            queueService.beginNack(adapter.queue.set(queue), QueueOperationCodec.SUBSCRIPTION_LOST, null);
            deliveries
                    .subList(from, to)
                    .forEach(delivery -> queueService.addDelivery(delivery.id(), delivery.number()));
            adapter.ensureLogCapacityForOperation();
            var _ = queueService.executeBatch();
            access().endBatch();
        } catch (ShardBusyException e) {
            e.whenFree(sink.loop(), () -> requeueUnacknowledged(deliveries, from));
            return;
        } catch (WalFullException | SynapException e) {
            LOG.debug(
                    "{} unacknowledged messages return to the queue when their leases expire",
                    deliveries.size() - from);
            return;
        }
        EventLoopTimeSlices.scheduleNext(sink.loop(), () -> requeueUnacknowledged(deliveries, to));
    }
}
