package io.synap.server.data.queue;

import io.synap.engine.queue.Queue;
import io.synap.engine.queue.QueueCounter;
import io.synap.engine.queue.QueueMessageState;
import io.synap.engine.queue.RedriveStatus;
import io.synap.protocol.memory.NativeRange;
import io.synap.protocol.oplog.BinaryNameEscaper;
import io.synap.protocol.oplog.QueueSetting;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * The settings and statistics of a queue at one moment. Immutable.
 */
public final class QueueStatsSnapshot {
    public static final int PRIORITIES = 10;

    private final byte[] name;
    private final long[] settings = new long[QueueSetting.values().length];
    private final long[] counters = new long[QueueCounter.values().length];
    private final long[] countsByState = new long[QueueMessageState.values().length];
    private final long[] readyByPriority = new long[PRIORITIES];
    private final long bytes;
    private final long oldestReadyMillis;
    private final int consumers;
    private final RedriveStatus redrive;

    private QueueStatsSnapshot(Queue queue) {
        name = queue.name();
        for (QueueSetting setting : QueueSetting.values()) {
            settings[index(setting)] = queue.setting(setting);
        }
        for (QueueCounter counter : QueueCounter.values()) {
            counters[index(counter)] = queue.counter(counter);
        }
        for (QueueMessageState state : QueueMessageState.values()) {
            countsByState[index(state)] = queue.count(state);
        }
        for (int priority = 0; priority < PRIORITIES; priority++) {
            readyByPriority[priority] = queue.readyCount(priority);
        }
        bytes = queue.bytes();
        oldestReadyMillis = queue.oldestReadyMillis();
        consumers = queue.consumersInFlight();
        redrive = queue.redriveStatus();
    }

    /**
     * Reads a queue.
     *
     * @throws io.synap.protocol.error.SynapException QUEUE_NOT_FOUND
     */
    public static QueueStatsSnapshot of(QueueService queueService, NativeRange name) {
        List<QueueStatsSnapshot> result = new ArrayList<>(1);
        queueService.withLockedQueue(name, queue -> result.add(new QueueStatsSnapshot(queue)));
        return result.getFirst();
    }

    /**
     * Reads one setting of a queue.
     *
     * @throws io.synap.protocol.error.SynapException QUEUE_NOT_FOUND
     */
    public static long setting(QueueService queueService, NativeRange name, QueueSetting setting) {
        long[] value = new long[1];
        queueService.withLockedQueue(name, queue -> value[0] = queue.setting(setting));
        return value[0];
    }

    /** Reads a queue whose shard the caller has locked. */
    public static QueueStatsSnapshot of(Queue queue) {
        return new QueueStatsSnapshot(queue);
    }

    // The ordinals are never persisted, so the constants may be reordered.
    @SuppressWarnings("EnumOrdinal")
    private static int index(Enum<?> constant) {
        return constant.ordinal();
    }

    /** The queue's name; callers do not change it. */
    public byte[] name() {
        return name;
    }

    /** The queue's name for logs and labels. */
    public String nameText() {
        return BinaryNameEscaper.escape(name);
    }

    public long setting(QueueSetting setting) {
        return settings[index(setting)];
    }

    long counter(QueueCounter counter) {
        return counters[index(counter)];
    }

    public long count(QueueMessageState state) {
        return countsByState[index(state)];
    }

    /** Messages in all states except dead letters. */
    public long depth() {
        return count(QueueMessageState.READY)
                + count(QueueMessageState.DELAYED)
                + count(QueueMessageState.WAITING)
                + count(QueueMessageState.LEASED);
    }

    /** Ready messages by priority, starting with priority 0. */
    public List<Long> readyByPriority() {
        return Arrays.stream(readyByPriority).boxed().toList();
    }

    /** Consumers that have messages in flight. */
    public int consumers() {
        return consumers;
    }

    /** Age of the oldest ready message; 0 if there is none. */
    public long oldestReadyAgeMillis(long now) {
        return oldestReadyMillis == 0 ? 0 : Math.max(0, now - oldestReadyMillis);
    }

    /** The settings by their JSON names. */
    public Map<String, Object> settings() {
        Map<String, Object> fields = new LinkedHashMap<>();
        for (QueueSetting setting : QueueSetting.values()) {
            long value = setting(setting);
            fields.put(
                    QueueSettingNames.of(setting),
                    switch (setting) {
                        case OVERFLOW -> QueueSettingNames.overflow(value);
                        case PAUSED -> value != 0;
                        default -> value;
                    });
        }
        return fields;
    }

    /** Returns the statistics by their JSON names: gauges first, then counters. */
    public Map<String, Object> metrics(long now) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("depth", depth());
        fields.put("consumers", (long) consumers);
        fields.put("ready", count(QueueMessageState.READY));
        fields.put("delayed", count(QueueMessageState.DELAYED));
        fields.put("waiting", count(QueueMessageState.WAITING));
        fields.put("in_flight", count(QueueMessageState.LEASED));
        fields.put("dead_letters", count(QueueMessageState.DEAD));
        fields.put("bytes", bytes);
        fields.put("oldest_ready_age_ms", oldestReadyAgeMillis(now));
        fields.put("ready_by_priority", readyByPriority());
        for (QueueCounter counter : QueueCounter.values()) {
            fields.put(nameOf(counter), counters[index(counter)]);
        }
        fields.put("redrive", redrive());
        return fields;
    }

    /** The state of the redrive by JSON names. */
    public Map<String, Object> redrive() {
        Map<String, Object> state = new LinkedHashMap<>();
        state.put("active", redrive.active());
        state.put("halted", redrive.halted());
        state.put("redriven", redrive.redriven());
        state.put("died_again", redrive.deadLetteredAgain());
        return state;
    }

    /** The hivellm/synap-compatible API names delivered messages {@code consumed}. */
    private static String nameOf(QueueCounter counter) {
        return counter == QueueCounter.DELIVERED ? "consumed" : counter.name().toLowerCase(Locale.ROOT);
    }
}
