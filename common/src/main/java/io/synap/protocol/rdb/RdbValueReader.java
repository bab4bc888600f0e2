package io.synap.protocol.rdb;

import io.synap.protocol.rdb.RdbPackedReader.Format;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/** Reads one value in any of its encodings, and emits its items. Confined to its owner. */
final class RdbValueReader {
    /** The length byte of a text score that stands for NaN. */
    private static final int SCORE_NAN = 253;

    private static final int SCORE_POSITIVE_INFINITY = 254;
    private static final int SCORE_NEGATIVE_INFINITY = 255;

    private static final String MODULE_NAME_ALPHABET =
            "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

    /** The kind of a quicklist node that holds one large element. */
    private static final int PLAIN_NODE = 1;

    private static final int PACKED_NODE = 2;

    private final RdbInput in;
    private final Consumer<RdbValueElement> items;

    RdbValueReader(RdbInput in, Consumer<RdbValueElement> items) {
        this.in = in;
        this.items = items;
    }

    void read(int type) {
        switch (type) {
            case RdbTypes.STRING -> items.accept(new RdbValueElement.Text(readString()));
            case RdbTypes.LIST -> emitItems(() -> new RdbValueElement.Element(readString()));
            case RdbTypes.SET -> emitItems(() -> new RdbValueElement.Member(readString()));
            case RdbTypes.SORTED_SET_TEXT_SCORES -> emitItems(() -> scored(readString(), readTextScore()));
            case RdbTypes.SORTED_SET ->
                emitItems(() -> scored(readString(), Double.longBitsToDouble(in.readLittleEndian(8))));
            case RdbTypes.HASH -> emitItems(() -> new RdbValueElement.Field(readString(), readString(), 0));
            case RdbTypes.VALKEY_HASH ->
                emitItems(() ->
                        new RdbValueElement.Field(readString(), readString(), Math.max(0, in.readLittleEndian(8))));
            case RdbTypes.HASH_WITH_DEADLINES -> {
                // Each field stores its expiry time minus the earliest one, plus 1; 0 means no expiry.
                long earliest = in.readLittleEndian(8);
                emitItems(() -> {
                    long delta = in.readNumber();
                    return new RdbValueElement.Field(readString(), readString(), delta == 0 ? 0 : earliest + delta - 1);
                });
            }
            case RdbTypes.HASH_LISTPACK_WITH_DEADLINES -> {
                in.skip(8);
                emitPackedItems(
                        Format.LISTPACK,
                        packed -> new RdbValueElement.Field(packed.next(), packed.next(), packed.nextInteger()));
            }
            case RdbTypes.HASH_ZIPLIST -> emitPackedItems(Format.ZIPLIST, RdbValueReader::readField);
            case RdbTypes.HASH_LISTPACK -> emitPackedItems(Format.LISTPACK, RdbValueReader::readField);
            case RdbTypes.SET_INTSET ->
                emitPackedItems(Format.INTSET, packed -> new RdbValueElement.Member(packed.next()));
            case RdbTypes.SET_LISTPACK ->
                emitPackedItems(Format.LISTPACK, packed -> new RdbValueElement.Member(packed.next()));
            case RdbTypes.SORTED_SET_ZIPLIST ->
                emitPackedItems(Format.ZIPLIST, packed -> scored(packed.next(), parseScore(packed.next())));
            case RdbTypes.SORTED_SET_LISTPACK ->
                emitPackedItems(Format.LISTPACK, packed -> scored(packed.next(), parseScore(packed.next())));
            case RdbTypes.LIST_ZIPLIST ->
                emitPackedItems(Format.ZIPLIST, packed -> new RdbValueElement.Element(packed.next()));
            case RdbTypes.LIST_OF_ZIPLISTS -> readQuicklist(Format.ZIPLIST);
            case RdbTypes.LIST_OF_LISTPACKS -> readQuicklist(Format.LISTPACK);
            case RdbTypes.STREAM_1, RdbTypes.STREAM_2, RdbTypes.STREAM_3, RdbTypes.STREAM_4, RdbTypes.STREAM_5 ->
                new RdbStreamReader(in, this, items, type).read();
            case RdbTypes.MODULE ->
                items.accept(new RdbValueElement.Unsupported("it has the type " + skipModule(in) + " of a module"));
            case RdbTypes.ARRAY -> skipArray();
            default ->
                throw new RdbException("a value has the unknown type " + type
                        + ": the data is damaged, or from a version of Redis that is not supported");
        }
    }

