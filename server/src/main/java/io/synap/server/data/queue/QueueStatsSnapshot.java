package io.synap.server.data.queue;

import io.synap.engine.queue.Queue;
import io.synap.engine.queue.QueueCounter;
import io.synap.engine.queue.QueueMessageState;
import io.synap.engine.queue.RedriveStatus;
import io.synap.protocol.memory.NativeRange;
import io.synap.protocol.oplog.BinaryNameEscaper;
import io.synap.protocol.oplog.QueueSetting;
import io.synap.server.core.node.ShardAccessor;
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
    private final long outcomes;
    private final long oldestReadyMillis;
    private final int consumers;
    private final RedriveStatus redrive;

    private final QueueWorkers workers;

    private QueueStatsSnapshot(Queue queue, QueueWorkers workers) {
        this.workers = workers;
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
        outcomes = queue.outcomeCount();
        oldestReadyMillis = queue.oldestReadyMillis();
        consumers = queue.consumersInFlight();
        redrive = queue.redriveStatus();
    }

    /**
     * Reads a queue without its workers.
     *
     * @throws io.synap.protocol.error.SynapException QUEUE_NOT_FOUND
     */
    public static QueueStatsSnapshot of(QueueService queueService, NativeRange name) {
        List<QueueStatsSnapshot> result = new ArrayList<>(1);
        queueService.withLockedQueue(name, queue -> result.add(of(queue)));
        return result.getFirst();
    }

    /**
     * Reads a queue, counts its workers, and lists up to this many of them.
     *
     * @throws io.synap.protocol.error.SynapException QUEUE_NOT_FOUND
     */
    static QueueStatsSnapshot withWorkers(QueueService queueService, NativeRange name, int listedMax) {
        List<QueueStatsSnapshot> result = new ArrayList<>(1);
        ShardAccessor access = queueService.access();
        QueueWorkers.Connections connections = QueueWorkers.Connections.of(access, name.toArray());
        queueService.withLockedQueue(
                name,
                queue -> result.add(
                        new QueueStatsSnapshot(queue, QueueWorkers.of(queue, connections, access, listedMax))));
        return result.getFirst();
    }

    /** Like {@link #withWorkers(QueueService, NativeRange, int)}, for a queue whose shard the caller has locked. */
    static QueueStatsSnapshot withWorkers(Queue queue, ShardAccessor access, int listedMax) {
        return new QueueStatsSnapshot(
                queue, QueueWorkers.of(queue, QueueWorkers.Connections.of(access, queue.name()), access, listedMax));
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

    /** Reads a queue whose shard the caller has locked, without its workers. */
    public static QueueStatsSnapshot of(Queue queue) {
        return new QueueStatsSnapshot(queue, new QueueWorkers(0, List.of()));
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

    /** The longest time for which a message has been ready; 0 if none is ready. */
    public long oldestReadyAgeMillis(long now) {
        return oldestReadyMillis == 0 ? 0 : Math.max(0, now - oldestReadyMillis);
    }

    /** The settings by their JSON names. Those that belong to the server are omitted unless it has set them. */
    public Map<String, Object> settings() {
        Map<String, Object> fields = new LinkedHashMap<>();
        for (QueueSetting setting : QueueSetting.values()) {
            long value = setting(setting);
            if (value == 0 && QueueSettingGuard.belongsToServer(setting)) {
                continue;
            }
            fields.put(
                    QueueSettingNames.of(setting),
                    switch (setting) {
                        case OVERFLOW -> QueueSettingNames.overflow(value);
                        case JOB_HANDLER -> QueueSettingNames.jobHandler(value);
                        case PAUSED -> value != 0;
                        default -> value;
                    });
        }
        return fields;
    }

    /** Like {@link #metrics}, with the list of workers. */
    Map<String, Object> metricsAndWorkers(long now) {
        Map<String, Object> fields = metrics(now);
        fields.put("workers", workers.listed());
        return fields;
    }

    /** Returns the statistics of a snapshot {@link #withWorkers} by their JSON names: gauges first, then counters. */
    Map<String, Object> metrics(long now) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("depth", depth());
        fields.put("consumers", (long) consumers);
        fields.put("ready", count(QueueMessageState.READY));
        fields.put("delayed", count(QueueMessageState.DELAYED));
        fields.put("waiting", count(QueueMessageState.WAITING));
        fields.put("in_flight", count(QueueMessageState.LEASED));
        fields.put("dead_letters", count(QueueMessageState.DEAD));
        if (setting(QueueSetting.OUTCOMES_MAX) > 0) {
            fields.put("outcomes", outcomes);
        }
        fields.put("bytes", bytes);
        fields.put("oldest_ready_age_ms", oldestReadyAgeMillis(now));
        fields.put("ready_by_priority", readyByPriority());
        for (QueueCounter counter : QueueCounter.values()) {
            fields.put(nameOf(counter), counters[index(counter)]);
        }
        fields.put("redrive", redrive());
        fields.put("workers_connected", workers.count());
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
