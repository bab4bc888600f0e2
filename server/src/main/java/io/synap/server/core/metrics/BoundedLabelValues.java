package io.synap.server.core.metrics;

import java.nio.charset.StandardCharsets;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Predicate;

/**
 * Bounds the cardinality of a label whose values clients choose. The first names have their own value until the server
 * stops; all later ones share {@code other}, so that the number of values is limited. Thread-safe.
 */
public final class BoundedLabelValues {
    /** The slot that all other names share. */
    public static final int OTHER = 0;

    /** Longer names also share that slot, since they are too long for labels and slow to look up. */
    static final int NAME_BYTES_MAX = 256;

    static final String OTHER_LABEL = "other";

    private final int namesMax;
    private final ConcurrentHashMap<String, Integer> slots = new ConcurrentHashMap<>();
    private final AtomicReferenceArray<String> labels;

    private final Predicate<String> isEphemeral;

    public BoundedLabelValues(int namesMax) {
        this(namesMax, name -> false);
    }

    /** @param isEphemeral whether a name is used only for a short time, so that it gets no value of its own */
    public BoundedLabelValues(int namesMax, Predicate<String> isEphemeral) {
        this.isEphemeral = isEphemeral;
        this.namesMax = namesMax;
        this.labels = new AtomicReferenceArray<>(namesMax + 1);
        labels.set(OTHER, OTHER_LABEL);
    }

    /** The number of slots, including the shared one. */
    public int slotCount() {
        return namesMax + 1;
    }

    /** The number of used slots, including the shared one. */
    public int usedSlots() {
        return slots.size() + 1;
    }

    /** The slot of a name; assigns a free one if necessary. */
    public int slotOf(String name) {
        Integer existing = slots.get(name);
        return existing == null ? assignSlot(name) : existing;
    }

    private synchronized int assignSlot(String name) {
        Integer existing = slots.get(name);
        if (existing != null) {
            return existing;
        }
        if (slots.size() >= namesMax || name.equals(OTHER_LABEL) || isLong(name) || isEphemeral.test(name)) {
            return OTHER;
        }
        int slot = slots.size() + 1;
        labels.set(slot, name);
        slots.put(name, slot);
        return slot;
    }

    private static boolean isLong(String name) {
        return name.getBytes(StandardCharsets.UTF_8).length > NAME_BYTES_MAX;
    }

    /** The slot of a name, without assigning one. */
    int find(String name) {
        Integer existing = slots.get(name);
        return existing == null ? OTHER : existing;
    }

    /** The label's value for a name; assigns a free slot if necessary. */
    public String label(String name) {
        return label(slotOf(name));
    }

    /** The label's value for a used slot. */
    public String label(int slot) {
        return labels.get(slot);
    }
}