    /** Reads a string. If it is too large, emits {@link RdbValueElement.Unsupported} and returns an empty string. */
    byte[] readString() {
        byte[] string = in.readStringOrSkip();
        if (string == null) {
            reportTooLarge();
        }
        return string == null ? new byte[0] : string;
    }

    void reportTooLarge() {
        items.accept(new RdbValueElement.Unsupported("it has a part of more than " + in.stringBytesMax() + " bytes"));
    }

    private void emitItems(Supplier<RdbValueElement> itemReader) {
        for (long remaining = in.readCount(); remaining > 0; remaining--) {
            items.accept(itemReader.get());
        }
    }

    private void emitPackedItems(Format format, Function<RdbPackedReader, RdbValueElement> itemReader) {
        byte[] bytes = in.readStringOrSkip();
        if (bytes == null) {
            reportTooLarge();
            return;
        }
        RdbPackedReader entries = new RdbPackedReader(format, bytes);
        while (entries.hasNext()) {
            items.accept(itemReader.apply(entries));
        }
    }

    private void readQuicklist(Format format) {
        for (long remaining = in.readCount(); remaining > 0; remaining--) {
            long kind = format == Format.LISTPACK ? in.readNumber() : PACKED_NODE;
            if (kind == PLAIN_NODE) {
                items.accept(new RdbValueElement.Element(readString()));
            } else if (kind == PACKED_NODE) {
                emitPackedItems(format, packed -> new RdbValueElement.Element(packed.next()));
            } else {
                throw RdbException.damaged("a list has a node of an unknown kind");
            }
        }
    }

    private static RdbValueElement readField(RdbPackedReader packed) {
        return new RdbValueElement.Field(packed.next(), packed.next(), 0);
    }

    private static RdbValueElement scored(byte[] name, double score) {
        if (Double.isNaN(score)) {
            throw RdbException.damaged("a score is not a number");
        }
        return new RdbValueElement.Scored(name, score);
    }

    private double readTextScore() {
        int length = in.readUnsignedByte();
        return switch (length) {
            case SCORE_NAN -> Double.NaN;
            case SCORE_POSITIVE_INFINITY -> Double.POSITIVE_INFINITY;
            case SCORE_NEGATIVE_INFINITY -> Double.NEGATIVE_INFINITY;
            default -> parseScore(in.readBytes(length));
        };
    }

    private static double parseScore(byte[] text) {
        try {
            String lower = new String(text, StandardCharsets.ISO_8859_1).toLowerCase(Locale.ROOT);
            return Double.parseDouble(lower.replace("inf", "Infinity"));
        } catch (NumberFormatException e) {
            return Double.NaN;
        }
    }

    /** Skips the data of a module, and returns the name of its type. Each part of the data starts with its kind. */
    static String skipModule(RdbInput in) {
        long id = in.readNumber();
        for (long kind = in.readNumber(); kind != 0; kind = in.readNumber()) {
            // The module opcodes are 1 and 2 for integers, 3 for a float, 4 for a double and 5 for a string; 0 ends the
            // data.
            switch (Math.clamp(kind, 0, 6)) {
                case 1, 2 -> in.readNumber();
                case 3 -> in.skip(4);
                case 4 -> in.skip(8);
                case 5 -> in.readStringOrSkip();
                default -> throw RdbException.damaged("the data of a module has a part of an unknown kind");
            }
        }
        // The module id holds nine 6-bit name characters, followed by a 10-bit version.
        StringBuilder name = new StringBuilder();
        for (int shift = 58; shift >= 10; shift -= 6) {
            name.append(MODULE_NAME_ALPHABET.charAt((int) (id >>> shift) & 63));
        }
        return name.toString();
    }

    /** Skips an array value: the count, an optional insert position, and the index, kind and value of each element. */
    private void skipArray() {
        items.accept(new RdbValueElement.Unsupported("it has the type array"));
        long count = in.readCount();
        if (in.readNumber() != 0) {
            var _ = in.readNumber();
        }
        for (long i = 0; i < count; i++) {
            var _ = in.readNumber();
            long kind = in.readNumber();
            // Kinds 1 and 2 are stored in eight bytes, and the others as strings.
            if (kind == 1 || kind == 2) {
                in.skip(8);
            } else {
                var _ = in.readStringOrSkip();
            }
        }
    }
}
