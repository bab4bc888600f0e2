package io.synap.server.data.queue;

import io.netty.util.concurrent.Future;
import io.synap.engine.family.DataTypeStore;
import io.synap.engine.queue.Queue;
import io.synap.engine.queue.QueueMessageBlock;
import io.synap.engine.queue.QueueMessageState;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.Bytes;
import io.synap.protocol.operation.QueueOperationCodec;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandHandler;
import io.synap.server.core.dispatch.SubscriptionHandle;
import io.synap.server.core.dispatch.SubscriptionSink;
import io.synap.server.core.dispatch.WalFullException;
import io.synap.server.core.limit.RetainedHeapLimit;
import io.synap.server.core.node.BlockedClientRegistry;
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
 * A consumer that receives messages of a queue as they arrive. Confined to its event loop.
 *
 * <p>All waiting consumers of a queue form a wait queue. A subscription is in the wait queue while it can take
 * messages, and moves to the end of the wait queue with each delivery. It leaves the wait queue while the client has
 * {@code prefetch} unacknowledged messages or does not read from its connection. {@link UnackedDeliveryTracker} reports
 * acknowledgements. It does not report leases that expire, so the subscription reads the queue when the next lease
 * should have expired.
 */
final class QueueSubscription implements SubscriptionHandle {
    private static final Logger LOG = LoggerFactory.getLogger(QueueSubscription.class);
    /** Messages of one turn of the event loop if no other consumer waits. */
    private static final int ALONE_MAX = 64;
    /** Unacknowledged messages of a subscription while the heap is full, because each of them takes some. */
    private static final int PREFETCH_OF_FULL_HEAP = 10;

    /** Deliveries that are read or returned while the shard is locked once. */
    private static final int SLICE = 256;
    /** Minimum time between two checks for expired leases. */
    private static final long CHECK_MILLIS_MIN = 100;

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
    private final ShardMoveNotifier.Watch watch;
    private BlockedClientRegistry.@Nullable Waiter queuedWaiter;
    /** The next check for expired leases, at {@link #checkMillis}. */
    private @Nullable Future<?> check;

    private long checkMillis;
    private boolean waitsForLog;
    private boolean closed;

    QueueSubscription(QueueSubscriptionSource source, Options options, SubscriptionSink sink) {
        this.source = source;
        this.options = options;
        this.sink = sink;
        queue = options.queue.toArray();
        shard = HashSlots.shardOf(queue);
        unacknowledged = access().deliveries().open(queue, sink.loop(), this::resume, this::checkAt);
        // A subscription that is not waiting for messages must also learn that its shard has moved.
        // Its messages stay leased, so the client can still acknowledge them.
        watch = access().groups()
                .watches()
                .add(1L << shard, sink.loop(), left -> end(ShardNotServedException.moving(left)));
    }

    private ShardAccessor access() {
        return source.store().commands().access();
    }

    @Override
    public void describe(ResultEncoder out) {
        source.describe(options, out);
    }

    @Override
    public @Nullable Command command(String shortName) {
        return switch (shortName) {
            case "ack" -> new Command(QueueDescriptors.ACK.name(), call -> settle(call, source.settle()::ack));
            case "nack" -> new Command(QueueDescriptors.NACK.name(), call -> settle(call, source.settle()::nack));
            default -> null;
        };
    }

    private void settle(CommandCall call, CommandHandler handler) {
        call.setMetricSubject(source.store().queue.set(queue));
        handler.handle(call);
    }

    /** Enters the wait queue if the client can take messages. */
    @Override
    public void resume() {
        if (closed || queuedWaiter != null || waitsForLog || capacity() == 0) {
            return;
        }
        try {
            if (!source.queueExists(options)) {
                throw new SynapException(ErrorCode.QUEUE_NOT_FOUND);
            }
            BlockedClientRegistry.Waiter waiter =
                    access().waiters().add(DataTypeStore.Kind.QUEUE, List.of(queue), sink.loop(), this::receive);
            queuedWaiter = waiter;
            waiter.requeue();
        } catch (ShardBusyException busy) {
            busy.whenFree(sink.loop(), this::resume);
        } catch (SynapException refused) {
            end(refused);
        }
    }

