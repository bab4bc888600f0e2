package io.synap.server.transport.resp.codec;

import io.netty.buffer.ByteBufAllocator;
import io.synap.engine.Shard;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.engine.memory.LargeValueHandle;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.resp.DoubleTextCodec;
import io.synap.protocol.resp.RespText;
import io.synap.server.transport.resp.stats.RespCommandCounters;
import io.synap.server.transport.resp.stats.RespCommandMetrics;
import java.nio.charset.StandardCharsets;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes the replies of a batch in RESP2 or RESP3. Confined to one event loop, which has one for all its connections, since
 * batches do not overlap.
 */
public final class RespReplyEncoder extends ReplyBuffer {
    private static final long OK = CaseInsensitiveNameTable.word("+OK\r\n", 0);
    private static final long NULL_BULK = CaseInsensitiveNameTable.word("$-1\r\n", 0);
    private static final long NULL_ARRAY = CaseInsensitiveNameTable.word("*-1\r\n", 0);

    /** All replies share these, which have no stack trace, cause or suppressed exceptions. */
    private static final Map<ErrorCode, SynapException> ERRORS = new EnumMap<>(ErrorCode.class);

    static {
        for (ErrorCode code : ErrorCode.values()) {
            ERRORS.put(code, new SynapException(code));
        }
    }

    private boolean resp3;
    private int errors;
    private Consumer<SynapException> errorListener = _ -> {};
    private @Nullable RespCommandCounters counts;
    private @Nullable RespCommandMetrics metrics;

    public RespReplyEncoder(ByteBufAllocator allocator, ReplySizeLimit guard) {
        super(allocator, guard);
    }

    /** Another reply with the same limit, for results whose number is not known yet. */
    public RespReplyEncoder sibling(boolean speaksResp3) {
        RespReplyEncoder other = new RespReplyEncoder(allocator, guard);
        other.begin(speaksResp3, limit());
        other.bound();
        return other;
    }

    /** Begins a batch for a client with this version of the protocol and this limit. */
    public void begin(boolean speaksResp3, long batchBytesMax) {
        resp3 = speaksResp3;
        limit(batchBytesMax);
        unbound();
    }

    public void countErrorsIn(RespCommandCounters ofLoop, RespCommandMetrics metricsOfLoop) {
        counts = ofLoop;
        metrics = metricsOfLoop;
    }

    /** Passes each error reply that has a code to a listener. */
    public void onError(Consumer<SynapException> listener) {
        errorListener = listener;
    }

    /** Changes the version of the protocol. */
    public void setProtocol(boolean speaksResp3) {
        resp3 = speaksResp3;
    }

    public boolean isResp3() {
        return resp3;
    }

    /** The number of error replies so far. */
    public int errors() {
        return errors;
    }

    /** Errors that were written since there were this many do not count, because they belong to commands within another one. */
    public void errors(int before) {
        errors = before;
    }

    public void ok() {
        long target = reserve(8);
        RawMemory.putLong(target, OK);
        at = target + 5;
    }

    public void nullBulk() {
        long target = reserve(8);
        if (resp3) {
            putNull(target);
        } else {
            RawMemory.putLong(target, NULL_BULK);
            at = target + 5;
        }
    }

    public void nullArray() {
        long target = reserve(8);
        if (resp3) {
            putNull(target);
        } else {
            RawMemory.putLong(target, NULL_ARRAY);
            at = target + 5;
        }
    }

    private void putNull(long target) {
        RawMemory.putByte(target, (byte) '_');
        at = RespText.putCrLf(target + 1);
    }

    public void integer(long value) {
        header(':', value);
    }

    public void integer(boolean value) {
        header(':', value ? 1 : 0);
    }

    public void simple(String text) {
        line('+', text);
    }

    public void array(int elements) {
        header('*', elements);
    }

    /** Begins a map; in RESP2 it is an array of names and values. */
    public void map(int pairs) {
        header(resp3 ? '%' : '*', resp3 ? pairs : 2L * pairs);
    }

    /** Begins a message to a subscriber, which answers no command. */
    public void push(int elements) {
        header(resp3 ? '>' : '*', elements);
    }

    /** Appends encoded messages; {@link #rewind} keeps them. */
    public void push(long address, int length) {
        raw(address, length);
        mark();
    }

    /** A name and its value, in a map. */
    public void field(String name, String value) {
        bulk(name);
        bulk(value);
    }

    /** A name and its value, in a map. */
    public void field(String name, long value) {
        bulk(name);
        integer(value);
    }

    public void set(int elements) {
        header(resp3 ? '~' : '*', elements);
    }

