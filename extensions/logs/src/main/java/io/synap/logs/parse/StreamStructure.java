package io.synap.logs.parse;

import java.util.ArrayList;
import java.util.List;

/**
 * Infers how the entries of one output start, and checks each line's reading against that. Confined to one thread.
 *
 * <p>A regular entry has a timestamp, starts with the same shape as most entries, and has a level if almost all of
 * those do. Regular entries form the timeline. Any other line with a timestamp must fit between its regular neighbours.
 * If it does not, it comes from a logger in another time zone, or is message text such as a table row.
 */
final class StreamStructure {
    private static final int RECENT_ENTRIES_MAX = 1_024;
    private static final int ENTRIES_WITH_HEADER_MIN = 5;
    /** Above this ratio of headerless lines to lines with a header, headerless lines are entries of their own. */
    private static final int HEADERLESS_RATIO_MAX = 8;

    private static final int VOTE_MARGIN_MIN = 8;
    private static final int SHAPE_RUNS = 4;
    private static final int SHAPE_CHARS_MAX = 24;
    /** More irregular entries at the end of a batch may be a change of format. */
    private static final int TRAILING_ENTRIES_MAX = 8;

    /** How far threads and buffers can reorder entries. */
    private static final long SKEW_NANOS = 60 * EpochTime.NANOS_PER_SECOND;
    /** Time zones differ by multiples of this. */
    private static final long ZONE_STEP_NANOS = 15 * SKEW_NANOS;

    private static final long ZONE_NANOS_MAX = 14 * 4 * ZONE_STEP_NANOS;

    private static final long DAY_NANOS = 24 * 4 * ZONE_STEP_NANOS;

    private int entriesWithHeader;
    private int entriesWithoutHeader;
    /** The Boyer-Moore majority vote candidate for the shape. */
    private int shape;

    private int voteMargin;
    private int entriesWithShape;
    private int entriesWithLevel;
    private int backwardJumps;

    /** The time of the last regular entry; 0 if there is none. */
    private long lastNanos;
    /** The last correction of another logger's time; 0 if there was none. */
    private long shiftNanos;

    private boolean hasRegularEntryInBatch;
    /** The irregular entries of this batch since the last regular one. */
    private List<LogEntryBuilder> pending = new ArrayList<>();

    /** Takes a completely parsed entry. Call for the whole batch before {@link #check}. */
    void learn(LogEntryBuilder entry) {
        entriesWithoutHeader += entry.hasNoHeader ? 1 : 0;
        entriesWithHeader += entry.hasNoHeader || entry.isOneLine ? 0 : 1;
        if (entriesWithHeader + entriesWithoutHeader >= RECENT_ENTRIES_MAX) {
            entriesWithHeader /= 2;
            entriesWithoutHeader /= 2;
        }
        if (entry.hasNoHeader || entry.timeNanos == 0) {
            return;
        }
        if (voteMargin == 0 && shape != entry.shape) {
            shape = entry.shape;
            entriesWithShape = 0;
            entriesWithLevel = 0;
        }
        voteMargin += entry.shape == shape ? 1 : -1;
        entriesWithShape += entry.shape == shape ? 1 : 0;
        entriesWithLevel += entry.shape == shape && entry.level != LogEntryLevel.UNKNOWN ? 1 : 0;
        if (entriesWithShape >= RECENT_ENTRIES_MAX) {
            voteMargin /= 2;
            entriesWithShape /= 2;
            entriesWithLevel /= 2;
            backwardJumps /= 2;
        }
    }

    /** Hashes the first runs of digits, of letters and of each other character, so "2026-03-" counts as "0-0-". */
    static int shapeOf(String line) {
        int hash = 0;
        char previous = 0;
        for (int i = 0, runs = 0; i < Math.min(line.length(), SHAPE_CHARS_MAX) && runs < SHAPE_RUNS; i++) {
            char each = line.charAt(i);
            char kind = CharScanner.isDigit(each) ? '0' : CharScanner.isLetter(each) ? 'a' : each;
            if (kind != previous) {
                hash = hash * 127 + kind;
                previous = kind;
                runs++;
            }
        }
        return hash;
    }

    /** Whether the program starts its entries with a header, so that a line without one continues a message. */
    boolean writesHeaders(LogEntryBuilder head) {
        // A leading level without a timestamp is weak evidence, because programs without headers also print such lines.
        // It gets a stricter ratio.
        int ratio = head.timeNanos == 0 ? 1 : HEADERLESS_RATIO_MAX;
        // Tolerate three times as many headerless lines after an error.
        ratio *= head.level.compareTo(LogEntryLevel.ERROR) >= 0 ? 3 : 1;
        return entriesWithHeader >= ENTRIES_WITH_HEADER_MIN && entriesWithoutHeader <= ratio * entriesWithHeader;
    }

    private boolean hasLevelColumn() {
        return entriesWithLevel * 10 >= entriesWithShape * 9;
    }

