package io.synap.engine.queue;

import io.synap.engine.memory.KeyHash;
import io.synap.engine.retry.RedeliveryBackoff;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.operation.DeathReason;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.oplog.QueueOperation;
import io.synap.protocol.oplog.QueueOperation.ConfigureMode;
import io.synap.protocol.oplog.QueueOperation.PurgeScope;
import io.synap.protocol.oplog.QueueOperation.Receipt;
import io.synap.protocol.oplog.QueueOperationCodec;
import io.synap.protocol.oplog.QueueSetting;
import io.synap.protocol.oplog.ShardControlOperation;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A simple model of a queue, with sorted maps and full iterations. */
final class QueueReferenceModel {
    private static final int DUE_PER_RECEIVE = 256;

    final TreeMap<Long, ReferenceModelMessage> live = new TreeMap<>();
    final TreeMap<Long, ReferenceModelMessage> letters = new TreeMap<>();
    final Map<QueueSetting, Long> settings = new EnumMap<>(QueueSetting.class);
    private final DeduplicationReferenceModel dedup = new DeduplicationReferenceModel();

    private final RateReferenceModel rate = new RateReferenceModel();
    private long nextId = 1;
    private long nextLetter;
    private long deliveryCounter;
    private long putBehind;

    boolean exists;
    long time;
    long sequence;
    boolean applied;

    @Nullable
    ErrorCode rejection;

    long number;
    final List<@Nullable ErrorCode> errors = new ArrayList<>();
    final List<Long> numbers = new ArrayList<>();
    final List<QueueEngineFixture.Received> received = new ArrayList<>();

    void apply(Operation operation, long at) {
        long now = Math.max(at, time);
        applied = false;
        rejection = null;
        number = 0;
        errors.clear();
        numbers.clear();
        received.clear();
        if (operation instanceof QueueOperation.Configure configure) {
            configure(configure);
        } else if (operation instanceof ShardControlOperation.ExpireDueItems advance) {
            number = exists ? advance(advance.itemsMax(), now) : 0;
            applied = number > 0;
        } else if (!exists) {
            rejection = ErrorCode.QUEUE_NOT_FOUND;
        } else {
            execute((QueueOperation) operation, now);
        }
        if (applied) {
            sequence++;
            time = now;
        }
    }

    private void execute(QueueOperation operation, long now) {
        switch (operation) {
            case QueueOperation.Publish publish -> publish(publish, now);
            case QueueOperation.Receive receive -> receive(receive, now);
            case QueueOperation.Ack ack -> settle(ack.receipts(), now, item -> live.remove(item.id));
            case QueueOperation.Nack nack ->
                settle(nack.receipts(), now, item -> ended(item, nack.error(), nack.delayMillis(), now));
            case QueueOperation.Reject reject ->
                settle(reject.receipts(), now, item -> die(item, DeathReason.REJECTED, reject.error(), now));
            case QueueOperation.Extend extend ->
                settle(extend.receipts(), now, item -> item.leaseEnd = now + extend.leaseMillis());
            case QueueOperation.Redrive redrive -> redrive.ids().forEach(id -> redrive(id, now));
            case QueueOperation.Promote promote -> promote.ids().forEach(id -> promote(id, now));
            case QueueOperation.Remove remove -> remove.ids().forEach(id -> remove(id, remove.onlyDead(), now));
            case QueueOperation.Purge purge -> purge(purge.scope(), now);
            case QueueOperation.Delete ignored -> {
                number = (long) live.size() + letters.size();
                applied = true;
                exists = false;
            }
            case QueueOperation.Configure ignored -> throw new AssertionError("done before");
            case QueueOperation.BeginRedrive _,
                    QueueOperation.EndRedrive _,
                    QueueOperation.Complete _,
                    QueueOperation.Annotate _,
                    QueueOperation.Adopt _,
                    QueueOperation.StoreOutcome _ -> throw new AssertionError("not modelled");
        }
    }

    private long setting(QueueSetting setting) {
        return settings.getOrDefault(setting, setting.defaultValue());
    }

