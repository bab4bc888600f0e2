package io.synap.analysis.pattern;

import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * The messages of one log statement. When the {@link Miner} finds that several patterns are one, the oldest stays and gets
 * the wider template; the others lead to it. Confined to the miner's thread.
 */
public final class LogPattern {
    /** No token contains it. */
    private static final String BETWEEN_PIECES = "\n";

    /** An estimate for the object, its arrays' headers and its entries in the miner's tables. */
    private static final int FIXED_BYTES = 320;

    private final long id;
    private final long number;
    private final int[] tokens;
    private String pieces;
    private @Nullable LogPattern successor;
    private long lastUse;

    LogPattern(Tokens first, long number) {
        this.id = first.hash();
        this.number = number;
        this.tokens = first.toArray();
        this.pieces = String.join(BETWEEN_PIECES, first.pieces());
    }

    /** A p and 16 hexadecimal digits. They follow from the first message, so a pattern that is learned again has the same id. */
    public String id() {
        return "p" + HexFormat.of().toHexDigits(id);
    }

    /** How many patterns the miner had created before this one. */
    public long number() {
        return number;
    }

    /** The message with {@code <*>} for each variable. */
    public String template() {
        return pieces.replace(BETWEEN_PIECES, "");
    }

    /** The pattern that has this one's messages: itself, or the one that it was merged into. */
    public LogPattern current() {
        LogPattern current = this;
        while (current.successor != null) {
            current = current.successor;
        }
        return current;
    }

    int[] tokens() {
        return tokens;
    }

    long lastUse() {
        return lastUse;
    }

    void used(long time) {
        lastUse = time;
    }

    long bytes() {
        return FIXED_BYTES + (long) Integer.BYTES * tokens.length + (long) Character.BYTES * pieces.length();
    }

    void mergeInto(LogPattern older) {
        successor = older;
    }

    /** Lets the tokens vary at the positions whose bits are set. */
    void widen(long positions) {
        String[] texts = pieces.split(BETWEEN_PIECES, -1);
        for (long rest = positions; rest != 0; rest &= rest - 1) {
            int position = Long.numberOfTrailingZeros(rest);
            tokens[position] = Tokens.ANY;
            texts[position] = (texts[position].startsWith(" ") ? " " : "") + Tokens.PLACEHOLDER;
        }
        pieces = String.join(BETWEEN_PIECES, texts);
    }
}
