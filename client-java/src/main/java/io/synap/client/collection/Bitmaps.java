package io.synap.client.collection;

import io.synap.client.codec.Codec;
import io.synap.client.transport.Caller;
import io.synap.client.transport.Command;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import java.util.Collection;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;

/** Strings as arrays of bits. Bit 0 is the highest one of the first byte, and bits after the end are 0. Thread-safe, immutable. */
public final class Bitmaps {
    private static final Command SETBIT = Command.inSession("bitmap.setbit");
    private static final Command GETBIT = Command.repeatable("bitmap.getbit");
    private static final Command BITCOUNT = Command.repeatable("bitmap.bitcount");
    private static final Command BITPOS = Command.repeatable("bitmap.bitpos");
    private static final Command BITOP = Command.inSession("bitmap.bitop");

    private final CollectionCommandSender<byte[]> commandSender;

    public Bitmaps(Caller caller) {
        commandSender = new CollectionCommandSender<>(caller, Codec.bytes());
    }

    /** Sets a bit, and returns its previous value. */
    public CompletionStage<Boolean> set(String key, long offset, boolean value) {
        return commandSender.call(
                SETBIT,
                CollectionCommandSender.keyArguments(key)
                        .integer("offset", offset)
                        .integer("value", value ? 1 : 0),
                result -> result.get("old_value").integer() == 1);
    }

    public CompletionStage<Boolean> get(String key, long offset) {
        return commandSender.call(
                GETBIT,
                CollectionCommandSender.keyArguments(key).integer("offset", offset),
                result -> result.get("value").integer() == 1);
    }

    /** The number of bits that are set. */
    public CompletionStage<Long> count(String key) {
        return commandSender.call(
                BITCOUNT,
                CollectionCommandSender.keyArguments(key),
                result -> result.get("count").integer());
    }

    /** The offset of the first bit with this value. */
    public CompletionStage<OptionalLong> first(String key, boolean value) {
        return commandSender.call(
                BITPOS, CollectionCommandSender.keyArguments(key).integer("value", value ? 1 : 0), result -> {
                    Value position = result.get("position");
                    return position.isNull() ? OptionalLong.empty() : OptionalLong.of(position.integer());
                });
    }

    /** Stores the bits that are set in all sources. Returns the length in bytes. */
    public CompletionStage<Long> and(String destination, Collection<String> sources) {
        return combine("and", destination, sources);
    }

    /** Stores the bits that are set in any source. Returns the length in bytes. */
    public CompletionStage<Long> or(String destination, Collection<String> sources) {
        return combine("or", destination, sources);
    }

    private CompletionStage<Long> combine(String operation, String destination, Collection<String> sources) {
        return commandSender.call(
                BITOP,
                Arguments.none()
                        .text("operation", operation)
                        .text("destination", destination)
                        .texts("source_keys", sources),
                result -> result.get("length").integer());
    }
}