    private void configure(QueueOperation.Configure configure) {
        if (exists ? configure.mode() == ConfigureMode.CREATE : configure.mode() == ConfigureMode.UPDATE) {
            rejection = exists ? ErrorCode.QUEUE_EXISTS : ErrorCode.QUEUE_NOT_FOUND;
            return;
        }
        if (!exists) {
            exists = true;
            applied = true;
            number = 1;
            live.clear();
            letters.clear();
            settings.clear();
            dedup.clear();
            rate.configure(0, 1);
            nextLetter = 1;
            deliveryCounter = 0;
        }
        configure.changes().forEach((setting, value) -> {
            applied |= setting(setting) != value;
            settings.put(setting, value);
        });
        rate.configure(setting(QueueSetting.RATE_MAX), setting(QueueSetting.RATE_PERIOD_MILLIS));
    }

    private void publish(QueueOperation.Publish publish, long now) {
        rejection = refuse(publish, now);
        if (rejection != null) {
            return;
        }
        for (QueueOperation.Message message : publish.messages()) {
            long earlier = earlier(message, now);
            errors.add(null);
            if (earlier != 0) {
                numbers.add(-earlier);
                continue;
            }
            ReferenceModelMessage item = item(message, nextId++, now);
            if (message.dedupId().length() > 0 && setting(QueueSetting.DEDUP_WINDOW_MILLIS) > 0) {
                dedup.remember(message.dedupId(), item.id, now + setting(QueueSetting.DEDUP_WINDOW_MILLIS));
            }
            numbers.add(item.id);
            enter(item, message.delayMillis() == 0 ? 0 : now + message.delayMillis(), now);
        }
        while (setting(QueueSetting.OVERFLOW) != 0 && exceedsBounds()) {
            ReferenceModelMessage oldest = live.values().stream()
                    .filter(item -> !item.leased())
                    .findFirst()
                    .orElse(null);
            if (oldest == null) {
                break;
            }
            die(oldest, DeathReason.MAX_LENGTH, Bytes.EMPTY, now);
            settleKeys(now);
        }
        applied = true;
        number = numbers.size();
    }

    private ReferenceModelMessage item(QueueOperation.Message message, long id, long now) {
        int priority = message.priority() >= 0 ? message.priority() : (int) setting(QueueSetting.DEFAULT_PRIORITY);
        long ttl = message.ttlMillis() > 0 ? message.ttlMillis() : setting(QueueSetting.MESSAGE_TTL_MILLIS);
        return new ReferenceModelMessage(id, message, priority, ttl, now);
    }

    private @Nullable ErrorCode refuse(QueueOperation.Publish publish, long now) {
        List<QueueOperation.Message> fresh = publish.messages().stream()
                .filter(message -> earlier(message, now) == 0)
                .toList();
        long bytes = fresh.stream()
                .mapToLong(message -> item(message, 0, now).bytes())
                .sum();
        boolean drops = setting(QueueSetting.OVERFLOW) != 0;
        // A queue that drops its oldest messages can drop all that are not leased.
        List<ReferenceModelMessage> stay =
                live.values().stream().filter(item -> item.leased() || !drops).toList();
        if (fresh.isEmpty() || isWithin(stay.size() + fresh.size(), bytes(stay) + bytes)) {
            return null;
        }
        return isWithin(fresh.size(), bytes) ? ErrorCode.QUEUE_FULL : ErrorCode.MESSAGE_TOO_LARGE;
    }

    private boolean isWithin(long depth, long bytes) {
        long depthMax = setting(QueueSetting.MAX_DEPTH);
        long bytesMax = setting(QueueSetting.MAX_BYTES);
        return (depthMax == 0 || depth <= depthMax) && (bytesMax == 0 || bytes <= bytesMax);
    }

    private boolean exceedsBounds() {
        return !isWithin(live.size(), bytes());
    }

    long bytes() {
        return bytes(live.values());
    }

    private static long bytes(Collection<ReferenceModelMessage> messages) {
        return messages.stream().mapToLong(ReferenceModelMessage::bytes).sum();
    }

    private long earlier(QueueOperation.Message message, long now) {
        return setting(QueueSetting.DEDUP_WINDOW_MILLIS) == 0 ? 0 : dedup.find(message.dedupId(), now);
    }

