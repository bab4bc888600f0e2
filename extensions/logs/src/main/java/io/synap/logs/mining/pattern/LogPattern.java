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
    private static final int MESSAGE_HASHES_MAX = 32;

    private static final int HINTS_MAX = 16;

    /** An estimate for the object, its roles, its array's header and its entries in the miner's lists. */
    private static final int FIXED_BYTES = 220;

    private final long id;
    private final long number;
    private final int version;
    private int[] tokens;
    private String tokenizedTemplate;
    private long[] messageHashes = SmallHashSets.NONE;
    private long[] hints = SmallHashSets.NONE;
    private @Nullable LogPattern successor;
    private @Nullable TokenRoles roles;
    private long lastUse;
    private boolean pinned;
    /** The size of {@link PatternVariableHints} when the miner last looked for merges with it. */
    private int hintCountAtMergeCheck = -1;

    /** 0 until it is needed. */
    private int bytes;

    LogPattern(LogMessageTokens first, long number) {
        this.id = first.hash();
        this.number = number;
        this.version = VERSION;
        this.tokens = first.toArray();
        this.tokenizedTemplate = TokenizedTemplate.join(first.tokenTexts());
    }

    LogPattern(long id, String tokenizedTemplate, Stored stored) {
        this.id = id;
        this.number = stored.number();
        this.version = stored.version();
        this.tokens = stored.tokens();
        this.tokenizedTemplate = tokenizedTemplate;
        this.messageHashes = SmallHashSets.union(SmallHashSets.NONE, stored.forms(), MESSAGE_HASHES_MAX);
        this.hints = SmallHashSets.union(SmallHashSets.NONE, stored.contexts(), HINTS_MAX);
    }

    Stored toStored() {
        return new Stored(number, tokens, messageHashes, hints, version);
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
        return TokenizedTemplate.template(tokenizedTemplate);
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

    void markUsed(long time) {
        lastUse = time;
    }

    long hash() {
        return id;
    }

    /** As {@link TokenizedTemplate} has them. */
    String tokenizedTemplate() {
        return tokenizedTemplate;
    }

    long[] messageHashes() {
        return messageHashes;
    }

    void addMessageHash(long hash) {
        messageHashes = hash == id ? messageHashes : SmallHashSets.with(messageHashes, hash, MESSAGE_HASHES_MAX);
    }

    void addHint(long wordHash) {
        hints = SmallHashSets.with(hints, wordHash, HINTS_MAX);
    }

    int hintCount() {
        return hints.length;
    }

    int hintCountAtMergeCheck() {
        return hintCountAtMergeCheck;
    }

    void markMergeChecked(int totalHints) {
        hintCountAtMergeCheck = totalHints;
    }

    boolean isPinned() {
        return pinned || isVersion0();
    }

    boolean isVersion0() {
        return version == 0;
    }

    TokenRoles roles() {
        roles = roles != null ? roles : TokenRoles.of(tokens, tokenizedTemplate);
        return roles;
    }

    /** The miner neither widens nor merges a pinned pattern. */
    void setPinned(boolean value) {
        pinned = value;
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
        bytes = bytes > 0 ? bytes : FIXED_BYTES + Integer.BYTES * tokens.length + PatternStrings.bytes(tokenizedTemplate);
        return bytes;
    }

    void mergeInto(LogPattern older) {
        successor = older;
        older.addMessageHash(id);
        older.messageHashes = SmallHashSets.union(older.messageHashes, messageHashes, MESSAGE_HASHES_MAX);
        older.hints = SmallHashSets.union(older.hints, hints, HINTS_MAX);
    }

    /** Lets the tokens vary at the positions whose bits are set. */
    void widen(long positions) {
        for (long rest = positions; rest != 0; rest &= rest - 1) {
            tokens[Long.numberOfTrailingZeros(rest)] = LogMessageTokens.ANY;
        }
        replaceTemplate(tokens, TokenizedTemplate.replace(tokenizedTemplate, positions, LogMessageTokens.PLACEHOLDER));
    }

    /** Gives it a wider template, which can have another length. */
    void replaceTemplate(int[] widerTokens, String widerTemplate) {
        tokens = widerTokens;
        tokenizedTemplate = widerTemplate;
        roles = null;
        bytes = 0;
    }
}
