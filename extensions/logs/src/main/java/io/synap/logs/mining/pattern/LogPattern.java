package io.synap.logs.mining.pattern;

import org.jspecify.annotations.Nullable;

/**
 * The messages of one log statement. When the {@link PatternMiner} finds that several patterns are one, the oldest stays and gets
 * the wider template; the others lead to it. Confined to the miner's thread.
 */
public final class LogPattern {
    /**
     * The miner's persistent state of a pattern.
     *
     * @param forms the hashes of the first messages that led to it
     * @param contexts what it has taught {@link PatternVariableHints}
     */
    @SuppressWarnings("ArrayRecordComponent") // It is only written and read.
    record Stored(long number, int[] tokens, long[] forms, long[] contexts, int version) {}

    /** Of the mining rules. A pattern that was stored with version 0 keeps its template and all the messages that it matches. */
    static final int VERSION = 1;

    /** Further messages find the pattern by its tokens. */
    private static final int FORMS_MAX = 32;

    private static final int CONTEXTS_MAX = 16;

    /** An estimate for the object, its roles, its array's header and its entries in the miner's lists. */
    private static final int FIXED_BYTES = 220;

    private final long id;
    private final long number;
    private final int version;
    private int[] tokens;
    private String pieces;
    private long[] forms = SmallHashSets.NONE;
    private long[] contexts = SmallHashSets.NONE;
    private @Nullable LogPattern successor;
    private @Nullable TokenRoles roles;
    private long lastUse;
    private boolean pinned;
    /** The size of {@link PatternVariableHints} when the miner last looked for merges with it. */
    private int comparedAt = -1;

    /** 0 until it is needed. */
    private int bytes;

    LogPattern(LogMessageTokens first, long number) {
        this.id = first.hash();
        this.number = number;
        this.version = VERSION;
        this.tokens = first.toArray();
        this.pieces = TokenizedTemplate.join(first.pieces());
    }

    LogPattern(long id, String pieces, Stored stored) {
        this.id = id;
        this.number = stored.number();
        this.version = stored.version();
        this.tokens = stored.tokens();
        this.pieces = pieces;
        this.forms = SmallHashSets.union(SmallHashSets.NONE, stored.forms(), FORMS_MAX);
        this.contexts = SmallHashSets.union(SmallHashSets.NONE, stored.contexts(), CONTEXTS_MAX);
    }

    Stored stored() {
        return new Stored(number, tokens, forms, contexts, version);
    }

    /** A p and 16 hexadecimal digits. They follow from the first message, so a pattern that is learned again has the same id. */
    public String id() {
        return SmallHashSets.toId(id);
    }

    /** The number of patterns created before this one. */
    public long number() {
        return number;
    }

    /** The message with {@code <*>} for each variable. */
    public String template() {
        return TokenizedTemplate.template(pieces);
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

    long hash() {
        return id;
    }

    /** As {@link TokenizedTemplate} has them. */
    String pieces() {
        return pieces;
    }

    long[] forms() {
        return forms;
    }

    void reachedBy(long hash) {
        forms = hash == id ? forms : SmallHashSets.with(forms, hash, FORMS_MAX);
    }

    void taught(long context) {
        contexts = SmallHashSets.with(contexts, context, CONTEXTS_MAX);
    }

    int taughtCount() {
        return contexts.length;
    }

    int comparedAt() {
        return comparedAt;
    }

    void compared(int contextCount) {
        comparedAt = contextCount;
    }

    boolean isPinned() {
        return pinned || isOfVersion0();
    }

    boolean isOfVersion0() {
        return version == 0;
    }

    TokenRoles roles() {
        roles = roles != null ? roles : TokenRoles.of(tokens, pieces);
        return roles;
    }

    /** The miner neither widens nor merges a pinned pattern. */
    void pin(boolean wanted) {
        pinned = wanted;
    }

    /** The positions that have {@link LogMessageTokens#ANY}, as bits. */
    long wildcards() {
        long wildcards = 0;
        for (int i = 0; i < tokens.length; i++) {
            wildcards |= tokens[i] == LogMessageTokens.ANY ? 1L << i : 0;
        }
        return wildcards;
    }

    /** Without its forms. */
    long bytes() {
        bytes = bytes > 0 ? bytes : FIXED_BYTES + Integer.BYTES * tokens.length + PatternStrings.bytes(pieces);
        return bytes;
    }

    void mergeInto(LogPattern older) {
        successor = older;
        older.reachedBy(id);
        older.forms = SmallHashSets.union(older.forms, forms, FORMS_MAX);
        older.contexts = SmallHashSets.union(older.contexts, contexts, CONTEXTS_MAX);
    }

    /** Lets the tokens vary at the positions whose bits are set. */
    void widen(long positions) {
        for (long rest = positions; rest != 0; rest &= rest - 1) {
            tokens[Long.numberOfTrailingZeros(rest)] = LogMessageTokens.ANY;
        }
        reshape(tokens, TokenizedTemplate.replace(pieces, positions, LogMessageTokens.PLACEHOLDER));
    }

    /** Gives it a wider template, which can have another length. */
    void reshape(int[] widerTokens, String widerPieces) {
        tokens = widerTokens;
        pieces = widerPieces;
        roles = null;
        bytes = 0;
    }
}