    private void receive(QueueOperation.Receive receive, long now) {
        long due = endOfTimes(DUE_PER_RECEIVE, now);
        applied = due > 0;
        String consumer = new String(receive.consumer().toArray(), StandardCharsets.UTF_8);
        long room = receive.messagesMax();
        long prefetch = setting(QueueSetting.PREFETCH);
        if (prefetch > 0 && !receive.noAck()) {
            room = Math.min(room, prefetch - inFlight(consumer));
        }
        long lease = receive.leaseMillis() > 0 ? receive.leaseMillis() : setting(QueueSetting.LEASE_MILLIS);
        while (setting(QueueSetting.PAUSED) == 0 && received.size() < room && hasFreeSlot() && rate.allows(now)) {
            ReferenceModelMessage item = next();
            if (item == null) {
                break;
            }
            applied = true;
            if (item.ttlDeadline <= now) {
                if (due++ == DUE_PER_RECEIVE) {
                    break;
                }
                die(item, DeathReason.EXPIRED, Bytes.EMPTY, now);
                settleKeys(now);
                continue;
            }
            deliveryCounter++;
            rate.delivered(now);
            item.delivery++;
            item.count++;
            item.state = QueueMessageState.LEASED;
            item.leaseEnd = now + lease;
            item.consumer = consumer;
            received.add(
                    new QueueEngineFixture.Received(item.id, item.delivery, item.count, item.priority, item.payload()));
            if (receive.noAck()) {
                live.remove(item.id);
                settleKeys(now);
            }
        }
        number = received.size();
    }

    private boolean hasFreeSlot() {
        long most = setting(QueueSetting.IN_FLIGHT_MAX);
        return most == 0
                || live.values().stream().filter(ReferenceModelMessage::leased).count() < most;
    }

    /** Whether waiting receivers have a reason to try. */
    boolean hasReady() {
        return exists
                && setting(QueueSetting.PAUSED) == 0
                && next() != null
                && hasFreeSlot()
                && rate.nextEnd() == Long.MAX_VALUE;
    }

    long oldestReadyMillis() {
        return live.values().stream()
                .filter(item -> item.state == QueueMessageState.READY)
                .mapToLong(item -> item.readySince)
                .min()
                .orElse(0);
    }

    private void promote(long id, long now) {
        ReferenceModelMessage item = live.get(id);
        boolean hasDelay = item != null
                && (item.state == QueueMessageState.DELAYED
                        || (item.state == QueueMessageState.WAITING && item.notBefore > now));
        if (item != null && hasDelay) {
            endDelay(item, now);
        }
        report(hasDelay ? null : ErrorCode.MESSAGE_NOT_FOUND, id);
    }

    private void endDelay(ReferenceModelMessage item, long now) {
        long due = item.notBefore;
        enter(item, 0, now);
        item.readySince = Math.min(due, now);
    }

    long inFlight(String consumer) {
        return live.values().stream()
                .filter(item -> item.leased() && item.consumer.equals(consumer))
                .count();
    }

    private @Nullable ReferenceModelMessage next() {
        long every = setting(QueueSetting.FAIRNESS_EVERY);
        Comparator<ReferenceModelMessage> byPriority = Comparator.comparingInt(item -> -item.priority);
        Comparator<ReferenceModelMessage> order =
                every > 0 && (deliveryCounter + 1) % every == 0 ? byPriority.reversed() : byPriority;
        return live.values().stream()
                .filter(item -> item.state == QueueMessageState.READY)
                .min(order.thenComparingLong(item -> item.place).thenComparingLong(item -> item.placeNumber))
                .orElse(null);
    }

    private void settle(List<Receipt> receipts, long now, Consumer<ReferenceModelMessage> action) {
        for (Receipt receipt : receipts) {
            ReferenceModelMessage item = live.get(receipt.id());
            boolean dead = letters.values().stream().anyMatch(letter -> letter.id == receipt.id());
            ErrorCode error = null;
            if (item == null && !dead) {
                error = ErrorCode.MESSAGE_NOT_FOUND;
            } else if (item == null
                    || !item.leased()
                    || (receipt.delivery() != 0 && receipt.delivery() != item.delivery)) {
                error = ErrorCode.LEASE_LOST;
            } else {
                action.accept(item);
                settleKeys(now);
            }
            report(error, receipt.id());
        }
    }

    private void report(@Nullable ErrorCode error, long id) {
        errors.add(error);
        numbers.add(id);
        applied |= error == null;
        number += error == null ? 1 : 0;
    }

