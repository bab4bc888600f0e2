package io.synap.server.core.metrics;

/** The counters of one event loop, by the constants of an enum. Written by that loop only; any thread can read it. */
@SuppressWarnings("EnumOrdinal") // The order of constants only matters within this process.
public final class EventLoopCounters<E extends Enum<E>> {
    private final CounterArray counters;

    public EventLoopCounters(Class<E> type) {
        this.counters = new CounterArray(type.getEnumConstants().length);
    }

    public void add(E counter, long amount) {
        counters.addOwned(counter.ordinal(), amount);
    }

    public long get(E counter) {
        return counters.get(counter.ordinal());
    }
}