    boolean isRegular(LogEntryBuilder entry) {
        return voteMargin >= VOTE_MARGIN_MIN
                && entry.shape == shape
                && entry.timeNanos != 0
                && !entry.hasNoHeader
                && (entry.level != LogEntryLevel.UNKNOWN || !hasLevelColumn());
    }

    /** Whether the entry has a time that the next entries follow. Until the shape is known, every time counts. */
    boolean isOnTimeline(LogEntryBuilder entry) {
        return voteMargin < VOTE_MARGIN_MIN ? entry.timeNanos != 0 : isRegular(entry);
    }

    /** Takes the batch's entries in order, and corrects the irregular ones once both neighbours are known. */
    void check(LogEntryBuilder entry) {
        if (!isRegular(entry)) {
            // The hosts in a syslog stream have their own clocks.
            if (lastNanos != 0
                    && !entry.isSyslog
                    && (entry.timeNanos != entry.wrapperTimeNanos || entry.doubtfulTimeNanos != 0)) {
                pending.add(entry);
            }
            return;
        }
        entry.isOutOfOrder = entry.timeNanos < lastNanos - ZONE_STEP_NANOS;
        backwardJumps += entry.timeNanos < lastNanos - SKEW_NANOS ? 1 : 0;
        if (!pending.isEmpty()) {
            if (isSorted() && entry.timeNanos >= lastNanos - SKEW_NANOS) {
                pending.forEach(each -> reconcile(each, entry.timeNanos));
            }
            pending.clear();
        }
        lastNanos = entry.timeNanos;
        hasRegularEntryInBatch = true;
    }

    /**
     * Corrects the last entries, which have no later neighbour. The program may have paused before them, so a later
     * time is plausible for hours, and the receive time always is.
     */
    void endBatch(long nowNanos) {
        boolean mayEndWithText =
                hasRegularEntryInBatch && isSorted() && hasLevelColumn() && pending.size() <= TRAILING_ENTRIES_MAX;
        for (LogEntryBuilder each : pending) {
            long ahead = each.timeNanos - lastNanos;
            boolean isPlausible =
                    (ahead >= 0 && ahead <= ZONE_NANOS_MAX) || Math.abs(each.timeNanos - nowNanos) <= SKEW_NANOS;
            if (Math.abs(ahead + shiftNanos) <= SKEW_NANOS || (mayEndWithText && mayBeText(each) && !isPlausible)) {
                reconcile(each, lastNanos);
            }
        }
        pending = new ArrayList<>();
        hasRegularEntryInBatch = false;
    }

    private boolean isSorted() {
        return backwardJumps * 50 <= entriesWithShape;
    }

    private static boolean mayBeText(LogEntryBuilder entry) {
        return !entry.unknownLine.isEmpty() && entry.level == LogEntryLevel.UNKNOWN;
    }

    private void reconcile(LogEntryBuilder entry, long nextNanos) {
        long nanos = entry.timeNanos == 0 ? entry.doubtfulTimeNanos : entry.timeNanos;
        long earliest = lastNanos - SKEW_NANOS;
        long latest = nextNanos + SKEW_NANOS;
        if (nanos >= earliest && nanos <= latest) {
            entry.timeNanos = entry.hasNoHeader ? entry.timeNanos : nanos;
            return;
        }
        long shift = earliest + Math.floorMod(nanos - earliest, ZONE_STEP_NANOS) - nanos;
        // Only neighbours that are close together determine a shift. Whole days mean that one logger omits the date.
        boolean isDetermined = nextNanos - lastNanos <= SKEW_NANOS || shift == shiftNanos;
        boolean isOtherLogger = !entry.hasExactTime
                && !entry.hasNoHeader
                && nanos + shift <= latest
                && (Math.abs(shift) <= ZONE_NANOS_MAX
                        || (isDetermined && entry.shape != shape && shift % DAY_NANOS == 0));
        // An output buffer or the clock of another host explains a few minutes.
        boolean isFarOff = nanos < earliest - ZONE_STEP_NANOS || nanos > latest + ZONE_STEP_NANOS;
        if (mayBeText(entry) && !isOtherLogger && (isFarOff || entry.hasNoHeader)) {
            entry.discardHeader();
        } else if (entry.timeNanos != 0) {
            entry.isOutOfOrder = isFarOff;
            if (entry.isOutOfOrder && isOtherLogger && isDetermined) {
                entry.timeNanos += shift;
                shiftNanos = shift;
            }
        }
    }

    String save() {
        return SavedValues.of(
                entriesWithHeader,
                entriesWithoutHeader,
                shape,
                voteMargin,
                entriesWithShape,
                entriesWithLevel,
                backwardJumps,
                lastNanos,
                shiftNanos);
    }

    void restore(SavedValues saved) {
        entriesWithHeader = saved.nextInt();
        entriesWithoutHeader = saved.nextInt();
        shape = saved.nextInt();
        voteMargin = saved.nextInt();
        entriesWithShape = saved.nextInt();
        entriesWithLevel = saved.nextInt();
        backwardJumps = saved.nextInt();
        lastNanos = saved.nextLong();
        shiftNanos = saved.nextLong();
    }
}