    /** A delivery ended without an acknowledgement, see {@link io.synap.engine.retry.DeliveryFailureKind}. */
    private void ended(ReferenceModelMessage item, Bytes error, long delay, long now) {
        long most =
                item.message.maxDeliveries() > 0 ? item.message.maxDeliveries() : setting(QueueSetting.MAX_DELIVERIES);
        boolean postponed = delay > 0 && (delay & QueueOperationCodec.POSTPONES) != 0;
        boolean failed =
                !postponed && (delay >= QueueOperationCodec.BACKOFF || delay == QueueOperationCodec.REQUEUE_AT_TAIL);
        if (failed && item.count >= most) {
            die(item, DeathReason.MAX_DELIVERIES, error, now);
            return;
        }
        told(item, error);
        item.lost = delay == QueueOperationCodec.SUBSCRIPTION_LOST ? Math.min(8, item.lost + 1) : 0;
        item.count -=
                postponed || delay == QueueOperationCodec.RELEASE || delay == QueueOperationCodec.SUBSCRIPTION_LOST
                        ? 1
                        : 0;
        long wait = postponed ? delay - QueueOperationCodec.POSTPONES : Math.max(0, delay);
        if (delay == QueueOperationCodec.BACKOFF) {
            wait = backoff(item, item.count);
        } else if (item.lost > 2) {
            wait = backoff(item, (item.lost == 8 ? item.delivery : item.lost) - 2);
        }
        enter(item, wait == 0 ? 0 : now + wait, now);
        if (delay == QueueOperationCodec.REQUEUE_AT_TAIL) {
            putBehind++;
            if (item.state == QueueMessageState.READY) {
                item.place = nextId - 1;
                item.placeNumber = putBehind;
            }
        }
    }

    private long backoff(ReferenceModelMessage item, int step) {
        return RedeliveryBackoff.millis(
                setting(QueueSetting.BACKOFF_MIN_MILLIS),
                setting(QueueSetting.BACKOFF_MAX_MILLIS),
                step,
                KeyHash.mix(1, item.id));
    }

    private static void told(ReferenceModelMessage item, Bytes error) {
        item.events++;
        item.errorLength = error.length() > 0 ? error.length() : item.errorLength;
    }

    private void die(ReferenceModelMessage item, DeathReason reason, Bytes error, long now) {
        live.remove(item.id);
        long most = setting(QueueSetting.DEAD_LETTERS_MAX);
        if (most == 0) {
            return;
        }
        told(item, error);
        item.state = QueueMessageState.DEAD;
        item.reason = reason;
        item.died = now;
        letters.put(nextLetter++, item);
        for (int i = 0; i < 2 && letters.size() > most; i++) {
            letters.pollFirstEntry();
        }
    }

    private void redrive(long id, long now) {
        Map.Entry<Long, ReferenceModelMessage> letter = letters.entrySet().stream()
                .filter(entry -> entry.getValue().id == id)
                .findFirst()
                .orElse(null);
        if (letter == null) {
            report(ErrorCode.MESSAGE_NOT_FOUND, id);
            return;
        }
        if (!isWithin(live.size() + 1L, bytes() + 1)) {
            report(ErrorCode.QUEUE_FULL, id);
            return;
        }
        ReferenceModelMessage item = letter.getValue();
        letters.remove(letter.getKey());
        told(item, Bytes.EMPTY);
        item.count = 0;
        item.lost = 0;
        item.ttlDeadline = Long.MAX_VALUE;
        enter(item, 0, now);
        report(null, id);
    }

    private void remove(long id, boolean onlyDead, long now) {
        boolean there = !onlyDead && live.remove(id) != null;
        there |= letters.values().removeIf(letter -> letter.id == id);
        if (there) {
            dedup.forget(List.of(id));
        }
        settleKeys(now);
        report(there ? null : ErrorCode.MESSAGE_NOT_FOUND, id);
    }

    private void purge(PurgeScope scope, long now) {
        Set<Long> there = ids();
        if (scope != PurgeScope.READY) {
            letters.clear();
        }
        if (scope != PurgeScope.DEAD) {
            live.values().removeIf(item -> scope == PurgeScope.ALL || !item.leased());
        }
        settleKeys(now);
        there.removeAll(ids());
        dedup.forget(there);
        number = there.size();
        applied = number > 0;
    }

