package io.synap.engine.stream;

import io.synap.engine.index.NameTableEntry;

/** A consumer of a shared group. Confined to its shard's lock. */
public final class GroupConsumer implements NameTableEntry {
    private final byte[] name;
    /** Counts up within the group and repeats after 2^32 consumers; never 0. */
    final int number;

    final long createdMillis;
    /** Its index in the group's list of consumers, which pending events store; reused. */
    int slot;

    long activeMillis;
    long pending;
    /** When it last sent a request to this node. This is not a part of the state. */
    private long seenMillis;

    GroupConsumer(byte[] name, int number, long createdMillis) {
        this.name = name;
        this.number = number;
        this.createdMillis = createdMillis;
    }

    @Override
    public byte[] name() {
        return name;
    }

    /** The number of its pending events. */
    public long pending() {
        return pending;
    }

    /** When it last sent a request, in milliseconds since 1970; after a restart, when it last received an event. */
    public long seenMillis() {
        return Math.max(seenMillis, Math.max(createdMillis, activeMillis));
    }

    /** When it last received an event, in milliseconds since 1970; 0 for never. */
    public long activeMillis() {
        return activeMillis;
    }

    void seen(long now) {
        seenMillis = Math.max(seenMillis, now);
    }
}
