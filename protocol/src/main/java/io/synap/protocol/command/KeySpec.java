package io.synap.protocol.command;

/**
 * Which arguments are keys, in Redis' convention: the first, the last (negative counts from the end)
 * and the step between them, where argument 0 is the command's name. With a keyword they follow that
 * word, and are the first half of what does; first, last and step are 0 then.
 *
 * @param countAt the argument that says how many further keys follow it; 0 for none
 * @param optionsAt the first of the options, among which STORE and STOREDIST name a further key; 0 for none
 */
public record KeySpec(int first, int last, int step, String keyword, int countAt, int optionsAt) {
    public static final KeySpec NONE = range(0, 0, 0);
    public static final KeySpec ONE = range(1, 1, 1);
    public static final KeySpec TWO = range(1, 2, 1);
    public static final KeySpec ALL = range(1, -1, 1);
    public static final KeySpec EVERY_SECOND = range(1, -1, 2);
    /** All arguments before a timeout. */
    public static final KeySpec ALL_BUT_LAST = range(1, -2, 1);
    /** The argument after a subcommand. */
    public static final KeySpec AFTER_SUBCOMMAND = range(2, 2, 1);

    public static final KeySpec AFTER_STREAMS = new KeySpec(0, 0, 0, "STREAMS", 0, 0);

    /** As many pairs of a key and a value as the first argument says. */
    public static final KeySpec COUNTED_PAIRS = range(0, 0, 2).counted(1);

    public static KeySpec range(int first, int last, int step) {
        return new KeySpec(first, last, step, "", 0, 0);
    }

    /** These keys, and as many after an argument as it says: {@code NONE.counted(2)} for EVAL, {@code ONE.counted(2)} for ZUNIONSTORE. */
    public KeySpec counted(int argument) {
        return new KeySpec(first, last, step, keyword, argument, optionsAt);
    }

    /** These keys, and a destination among the options from an argument on: {@code ONE.storing(2)} for SORT. */
    public KeySpec storing(int argument) {
        return new KeySpec(first, last, step, keyword, countAt, argument);
    }

    /** The distance between the keys that {@link #countAt} counts. */
    public int countedStep() {
        return first == 0 ? Math.max(1, step) : 1;
    }

    public boolean any() {
        return first > 0 || isMovable();
    }

    /** Whether there is at most one key, whatever the arguments are. */
    public boolean isAtMostOne() {
        return first == last && !isMovable();
    }

    /** Whether a word says where the keys are. */
    public boolean isByKeyword() {
        return !keyword.isEmpty();
    }

    /** Whether the positions of keys depend on other arguments. */
    public boolean isMovable() {
        return isByKeyword() || countAt > 0 || optionsAt > 0;
    }
}
