package io.synap.server.core.notify;

import java.util.Optional;

/**
 * The events to publish and their channels, as in Redis' setting {@code notify-keyspace-events}. Immutable.
 *
 * <p>Source: redis.io, "Redis keyspace notifications". The letter for modules is accepted and has no effect.
 */
public record KeyspaceEventFlags(int bits) {
    /** Publishes nothing. */
    public static final KeyspaceEventFlags OFF = new KeyspaceEventFlags(0);

    /** A letter's index in this string is its bit number. */
    private static final String LETTERS = "KEg$lshzxetdnm";

    static final int KEYSPACE = bit('K');
    static final int KEYEVENT = bit('E');
    static final int GENERIC = bit('g');
    static final int STRING = bit('$');
    static final int LIST = bit('l');
    static final int SET = bit('s');
    static final int HASH = bit('h');
    static final int SORTED_SET = bit('z');
    static final int EXPIRED = bit('x');
    static final int EVICTED = bit('e');
    static final int STREAM = bit('t');
    static final int NEW = bit('n');
    static final int KEY_MISS = bit('m');

    private static final int CHANNELS = KEYSPACE | KEYEVENT;
    private static final String ALIAS_A_LETTERS = "g$lshzxetd";
    /** The flags of the alias A. */
    private static final int ALIAS_A = bits(ALIAS_A_LETTERS);

    private static int bit(char letter) {
        return 1 << LETTERS.indexOf(letter);
    }

    private static int bits(String letters) {
        return letters.chars().map(letter -> bit((char) letter)).reduce(0, (all, bit) -> all | bit);
    }

    /** Parses letters; empty if one is unknown. */
    public static Optional<KeyspaceEventFlags> parse(String letters) {
        int bits = 0;
        for (int i = 0; i < letters.length(); i++) {
            char letter = letters.charAt(i);
            if (letter != 'A' && LETTERS.indexOf(letter) < 0) {
                return Optional.empty();
            }
            bits |= letter == 'A' ? ALIAS_A : bit(letter);
        }
        return Optional.of(new KeyspaceEventFlags(bits));
    }

    /** Formats the flags as CONFIG GET of Redis 7.0 does, which omits {@code n} when {@code A} is set. */
    public String text() {
        StringBuilder text = new StringBuilder();
        if ((bits & ALIAS_A) == ALIAS_A) {
            text.append('A');
        } else {
            append(text, ALIAS_A_LETTERS + "n");
        }
        append(text, "KEm");
        return text.toString();
    }

    private void append(StringBuilder text, String letters) {
        letters.chars()
                .filter(letter -> (bits & bit((char) letter)) != 0)
                .forEach(letter -> text.append((char) letter));
    }

    /** The bits; 0 if there is no channel or no class, so that nothing is published. */
    int effective() {
        return (bits & CHANNELS) == 0 || (bits & ~CHANNELS) == 0 ? 0 : bits;
    }
}
