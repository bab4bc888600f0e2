package io.synap.engine.stream;

import io.synap.engine.retry.RedeliveryBackoff;
import io.synap.protocol.oplog.SharedGroupOperation.Config;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** A simple model of a room with one group. The event at an offset has the id {@code offset + 1, 0}. */
final class SharedGroupReferenceModel {
    /** A pending event. Without a holder it is available, or delayed if it has a deadline. */
    static final class Entry {
        @Nullable
        String holder;

        int deliveries;
        long deliveryNumber;
        long deliveredAt;
        /** 0 for never. */
        long deadline;

        boolean isAvailable() {
            return holder == null && deadline == 0;
        }
    }

    final Config config;
    final TreeSet<Long> living = new TreeSet<>();
    final TreeMap<Long, Entry> pending = new TreeMap<>();
    final TreeMap<Long, String> dead = new TreeMap<>();
    final TreeSet<String> consumers = new TreeSet<>();
    /** All events that were ever acknowledged or became dead letters. */
    final TreeSet<Long> finished = new TreeSet<>();
    /** Events that the group skipped. */
    final TreeSet<Long> skipped = new TreeSet<>();

    long next;
    long cursor;
    private long deliveryCounter;

    /** A dead letter that is delivered again has been idle since its last delivery. */
    private final Map<Long, Long> lastDelivered = new TreeMap<>();

    SharedGroupReferenceModel(Config config) {
        this.config = config;
    }

    void append() {
        living.add(next++);
    }

    /** The events that a consumer gets; null if the read is refused. */
    @Nullable
    String read(String consumer, int count, long now) {
        boolean full = pending.size() >= config.pendingMax();
        if (full && pending.values().stream().noneMatch(Entry::isAvailable) && living.ceiling(cursor) != null) {
            return null;
        }
        consumers.add(consumer);
        List<String> got = new ArrayList<>();
        for (Map.Entry<Long, Entry> each : new TreeMap<>(pending).entrySet()) {
            long offset = each.getKey();
            if (got.size() < count && each.getValue().isAvailable()) {
                if (living.contains(offset)) {
                    hand(each.getValue(), consumer, each.getValue().deliveries + 1, now);
                    got.add(text(offset, each.getValue()));
                } else {
                    die(offset, "expired");
                }
            }
        }
        while (got.size() < count && pending.size() < config.pendingMax()) {
            Long offset = living.ceiling(cursor);
            if (offset == null) {
                break;
            }
            Entry entry = pending.computeIfAbsent(offset, _ -> new Entry());
            dead.remove(offset);
            hand(entry, consumer, 1, now);
            got.add(text(offset, entry));
            cursor = offset + 1;
        }
        return String.join(", ", got);
    }

    /** The events that a consumer gets again. */
    String reread(String consumer, long afterOffset, long now) {
        consumers.add(consumer);
        List<String> got = new ArrayList<>();
        for (Map.Entry<Long, Entry> each : pending.tailMap(afterOffset, false).entrySet()) {
            Entry entry = each.getValue();
            if (consumer.equals(entry.holder)) {
                boolean lives = living.contains(each.getKey());
                if (lives) {
                    hand(entry, consumer, entry.deliveries + 1, now);
                }
                got.add(text(each.getKey(), entry) + (lives ? "" : " gone"));
            }
        }
        return String.join(", ", got);
    }

    private static String text(long offset, Entry entry) {
        return offset + (entry.deliveries > 1 ? "x" + entry.deliveries : "");
    }

    private void hand(Entry entry, String consumer, int deliveries, long now) {
        entry.holder = consumer;
        entry.deliveries = deliveries;
        entry.deliveryNumber = ++deliveryCounter;
        entry.deliveredAt = now;
        entry.deadline = config.leaseMillis() == 0 ? 0 : now + config.leaseMillis();
    }