    /** The number of messages that the client can take. */
    private int capacity() {
        int prefetch =
                RetainedHeapLimit.isReached() ? Math.min(options.prefetch, PREFETCH_OF_FULL_HEAP) : options.prefetch;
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

    /** Receives messages when it is first in the wait queue. Always false: the subscription continues to wait. */
    private boolean receive() {
        if (closed) {
            return false;
        }
        int capacity = capacity();
        if (capacity == 0) {
            leaveWaitQueue();
            return false;
        }
        try {
            boolean alone = access().waiters().count(shard) == 1;
            int most = Math.min(capacity, options.batch > 1 || !alone ? options.batch : ALONE_MAX);
            if (source.receive(options, most) > 0) {
                deliver();
            }
        } catch (WalFullException full) {
            waitForLog();
        } catch (ShardBusyException busy) {
            // The waiter tries again.
            throw busy;
        } catch (SynapException refused) {
            end(refused);
        } catch (RuntimeException fault) {
            LOG.error("a subscription to a queue failed", fault);
            end(new SynapException(ErrorCode.INTERNAL));
        }
        return false;
    }

    private void deliver() {
        QueueMessageCopyBuffer messages = source.store().receiver().messages();
        if (!options.noAck) {
            for (int i = 0; i < messages.count(); i++) {
                long message = messages.message(i);
                unacknowledged.took(QueueMessageBlock.id(message), QueueMessageBlock.deliveryNumber(message));
            }
            checkAt(QueueMessageBlock.leaseDeadline(messages.message(0)));
        }
        // First, so that a message that is published in answer to these goes to the next waiter.
        BlockedClientRegistry.Waiter waiter = queuedWaiter;
        if (waiter != null) {
            waiter.requeue();
        }
        source.send(options, sink);
        messages.clear();
        sink.flush(source.endBatch());
    }

    /** Leaves the wait queue while the log is full, since other consumers may not need the log. */
    private void waitForLog() {
        leaveWaitQueue();
        waitsForLog = true;
        access().whenLogSpace(() -> sink.loop().execute(() -> {
            waitsForLog = false;
            resume();
        }));
    }

    /** Schedules a check for expired leases, unless there is an earlier one. */
    private void checkAt(long millis) {
        if (closed || (check != null && checkMillis <= millis)) {
            return;
        }
        if (check != null) {
            check.cancel(false);
        }
        checkMillis = millis;
        long wait = Math.max(CHECK_MILLIS_MIN, millis - access().now());
        check = sink.loop().schedule(this::checkNow, wait, TimeUnit.MILLISECONDS);
    }

    private void checkNow() {
        check = null;
        if (!closed) {
            access().tick();
            check(unacknowledged.all(), 0, Long.MAX_VALUE);
        }
    }

    /**
     * Checks a slice of the deliveries, and the next slice in another turn of the event loop.
     *
     * @param earliest the first deadline in the slices before
     */
    private void check(List<Delivery> all, int from, long earliest) {
        if (closed) {
            return;
        }
        int to = Math.min(all.size(), from + SLICE);
        long[] deadlines = new long[to - from];
        QueueServiceAdapter store = source.store();
        try {
            store.commands().read(store.queue.set(queue), found -> {
                for (int i = from; i < to; i++) {
                    deadlines[i - from] = deadline(found, all.get(i));
                }
            });
        } catch (ShardBusyException busy) {
            busy.whenFree(sink.loop(), () -> check(all, from, earliest));
            return;
        } catch (SynapException refused) {
            end(refused);
            return;
        }
        // The client is shown nothing of this, so no reply waits for it.
        var _ = access().takeAwaited();
        long first = earliest;
        for (int i = from; i < to; i++) {
            if (deadlines[i - from] == 0) {
                unacknowledged.ended(all.get(i));
            } else {
                first = Math.min(first, deadlines[i - from]);
            }
        }
        if (to < all.size()) {
            long soFar = first;
            EventLoopTimeSlices.next(sink.loop(), () -> check(all, to, soFar));
        } else if (first != Long.MAX_VALUE) {
            checkAt(first);
        }
    }

    /** The deadline of a delivery's lease; 0 if the lease has ended. */
    private static long deadline(Queue queue, Delivery delivery) {
        long message = queue.find(delivery.id());
        boolean leased = message != 0
                && QueueMessageBlock.state(message) == QueueMessageState.LEASED
                && QueueMessageBlock.deliveryNumber(message) == delivery.number();
        return leased ? QueueMessageBlock.leaseDeadline(message) : 0;
    }

    private void end(SynapException reason) {
        close();
        sink.end(reason);
    }

    @Override
    public void close() {
        if (closed) {
            return;
        }
        closed = true;
        watch.cancel();
        leaveWaitQueue();
        if (check != null) {
            check.cancel(false);
        }
        release(unacknowledged.close(), 0);
    }

    /** Returns deliveries to the queue. If the log is full, they return when their leases expire. */
    private void release(List<Delivery> all, int from) {
        if (from >= all.size()) {
            return;
        }
        QueueServiceAdapter store = source.store();
        QueueService commands = store.commands();
        int to = Math.min(all.size(), from + SLICE);
        try {
            access().tick();
            commands.beginNack(store.queue.set(queue), QueueOperationCodec.LOST, null);
            all.subList(from, to).forEach(each -> commands.addDelivery(each.id(), each.number()));
            store.ensureLogCapacityForOperation();
            var _ = commands.settle();
            access().endBatch();
        } catch (ShardBusyException busy) {
            busy.whenFree(sink.loop(), () -> release(all, from));
            return;
        } catch (WalFullException | SynapException refused) {
            LOG.debug("{} unacknowledged messages return to the queue when their leases expire", all.size() - from);
            return;
        }
        EventLoopTimeSlices.next(sink.loop(), () -> release(all, to));
    }
}
