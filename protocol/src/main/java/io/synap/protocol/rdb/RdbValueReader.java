package io.synap.protocol.rdb;

import io.synap.protocol.rdb.RdbPackedReader.Format;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/** Reads one value in any of its encodings, and emits its items. Confined to its owner. */
final class RdbValueReader {

    private static final String MODULE_LETTERS = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

    /** A node of a list that is one large element. */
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
            case RdbTypes.STRING -> items.accept(new RdbValueElement.Text(string()));
            case RdbTypes.LIST -> each(() -> new RdbValueElement.Element(string()));
            case RdbTypes.SET -> each(() -> new RdbValueElement.Member(string()));
            case RdbTypes.SORTED_SET_OF_TEXTS -> each(() -> scored(string(), scoreOfText()));
            case RdbTypes.SORTED_SET -> each(() -> scored(string(), Double.longBitsToDouble(in.littleEndian(8))));
            case RdbTypes.HASH -> each(() -> new RdbValueElement.Field(string(), string(), 0));
            case RdbTypes.HASH_OF_VALKEY ->
                each(() -> new RdbValueElement.Field(string(), string(), Math.max(0, in.littleEndian(8))));
            case RdbTypes.HASH_WITH_DEADLINES -> {
                long earliest = in.littleEndian(8);
                each(() -> {
                    long later = in.number();
                    return new RdbValueElement.Field(string(), string(), later == 0 ? 0 : earliest + later - 1);
                });
            }
            case RdbTypes.HASH_LISTPACK_WITH_DEADLINES -> {
                in.skip(8);
                eachPacked(Format.LISTPACK, at -> new RdbValueElement.Field(at.next(), at.next(), at.nextInteger()));
            }
            case RdbTypes.HASH_ZIPLIST -> eachPacked(Format.ZIPLIST, RdbValueReader::field);
            case RdbTypes.HASH_LISTPACK -> eachPacked(Format.LISTPACK, RdbValueReader::field);
            case RdbTypes.SET_OF_INTEGERS -> eachPacked(Format.INTSET, at -> new RdbValueElement.Member(at.next()));
            case RdbTypes.SET_LISTPACK -> eachPacked(Format.LISTPACK, at -> new RdbValueElement.Member(at.next()));
            case RdbTypes.SORTED_SET_ZIPLIST -> eachPacked(Format.ZIPLIST, at -> scored(at.next(), score(at.next())));
            case RdbTypes.SORTED_SET_LISTPACK -> eachPacked(Format.LISTPACK, at -> scored(at.next(), score(at.next())));
            case RdbTypes.LIST_ZIPLIST -> eachPacked(Format.ZIPLIST, at -> new RdbValueElement.Element(at.next()));
            case RdbTypes.LIST_OF_ZIPLISTS -> nodes(Format.ZIPLIST);
            case RdbTypes.LIST_OF_LISTPACKS -> nodes(Format.LISTPACK);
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

    /** A string; an empty one after {@link RdbValueElement.Unsupported}. */
    byte[] string() {
        byte[] string = in.stringUnlessLarge();
        if (string == null) {
            tooLarge();
        }
        return string == null ? new byte[0] : string;
    }

    void tooLarge() {
        items.accept(new RdbValueElement.Unsupported("it has a part of more than " + in.stringBytesMax() + " bytes"));
    }

    private void each(Supplier<RdbValueElement> next) {
        for (long left = in.count(); left > 0; left--) {
            items.accept(next.get());
        }
    }

    private void eachPacked(Format format, Function<RdbPackedReader, RdbValueElement> next) {
        byte[] bytes = in.stringUnlessLarge();
        if (bytes == null) {
            tooLarge();
            return;
        }
        RdbPackedReader entries = new RdbPackedReader(format, bytes);
        while (entries.hasNext()) {
            items.accept(next.apply(entries));
        }
    }

    private void nodes(Format format) {
        for (long left = in.count(); left > 0; left--) {
            long kind = format == Format.LISTPACK ? in.number() : PACKED_NODE;
            if (kind == PLAIN_NODE) {
                items.accept(new RdbValueElement.Element(string()));
            } else if (kind == PACKED_NODE) {
                eachPacked(format, at -> new RdbValueElement.Element(at.next()));
            } else {
                throw RdbException.damaged("a list has a node of an unknown kind");
            }
        }
    }

    private static RdbValueElement field(RdbPackedReader at) {
        return new RdbValueElement.Field(at.next(), at.next(), 0);
    }

    private static RdbValueElement scored(byte[] name, double score) {
        if (Double.isNaN(score)) {
            throw RdbException.damaged("a score is not a number");
        }
        return new RdbValueElement.Scored(name, score);
    }

    private double scoreOfText() {
        int length = in.unsignedByte();
        return switch (length) {
            case 253 -> Double.NaN;
            case 254 -> Double.POSITIVE_INFINITY;
            case 255 -> Double.NEGATIVE_INFINITY;
            default -> score(in.bytes(length));
        };
    }

    private static double score(byte[] text) {
        try {
            String lower = new String(text, StandardCharsets.ISO_8859_1).toLowerCase(Locale.ROOT);
            return Double.parseDouble(lower.replace("inf", "Infinity"));
        } catch (NumberFormatException other) {
            return Double.NaN;
        }
    }

    /** Skips the data of a module, and returns the name of its type. Each part of the data starts with its kind. */
    static String skipModule(RdbInput in) {
        long id = in.number();
        for (long kind = in.number(); kind != 0; kind = in.number()) {
            switch (Math.clamp(kind, 0, 6)) {
                case 1, 2 -> in.number();
                case 3 -> in.skip(4);
                case 4 -> in.skip(8);
                case 5 -> in.stringUnlessLarge();
                default -> throw RdbException.damaged("the data of a module has a part of an unknown kind");
            }
        }
        StringBuilder name = new StringBuilder();
        for (int shift = 58; shift >= 10; shift -= 6) {
            name.append(MODULE_LETTERS.charAt((int) (id >>> shift) & 63));
        }
        return name.toString();
    }

    /** The count, perhaps the position of the next insertion, and for each element its index, its kind and its value. */
    private void skipArray() {
        items.accept(new RdbValueElement.Unsupported("it has the type array"));
        long count = in.count();
        if (in.number() != 0) {
            var _ = in.number();
        }
        for (long i = 0; i < count; i++) {
            var _ = in.number();
            long kind = in.number();
            if (kind == 1 || kind == 2) {
                in.skip(8);
            } else {
                var _ = in.stringUnlessLarge();
            }
        }
    }
}
