package io.synap.logs.query.logql;

/** A partial aggregate of samples. Adjacent aggregates can be merged. */
final class SampleAggregate {
    /** The functions that can be computed from partial aggregates. */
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

    /**
     * Merges the aggregate of later samples, using the parallel variance formula of Chan et al. MIN and MAX prefer any
     * number to NaN.
     */
    void add(double otherCount, double otherValue, double otherSquares) {
        if (count == 0) {
            set(otherCount, otherValue, otherSquares);
        } else if (otherCount > 0) {
            double otherWeight = otherCount / (count + otherCount);
            double delta = otherValue - value;
            squares += otherSquares + delta * delta * count * otherWeight;
            count += otherCount;
            value = switch (fold) {
                case SUM, AVG -> value + otherValue;
                case MIN -> otherValue < value || Double.isNaN(value) ? otherValue : value;
                case MAX -> otherValue > value || Double.isNaN(value) ? otherValue : value;
                case FIRST, COUNT -> value;
                case LAST -> otherValue;
                case STDVAR, STDDEV -> value + delta * otherWeight;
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
