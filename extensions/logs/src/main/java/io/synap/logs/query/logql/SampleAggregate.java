package io.synap.logs.query.logql;

/** A partial aggregate of samples. Adjacent aggregates can be merged. */
final class SampleAggregate {
    /** The functions that need no more than a summary. */
    enum Fold {
        SUM,
        COUNT,
        MIN,
        MAX,
        FIRST,
        LAST,
        AVG,
        STDVAR,
        STDDEV
    }

    private final Fold fold;
    double count;

    /** The sum for SUM and AVG, the mean for STDVAR and STDDEV, or else the chosen value. */
    double value;

    /** The sum of the squared distances from the mean. */
    double squares;

    SampleAggregate(Fold fold) {
        this.fold = fold;
    }

    void set(double count, double value, double squares) {
        this.count = count;
        this.value = value;
        this.squares = squares;
    }

    /** Adds values that come after the present ones. MIN and MAX prefer any number to NaN. */
    void add(double moreCount, double more, double moreSquares) {
        if (count == 0) {
            set(moreCount, more, moreSquares);
        } else if (moreCount > 0) {
            double share = moreCount / (count + moreCount);
            double distance = more - value;
            squares += moreSquares + distance * distance * count * share;
            count += moreCount;
            value = switch (fold) {
                case SUM, AVG -> value + more;
                case MIN -> more < value || Double.isNaN(value) ? more : value;
                case MAX -> more > value || Double.isNaN(value) ? more : value;
                case FIRST, COUNT -> value;
                case LAST -> more;
                case STDVAR, STDDEV -> value + distance * share;
            };
        }
    }

    double result() {
        return switch (fold) {
            case SUM, MIN, MAX, FIRST, LAST -> value;
            case COUNT -> count;
            case AVG -> value / count;
            case STDVAR -> squares / count;
            case STDDEV -> Math.sqrt(squares / count);
        };
    }
}