    private Set<Long> ids() {
        Set<Long> ids = new HashSet<>(live.keySet());
        letters.values().forEach(letter -> ids.add(letter.id));
        return ids;
    }

    private long advance(long most, long now) {
        long done = endOfTimes(most, now);
        if (done < most && rate.nextEnd() <= now) {
            rate.forgetEnded(now);
            done++;
        }
        while (done < most && dedup.nextEnd() <= now) {
            dedup.endFirst();
            done++;
        }
        while (done < most && nextLetterEnd() <= now) {
            letters.pollFirstEntry();
            done++;
        }
        return done;
    }

    private long nextLetterEnd() {
        if (letters.size() > setting(QueueSetting.DEAD_LETTERS_MAX)) {
            return 0;
        }
        long retention = setting(QueueSetting.DEAD_LETTER_RETENTION_MILLIS);
        return retention == 0 || letters.isEmpty()
                ? Long.MAX_VALUE
                : letters.firstEntry().getValue().died + retention;
    }

    long nextDeadline() {
        long next = Math.min(Math.min(dedup.nextEnd(), rate.nextEnd()), nextLetterEnd());
        for (ReferenceModelMessage item : live.values()) {
            next = Math.min(next, item.leased() ? item.leaseEnd : item.timer());
        }
        return exists ? next : Long.MAX_VALUE;
    }

    /** Processes the ends of leases, delays and times to live, earliest first. */
    private long endOfTimes(long most, long now) {
        long done = 0;
        while (done < most) {
            ReferenceModelMessage lease = live.values().stream()
                    .filter(ReferenceModelMessage::leased)
                    .min(Comparator.comparingLong(item -> item.leaseEnd))
                    .orElse(null);
            ReferenceModelMessage timed = live.values().stream()
                    .filter(item -> item.timer() != Long.MAX_VALUE)
                    .min(Comparator.comparingLong(ReferenceModelMessage::timer))
                    .orElse(null);
            long leaseEnd = lease == null ? Long.MAX_VALUE : lease.leaseEnd;
            long timer = timed == null ? Long.MAX_VALUE : timed.timer();
            if (lease != null && leaseEnd <= timer && leaseEnd <= now) {
                ended(lease, Bytes.EMPTY, -1, now);
            } else if (timed != null && timer <= now) {
                if (timed.ttlDeadline <= now) {
                    die(timed, DeathReason.EXPIRED, Bytes.EMPTY, now);
                } else {
                    endDelay(timed, now);
                }
            } else {
                break;
            }
            settleKeys(now);
            done++;
        }
        return done;
    }

    private void enter(ReferenceModelMessage item, long notBefore, long now) {
        live.put(item.id, item);
        item.notBefore = notBefore;
        item.readySince = now;
        item.inItsPlace();
        item.state = QueueMessageState.WAITING;
        if (item.message.orderingKey().length() == 0) {
            item.state = notBefore > now ? QueueMessageState.DELAYED : QueueMessageState.READY;
        }
        settleKeys(now);
    }

    /** For each ordering key the message in flight is active, else the oldest; all others wait. */
    private void settleKeys(long now) {
        Map<String, ReferenceModelMessage> active = new TreeMap<>();
        for (ReferenceModelMessage item : live.values()) {
            String key = item.message.orderingKey().toString();
            if (item.message.orderingKey().length() > 0 && (item.leased() || !active.containsKey(key))) {
                active.put(key, item);
            }
        }
        for (ReferenceModelMessage item : live.values()) {
            if (item.message.orderingKey().length() == 0 || item.leased()) {
                continue;
            }
            boolean isActive = active.get(item.message.orderingKey().toString()) == item;
            if (isActive && item.state == QueueMessageState.WAITING) {
                item.state = item.notBefore > now ? QueueMessageState.DELAYED : QueueMessageState.READY;
                item.readySince = now;
            } else if (!isActive && item.state != QueueMessageState.WAITING) {
                item.notBefore = item.state == QueueMessageState.DELAYED ? item.notBefore : 0;
                item.inItsPlace();
                item.state = QueueMessageState.WAITING;
            }
        }
    }
}
