package io.synap.server.data.pubsub;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.BinaryNameEscaper;
import io.synap.server.core.rpc.RpcCodec;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A pattern of channels. Immutable, with value equality. Names of channels can have any bytes.
 *
 * <p>Dots separate the levels of a channel: {@code orders.eu.created} has three. In a pattern of levels {@code *} matches
 * one level, {@code >} at the end one or more levels, {@code #} at the end any number of levels: {@code orders.#} matches
 * {@code orders}, {@code orders.>} does not.
 */
public final class ChannelPattern {
    public enum Kind {
        /** One channel by its name. */
        CHANNEL,
        /** Levels with wildcards. */
        LEVELS,
        /** A glob as in PSUBSCRIBE: {@code ?}, {@code *}, {@code [a-z]}. */
        GLOB,
        /** One shard channel by its name; SPUBLISH publishes to these. */
        SHARD_CHANNEL
    }

    /** Maximum number of levels, since each level needs memory and a step of the search. */
    static final int LEVELS_MAX = 128;

    // Estimates of a pattern's heap use in an index.
    private static final int NAME_HEAP_BYTES = 128;
    private static final int WILDCARD_HEAP_BYTES = 512;
    private static final int LEVEL_HEAP_BYTES = 256;

    private final Kind kind;
    /** The bytes as a Latin-1 string, which provides equality and a hash without extra memory. */
    private final String latin1;

    private ChannelPattern(Kind kind, String latin1) {
        this.kind = kind;
        this.latin1 = latin1;
    }

    public static ChannelPattern channel(byte[] name) {
        return new ChannelPattern(Kind.CHANNEL, latin1(name));
    }

    public static ChannelPattern shardChannel(byte[] name) {
        return new ChannelPattern(Kind.SHARD_CHANNEL, latin1(name));
    }

    public static ChannelPattern glob(byte[] pattern) {
        return new ChannelPattern(Kind.GLOB, latin1(pattern));
    }

    /**
     * Parses a channel, or a pattern of levels if one level is a wildcard. Other characters stand for themselves, also a
     * star within a level.
     *
     * @throws SynapException INVALID_ARGUMENT if {@code >} or {@code #} is not the last level, or the pattern has more than
     *     {@link #LEVELS_MAX} levels
     */
    public static ChannelPattern levels(byte[] pattern) {
        String text = latin1(pattern);
        boolean hasWildcard = false;
        for (int from = 0; from <= text.length(); ) {
            int end = levelEnd(text, from);
            if (end == from + 1) {
                char character = text.charAt(from);
                boolean isMultiLevel = character == '>' || character == '#';
                if (isMultiLevel && end != text.length()) {
                    throw new SynapException(
                            ErrorCode.INVALID_ARGUMENT, "'" + character + "' may only be the last level of a pattern");
                }
                hasWildcard |= isMultiLevel || character == '*';
            }
            from = end + 1;
        }
        if (hasWildcard && levelCount(text) > LEVELS_MAX) {
            throw new SynapException(ErrorCode.INVALID_ARGUMENT, "a pattern has at most " + LEVELS_MAX + " levels");
        }
        return new ChannelPattern(hasWildcard ? Kind.LEVELS : Kind.CHANNEL, text);
    }

    /** Parses a channel or wildcard pattern from the UTF-8 bytes of a string; see {@link #levels(byte[])}. */
    public static ChannelPattern levels(String pattern) {
        return levels(pattern.getBytes(StandardCharsets.UTF_8));
    }

    static String latin1(byte[] bytes) {
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }

    private static int levelCount(String text) {
        int count = 1;
        for (int i = 0; i < text.length(); i++) {
            count += text.charAt(i) == '.' ? 1 : 0;
        }
        return count;
    }

    /** The number of levels of a pattern with wildcards; 0 for other kinds. */
    int wildcardPatternLevels() {
        return kind == Kind.LEVELS ? levelCount(latin1) : 0;
    }

    /** The end of the level that starts at an index. */
    static int levelEnd(String text, int from) {
        int dot = text.indexOf('.', from);
        return dot < 0 ? text.length() : dot;
    }

    public Kind kind() {
        return kind;
    }

    /** The original bytes, as a new array. */
    public byte[] bytes() {
        return latin1.getBytes(StandardCharsets.ISO_8859_1);
    }

    /** The pattern for logs and lists. */
    public String text() {
        return BinaryNameEscaper.escape(bytes());
    }

    /** The bytes, each as a character. */
    String latin1() {
        return latin1;
    }

    int length() {
        return latin1.length();
    }

    /** Estimates the pattern's heap use in an index. */
    int heapBytes() {
        return length()
                + (isExact() ? NAME_HEAP_BYTES : WILDCARD_HEAP_BYTES + wildcardPatternLevels() * LEVEL_HEAP_BYTES);
    }

    void writeTo(DataOutputStream out) throws IOException {
        RpcCodec.BYTE_ARRAY.write(out, bytes());
        out.writeUTF(kind.name());
    }

    static ChannelPattern read(DataInputStream in) throws IOException {
        byte[] name = RpcCodec.BYTE_ARRAY.read(in);
        return switch (Kind.valueOf(in.readUTF())) {
            case CHANNEL -> channel(name);
            case LEVELS -> levels(name);
            case GLOB -> glob(name);
            case SHARD_CHANNEL -> shardChannel(name);
        };
    }

    /** Returns a hash of 63 bits, followed by a bit for {@link #isExact}. It must be the same in all versions. */
    long fingerprint() {
        UUID hash = UUID.nameUUIDFromBytes((kind.name() + ' ' + latin1).getBytes(StandardCharsets.ISO_8859_1));
        return (hash.getMostSignificantBits() ^ hash.getLeastSignificantBits()) << 1 | (isExact() ? 1 : 0);
    }

    static boolean isExactFingerprint(long fingerprint) {
        return (fingerprint & 1) == 1;
    }

    boolean isExact() {
        return kind == Kind.CHANNEL || kind == Kind.SHARD_CHANNEL;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof ChannelPattern that && kind == that.kind && latin1.equals(that.latin1);
    }

    @Override
    public int hashCode() {
        // Omits the kind, because the hash of an enum constant differs from run to run.
        return latin1.hashCode();
    }

    @Override
    public String toString() {
        return kind.name().toLowerCase(Locale.ROOT) + " " + text();
    }
}
