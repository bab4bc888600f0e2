package io.synap.logs.parse;

import java.time.LocalDate;
import java.time.Month;
import java.time.Year;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Infers the order of day, month and year in a stream's dates, such as 01/02/03. An order is proven if no other one
 * gives a valid date, or today, or a day shortly after the previous date. Confined to one thread.
 */
final class DateOrderLearner {
    /** The orders, in the sequence in which they are assumed. */
    private enum Order {
        YEAR_FIRST,
        MONTH_FIRST,
        DAY_FIRST
    }

    /** The three numbers of a date as written. */
    record WrittenDate(
            int first, int second, int third, boolean hasShortYear, boolean mayStartWithYear, boolean hasDots) {
        /** Returns null if the date does not exist in this order. */
        private @Nullable LocalDate in(Order order) {
            int writtenYear = order == Order.YEAR_FIRST ? first : third;
            int year = hasShortYear ? TimestampParser.fullYear(writtenYear) : writtenYear;
            int month = order == Order.MONTH_FIRST ? first : second;
            int day = order == Order.YEAR_FIRST ? third : order == Order.DAY_FIRST ? first : second;
            boolean exists = month >= 1
                    && month <= 12
                    && day >= 1
                    && day <= Month.of(month).length(Year.isLeap(year));
            return exists && (mayStartWithYear || order != Order.YEAR_FIRST) ? LocalDate.of(year, month, day) : null;
        }
    }

    private static final List<Order> ORDERS = List.of(Order.values());
    /** The saved letter of each order. Any other letter means that none is proven. */
    private static final String LETTERS = "ynd";

    private static final int STEP_DAYS_MAX = 7;
    /** After this many consecutive dates that contradict the proven order, it is inferred again. */
    private static final int CONTRADICTIONS_MAX = 16;

    // The evidence for an order. Each kind outweighs all later ones together.
    private static final int PROVEN_AND_CONTINUOUS = 128;
    private static final int TODAY = 64;
    private static final int PROVEN = 32;
    private static final int CONTINUOUS = 16;
    private static final int NO_FUTURE_YEAR = 8;
    private static final int THIS_YEAR = 4;
    private static final int CUSTOMARY = 2;
    private static final int VALID = 1;

    private @Nullable Order proven;
    private @Nullable WrittenDate previous;
    private int contradictions;

    // The last reading is cached, because consecutive lines have the same date.
    private @Nullable WrittenDate written;
    private @Nullable LocalDate date;
    private Order order = Order.MONTH_FIRST;
    private boolean isProof;
    private boolean isGuess;

    /** Returns the likeliest reading, or null if there is none. It learns nothing, as the text may be no timestamp. */
    @Nullable
    LocalDate read(WrittenDate next, long today) {
        if (next.equals(written)) {
            return date;
        }
        written = next;
        int best = 0;
        for (Order each : ORDERS) {
            int evidence = evidence(next, each, today);
            order = evidence > best ? each : order;
            best = Math.max(best, evidence);
        }
        date = next.in(order);
        isProof = true;
        isGuess = false;
        for (Order each : ORDERS) {
            LocalDate other = next.in(each);
            if (each != order
                    && other != null
                    && evidence(next, each, today) / NO_FUTURE_YEAR == best / NO_FUTURE_YEAR) {
                isProof = false;
                isGuess |= !other.equals(date) && !next.hasDots;
            }
        }
        return date;
    }

    private int evidence(WrittenDate next, Order candidate, long today) {
        LocalDate reading = next.in(candidate);
        if (reading == null) {
            return 0;
        }
        LocalDate before = previous == null ? null : previous.in(candidate);
        boolean isContinuous = before != null && Math.abs(reading.toEpochDay() - before.toEpochDay()) <= STEP_DAYS_MAX;
        int thisYear = LocalDate.ofEpochDay(today).getYear();
        return (candidate == proven ? PROVEN + (isContinuous ? PROVEN_AND_CONTINUOUS : 0) : 0)
                + (Math.abs(reading.toEpochDay() - today) <= 1 ? TODAY : 0)
                + (isContinuous ? CONTINUOUS : 0)
                + (reading.getYear() <= thisYear ? NO_FUTURE_YEAR : 0)
                + (reading.getYear() == thisYear ? THIS_YEAR : 0)
                + (next.hasDots && candidate == Order.DAY_FIRST ? CUSTOMARY : 0)
                + VALID;
    }

    /** Learns from the last date read, which has turned out to be a timestamp's. Returns whether it is a guess. */
    boolean confirm() {
        previous = written;
        contradictions = order == proven || !isProof ? 0 : contradictions + 1;
        if (isProof && (proven == null || contradictions > CONTRADICTIONS_MAX)) {
            proven = order;
        }
        return isGuess;
    }

    /** Whether the stream has such dates, and none has proven their order. */
    boolean isUndecided() {
        return proven == null && previous != null;
    }

    char save() {
        return proven == null ? 'm' : LETTERS.charAt(ORDERS.indexOf(proven));
    }

    void restore(char saved) {
        proven = LETTERS.indexOf(saved) < 0 ? null : ORDERS.get(LETTERS.indexOf(saved));
    }
}
