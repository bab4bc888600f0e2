package io.synap.protocol.command;

import io.synap.protocol.resp.RespWords;

/**
 * The positions of a command's keys, in Redis' convention: the first, the last (negative counts from the end) and the
 * step between them, where argument 0 is the command's name.
 *
 * @param keyword if not empty, the keys are the first half of the arguments after this word, as in XREAD; first, last
 *     and step are then 0
 * @param countAt the index of the numkeys argument, which that many keys follow; 0 for none
 * @param optionsAt the index of the first option, if STORE or STOREDIST can name a further key; 0 for none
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

    public static final KeySpec AFTER_STREAMS =
            new KeySpec(/* first= */ 0, /* last= */ 0, /* step= */ 0, "STREAMS", /* countAt= */ 0, /* optionsAt= */ 0);

    /** Key-value pairs, whose number is the first argument. */
    public static final KeySpec COUNTED_PAIRS = range(0, 0, 2).withNumKeysAt(1);

    public static KeySpec range(int first, int last, int step) {
        return new KeySpec(first, last, step, "", 0, 0);
    }

    /** Adds the keys that follow a numkeys argument at this index, for example 2 for EVAL and ZUNIONSTORE. */
    public KeySpec withNumKeysAt(int argumentIndex) {
        return new KeySpec(first, last, step, keyword, argumentIndex, optionsAt);
    }

    /** Adds a destination key among the options that start at this index, for example 2 for SORT. */
    public KeySpec withStoreOptionFrom(int argumentIndex) {
        return new KeySpec(first, last, step, keyword, countAt, argumentIndex);
    }

    /** The distance between the keys that {@link #countAt} counts. */
    public int countedStep() {
        return first == 0 ? Math.max(1, step) : 1;
    }

    public boolean hasKeys() {
        return first > 0 || hasMovableKeys();
    }

    /** Whether there is at most one key, whatever the arguments are. */
    public boolean hasAtMostOneKey() {
        return first == last && !hasMovableKeys();
    }

    /** Whether the keys follow a keyword. */
    public boolean keysFollowKeyword() {
        return !keyword.isEmpty();
    }

    /** Whether the positions of keys depend on other arguments. */
    public boolean hasMovableKeys() {
        return keysFollowKeyword() || countAt > 0 || optionsAt > 0;
    }

    /** Combines the accumulated result with the key at one argument index. */
    public interface KeyFolder<W> {
        long add(long result, W arguments, int key);
    }

    /**
     * Folds over the keys of a command, without allocation. Keys can be at fixed positions (MSET), after a keyword
     * (XREAD's STREAMS), after a numkeys argument (EVAL), or after a STORE option (SORT). A command with an invalid
     * numkeys argument has none.
     *
     * @param nameIndex the index of the argument that is the command name
     */
    public <W extends RespWords> long fold(W arguments, int nameIndex, long initial, KeyFolder<W> folder) {
        int count = arguments.count();
        int firstIndex = nameIndex + first;
        int lastIndex = Math.min(count - 1, last < 0 ? count + last : nameIndex + last);
        if (keysFollowKeyword()) {
            int keywordIndex = nameIndex + 1;
            while (keywordIndex < count && !arguments.is(keywordIndex, keyword)) {
                // Skips the two names after GROUP, because either could equal the keyword.
                keywordIndex += arguments.is(keywordIndex, "GROUP") ? 3 : 1;
            }
            firstIndex = keywordIndex + 1;
            // The first half of the remaining arguments are keys, and the second half are their stream IDs.
            lastIndex = keywordIndex + (count - firstIndex) / 2;
        }
        int keyCountIndex = nameIndex + countAt;
        long keyCount = 0;
        if (keyCountIndex > nameIndex && keyCountIndex < count) {
            keyCount = arguments.integerOrZero(keyCountIndex);
            if (keyCount < 1 || keyCount > (count - keyCountIndex - 1) / countedStep()) {
                return initial;
            }
        }
        long result = initial;
        for (int i = firstIndex; firstIndex > nameIndex && i <= lastIndex; i += Math.max(1, step)) {
            result = folder.add(result, arguments, i);
        }
        for (int i = 0; i < keyCount; i++) {
            result = folder.add(result, arguments, keyCountIndex + 1 + i * countedStep());
        }
        int destination = optionsAt > 0 ? destination(arguments, nameIndex + optionsAt) : 0;
        return destination > 0 ? folder.add(result, arguments, destination) : result;
    }

    /** Returns the index of the last STORE or STOREDIST destination; 0 for none. */
    private static int destination(RespWords arguments, int from) {
        int destination = 0;
        for (int i = from; i + 1 < arguments.count(); i++) {
            if (arguments.is(i, "STORE") || arguments.is(i, "STOREDIST")) {
                destination = ++i;
            } else if (arguments.is(i, "BY") || arguments.is(i, "GET")) {
                // Skips the option's pattern, because it could be the word STORE.
                i++;
            }
        }
        return destination;
    }
}