    /** The events that a consumer gets from others. */
    String claim(String consumer, long offset, long idle, boolean force, long now) {
        Entry entry = pending.get(offset);
        if (!living.contains(offset)) {
            if (entry != null) {
                die(offset, "expired");
            }
            return "";
        }
        if (entry == null) {
            if (!force || pending.size() >= config.pendingMax()) {
                return "";
            }
            entry = new Entry();
            entry.deliveries = 1;
            pending.put(offset, entry);
            dead.remove(offset);
        } else if (now - entry.deliveredAt < idle) {
            return "";
        }
        consumers.add(consumer);
        hand(entry, consumer, entry.deliveries + 1, now);
        return text(offset, entry);
    }

    /** Whether a receipt belongs to a current lease; 0 matches any delivery. */
    boolean holds(long offset, long deliveryNumber) {
        Entry entry = pending.get(offset);
        return entry != null && entry.holder != null && (deliveryNumber == 0 || entry.deliveryNumber == deliveryNumber);
    }

    void done(long offset) {
        pending.remove(offset);
        finished.add(offset);
    }

    /** A consumer failed to process an event. A delay of -1 is the backoff, of -2 a rejection. */
    void fail(long offset, long delay, long now) {
        Entry entry = pending.get(offset);
        if (entry == null) {
            throw new AssertionError("not pending: " + offset);
        }
        if (delay == -2) {
            die(offset, "rejected");
        } else if (config.deliveriesMax() > 0 && entry.deliveries >= config.deliveriesMax()) {
            die(offset, "max_deliveries");
        } else if (!living.contains(offset)) {
            die(offset, "expired");
        } else {
            long wait = delay >= 0
                    ? delay
                    : RedeliveryBackoff.millis(
                            config.backoffMinMillis(), config.backoffMaxMillis(), entry.deliveries, offset);
            entry.holder = null;
            entry.deadline = wait == 0 ? 0 : now + wait;
        }
    }

    private void die(long offset, String reason) {
        lastDelivered.put(offset, Objects.requireNonNull(pending.get(offset)).deliveredAt);
        pending.remove(offset);
        finished.add(offset);
        dead.put(offset, reason);
        for (int i = 0; i < 2 && dead.size() > config.deadLettersMax(); i++) {
            dead.pollFirstEntry();
        }
    }

    /** Whether the dead letter was made available again. */
    boolean redrive(long offset) {
        if (!dead.containsKey(offset) || !living.contains(offset)) {
            return false;
        }
        dead.remove(offset);
        Entry entry = new Entry();
        entry.deliveredAt = lastDelivered.getOrDefault(offset, 0L);
        pending.put(offset, entry);
        return true;
    }

    void goTo(long offset) {
        for (long each = cursor; each < offset; each++) {
            skipped.add(each);
        }
        cursor = offset;
    }

    /** The consumer had not started to process the event, so the delivery does not count. */
    void release(long offset) {
        Entry entry = Objects.requireNonNull(pending.get(offset));
        entry.holder = null;
        entry.deadline = 0;
        entry.deliveries = Math.max(0, entry.deliveries - 1);
    }

    void release(String consumer) {
        consumers.remove(consumer);
        pending.keySet().stream()
                .filter(offset -> consumer.equals(Objects.requireNonNull(pending.get(offset)).holder))
                .forEach(this::release);
    }

    /** Processes everything that is due. */
    void pass(long now) {
        while (true) {
            Map.Entry<Long, Entry> due = null;
            for (Map.Entry<Long, Entry> each : pending.entrySet()) {
                long deadline = each.getValue().deadline;
                if (deadline != 0 && deadline <= now && (due == null || deadline < due.getValue().deadline)) {
                    due = each;
                }
            }
            if (due == null) {
                return;
            }
            if (due.getValue().holder == null) {
                due.getValue().deadline = 0;
            } else {
                fail(due.getKey(), -1, now);
            }
        }
    }

    String pendingText() {
        List<String> lines = new ArrayList<>();
        pending.forEach((offset, entry) -> {
            String who = entry.holder != null ? entry.holder : entry.deadline != 0 ? "later" : "nobody";
            lines.add(offset + " " + who + " x" + entry.deliveries);
        });
        return String.join(", ", lines);
    }

    String deadText() {
        List<String> lines = new ArrayList<>();
        dead.forEach((offset, reason) -> lines.add(offset + " " + reason));
        return String.join(", ", lines);
    }
}