    public void bulk(String text) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        header('$', bytes.length);
        raw(bytes);
        crLf();
    }

    public void bulk(byte[] bytes) {
        header('$', bytes.length);
        raw(bytes);
        crLf();
    }

    public void bulk(long address, int length) {
        header('$', length);
        raw(address, length);
        crLf();
    }

    /** A number as a bulk string. */
    public void decimal(long number) {
        header('$', RespText.length(number));
        long target = reserve(HEADER_BYTES_MAX);
        at = RespText.putCrLf(RespText.putLong(target, number));
    }

    /** A double; in RESP2 it is a bulk string. */
    public void real(double number) {
        long target = reserve(DoubleTextCodec.BYTES_MAX + 8);
        if (resp3) {
            RawMemory.putByte(target, (byte) ',');
            at = RespText.putCrLf(DoubleTextCodec.put(target + 1, number));
            return;
        }
        // The header of most scores has four bytes; a longer one moves the text.
        int length = (int) (DoubleTextCodec.put(target + 4, number) - target - 4);
        if (length > 9) {
            RawMemory.copy(target + 4, target + 5, length);
        }
        RawMemory.putByte(target, (byte) '$');
        at = RespText.putCrLf(RespText.putCrLf(RespText.putLong(target + 1, length)) + length);
    }

    /** As {@link #real(double)}, with these digits. */
    public void real(String digits) {
        if (resp3) {
            line(',', digits);
        } else {
            bulk(digits);
        }
    }

    /** A receipt: {@code <message id>-<delivery number>}. */
    public void receipt(long id, int deliveryNumber) {
        header('$', RespText.length(id) + 1L + RespText.length(deliveryNumber));
        long target = RespText.putLong(reserve(2 * HEADER_BYTES_MAX), id);
        RawMemory.putByte(target, (byte) '-');
        at = RespText.putCrLf(RespText.putLong(target + 1, deliveryNumber));
    }

    /** Text for people: a verbatim string in RESP3, a bulk string in RESP2. */
    public void verbatim(String text) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        if (!resp3) {
            bulk(bytes);
            return;
        }
        header('=', bytes.length + 4L);
        raw("txt:".getBytes(StandardCharsets.US_ASCII));
        raw(bytes);
        crLf();
    }

    /** The value of an entry. Its shard must be locked. */
    public void value(long entry, Shard shard) {
        if (KeyValueEntry.isLarge(entry)) {
            large(shard.retainLarge(entry), 0, KeyValueEntry.valueLength(entry));
        } else {
            small(entry);
        }
    }

    /** Reserves memory for any value that is not large, so that {@link #small} cannot fail. */
    public void reserveSmall() {
        reserve(SEGMENT_BYTES + HEADER_BYTES_MAX + 2);
    }

    /** The value of an entry that is not large. Its shard must be locked. */
    public void small(long entry) {
        int length = KeyValueEntry.valueLength(entry);
        long target = reserve(length + HEADER_BYTES_MAX + 2);
        RawMemory.putByte(target, (byte) '$');
        target = RespText.putCrLf(RespText.putLong(target + 1, length));
        KeyValueEntry.copyValue(entry, 0, length, target);
        at = RespText.putCrLf(target + length);
    }

    /** A part of the value of an entry. Its shard must be locked. */
    public void range(long entry, Shard shard, int from, int length) {
        if (length > SEGMENT_BYTES) {
            large(shard.retainLarge(entry), from, length);
            return;
        }
        header('$', length);
        long target = reserve(length);
        KeyValueEntry.copyValue(entry, from, length, target);
        at = target + length;
        crLf();
    }

    /** A part of a large value, which is released when it is sent or if this fails. */
    public void large(LargeValueHandle value, int from, int length) {
        try {
            header('$', length);

        } catch (Throwable failed) {
            value.close();
            throw failed;
        }
        append(new ReplyPart.LargeRange(value, from, length));
        crLf();
    }

    public void error(SynapException error) {
        if (metrics != null) {
            metrics.refused(error.code());
        }
        errorListener.accept(error);
        error(RespPrefixedException.prefixOf(error) + " " + error.getMessage());
    }

    public void error(ErrorCode code) {
        error(Objects.requireNonNull(ERRORS.get(code)));
    }

    /** An error line: prefix and message. Line breaks become spaces. */
    public void error(String line) {
        errors++;
        if (counts != null) {
            counts.error(line);
        }
        line('-', line.replace('\r', ' ').replace('\n', ' '));
    }

    private void line(char type, String text) {
        raw((type + text + "\r\n").getBytes(StandardCharsets.ISO_8859_1));
    }

    void header(char type, long number) {
        long target = reserve(HEADER_BYTES_MAX);
        RawMemory.putByte(target, (byte) type);
        at = RespText.putCrLf(RespText.putLong(target + 1, number));
    }

    private void crLf() {
        at = RespText.putCrLf(reserve(2));
    }
}
