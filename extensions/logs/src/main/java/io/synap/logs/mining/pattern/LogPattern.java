package io.synap.logs.mining.pattern;

import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A template that groups the messages of one log statement. When the {@link PatternMiner} merges patterns, the oldest
 * survives with the generalized template, and the others point to it. Confined to the miner's thread.
 *
 * <p>A hint is the hash of a word seen as a variable's value, which helps to recognize that word as a value in other
 * patterns. A pattern is pinned, which freezes its template, if a user has edited it or it has version 0.
 */
public final class LogPattern {
    /**
     * The persistent state of a pattern.
     *
     * @param forms the hashes of the first messages that matched it
     * @param contexts the hints it has contributed to {@link PatternVariableHints}
     * @param severities its {@link SeverityClasses}; 0 if an older release stored it
     */
    @SuppressWarnings("ArrayRecordComponent") // only serialized, never compared
    record Stored(long number, int[] tokens, long[] forms, long[] contexts, int version, int severities) {
        /** Fills in missing severity classes from the levels that the pattern has counted. */
        Stored withLevels(Set<String> levels) {
            return severities != 0
                    ? this
                    : new Stored(number, tokens, forms, contexts, version, SeverityClasses.ofStoredLevels(levels));
        }
    }

    /**
     * The version of the current mining rules. Version 0 denotes the legacy rules: a pattern stored under them is
     * frozen and still receives every message that it matches, so its id stays valid. Version 1 takes all text in
     * brackets and quotes for values. Its patterns also keep their messages, but can still merge.
     */
    static final int VERSION = 2;

    /** The most message hashes per pattern. Other messages are matched by their tokens. */
    private static final int MESSAGE_HASHES_MAX = 32;

    private static final int HINTS_MAX = 16;

    /** An estimate for the object, its roles, its array's header and its entries in the miner's lists. */
    private static final int FIXED_BYTES = 228;

    private final long id;
    private final long number;
    private final int version;

    /** The {@link SeverityClasses} of its messages. Only a pattern from an older release can have several. */
    private int severities;

    /** The template's token codes, as defined by {@link LogMessageTokens}. */
    private int[] tokens;

    private String tokenizedTemplate;

    /** The token hashes of messages that matched, which let the miner resolve such messages with one lookup. */
    private long[] messageHashes = SmallHashSets.NONE;

    private long[] hints = SmallHashSets.NONE;
    private @Nullable LogPattern mergedInto;
    private @Nullable TokenRoles roles;
    private long lastUse;
    private boolean pinned;
    /**
     * The miner's total hint count when it last tried to merge this pattern. A different count triggers another
     * attempt.
     */
    private int hintCountAtMergeCheck = -1;

    /** The cached heap estimate; 0 until computed. */
    private int bytes;

    LogPattern(long id, LogMessageTokens first, long number, int version, int severity) {
        this.id = id;
        this.number = number;
        this.version = version;
        this.severities = severity;
        this.tokens = first.toArray();
        this.tokenizedTemplate = TokenizedTemplate.join(first.tokenTexts());
    }

    LogPattern(long id, String tokenizedTemplate, Stored stored) {
        this.id = id;
        this.number = stored.number();
        this.version = stored.version();
        this.severities = stored.severities();
        this.tokens = stored.tokens();
        this.tokenizedTemplate = tokenizedTemplate;
        this.messageHashes = SmallHashSets.union(SmallHashSets.NONE, stored.forms(), MESSAGE_HASHES_MAX);
        this.hints = SmallHashSets.union(SmallHashSets.NONE, stored.contexts(), HINTS_MAX);
    }

    Stored toStored() {
        return new Stored(number, tokens, messageHashes, hints, version, severities);
    }

    /**
     * Returns "p" plus 16 hexadecimal digits. The id derives from the first message, so a relearned pattern gets the
     * same id.
     */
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

    /** Follows the merge chain and returns the surviving pattern, which may be this one. */
    public LogPattern current() {
        LogPattern current = this;
        while (current.mergedInto != null) {
            current = current.mergedInto;
        }
        return current;
    }

    int[] tokens() {
        return tokens;
    }

    long lastUse() {
        return lastUse;
    }

    void markUsed(long logicalTime) {
        lastUse = logicalTime;
    }

    /** Returns the numeric form of the id: the token hash of the first message. */
    long hash() {
        return id;
    }

    /** The template in the encoding of {@link TokenizedTemplate}. */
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

    int severities() {
        return severities;
    }

    boolean hasSeverity(int anyOf) {
        return (severities & anyOf) != 0;
    }

    boolean isVersion1() {
        return version == 1;
    }

    boolean isVersion0() {
        return version == 0;
    }

    /** Returns the cached classification of the token positions, such as those that identify the event. */
    TokenRoles roles() {
        roles = roles != null ? roles : TokenRoles.of(tokens, tokenizedTemplate, version);
        return roles;
    }

    /** The miner neither widens nor merges a pinned pattern. */
    void setPinned(boolean value) {
        pinned = value;
    }

    /** Returns a bit mask of the {@link LogMessageTokens#ANY} positions. */
    long wildcards() {
        long wildcards = 0;
        for (int i = 0; i < tokens.length; i++) {
            wildcards |= tokens[i] == LogMessageTokens.ANY ? 1L << i : 0;
        }
        return wildcards;
    }

    /** The estimated heap size, excluding the message hashes. */
    long bytes() {
        bytes = bytes > 0
                ? bytes
                : FIXED_BYTES + Integer.BYTES * tokens.length + PatternStrings.bytes(tokenizedTemplate);
        return bytes;
    }

    void mergeInto(LogPattern older) {
        mergedInto = older;
        older.severities |= severities;
        older.addMessageHash(id);
        older.messageHashes = SmallHashSets.union(older.messageHashes, messageHashes, MESSAGE_HASHES_MAX);
        older.hints = SmallHashSets.union(older.hints, hints, HINTS_MAX);
    }

    /** Replaces the tokens at the positions in the bit mask with wildcards. */
    void widen(long positions) {
        for (long rest = positions; rest != 0; rest &= rest - 1) {
            tokens[Long.numberOfTrailingZeros(rest)] = LogMessageTokens.ANY;
        }
        replaceTemplate(tokens, TokenizedTemplate.replace(tokenizedTemplate, positions, LogMessageTokens.PLACEHOLDER));
    }

    /** Replaces the template with a more general one, whose length may differ. */
    void replaceTemplate(int[] widerTokens, String widerTemplate) {
        tokens = widerTokens;
        tokenizedTemplate = widerTemplate;
        roles = null;
        bytes = 0;
    }
}
