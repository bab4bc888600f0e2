package io.synap.replication.log;

import java.util.Comparator;

/** A position in the stored log: the number of a segment and a byte offset in its file. */
public record WalPosition(long segment, long offset) implements Comparable<WalPosition> {
    public static final WalPosition START = new WalPosition(0, 0);

    private static final Comparator<WalPosition> ORDER =
            Comparator.comparingLong(WalPosition::segment).thenComparingLong(WalPosition::offset);

    @Override
    public int compareTo(WalPosition other) {
        return ORDER.compare(this, other);
    }

    public boolean isAfter(WalPosition other) {
        return compareTo(other) > 0;
    }
}
