package io.synap.server.core.commandstats;

import io.synap.server.core.metrics.CounterArray;

/**
 * The key-value operations of one event loop, by command and outcome. Written by that loop only; any thread can read
 * it.
 */
public final class KvCounters {
    private static final int OUTCOMES = KvStatusLabel.values().length;

    private final CounterArray cells = new CounterArray(KvOperationLabel.values().length * OUTCOMES);

    KvCounters() {}

    /** Counts several operations at once. */
    public void count(KvOperationLabel label, KvStatusLabel outcome, long operations) {
        cells.addOwned(index(label, outcome), operations);
    }

    long get(KvOperationLabel label, KvStatusLabel outcome) {
        return cells.get(index(label, outcome));
    }

    // The order of constants only matters within this process.
    @SuppressWarnings("EnumOrdinal")
    private static int index(KvOperationLabel label, KvStatusLabel outcome) {
        return label.ordinal() * OUTCOMES + outcome.ordinal();
    }
}
