package io.synap.engine;

import static io.synap.engine.CollectionReferenceModel.bytes;

import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.CollectionOperation;
import io.synap.protocol.oplog.CollectionOperation.Item;
import io.synap.protocol.oplog.CollectionOperationWriter;
import io.synap.protocol.oplog.CollectionVerb;
import io.synap.protocol.oplog.ValueType;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;

/** Random operations on a few collections of one shard, which grow to trees of three levels and shrink again. */
final class RandomCollectionOperations {
    static final int KEYS = 8;

    private static final double[] SCORES = {
        0,
        -0.0,
        1,
        -1,
        0.25,
        12.34,
        -12.34,
        1e300,
        0x1p53,
        -0x1p63,
        Double.MIN_VALUE,
        Double.POSITIVE_INFINITY,
        Double.NEGATIVE_INFINITY
    };
    private static final String[] TEXTS = {
        "", "-0", "007", "9223372036854775807", "-9223372036854775808", "9223372036854775808", "\u00ff"
    };

    private final Random random;
    // How the members of the present operation are chosen.
    private int style;
    private int range;

    RandomCollectionOperations(Random random) {
        this.random = random;
    }

    static String key(int number) {
        return "{shard}" + number;
    }

    /** @param size of the collection that the key has */
    CollectionOperation next(int key, ValueType type, int size, long now) {
        // Half of the keys mostly stay small.
        boolean large = random.nextInt(key < KEYS / 2 ? 6 : 100) == 0;
        int count = large ? random.nextInt(random.nextInt(4) == 0 ? 3000 : 300) : random.nextInt(4);
        style = random.nextInt(10) == 0 ? random.nextInt(4) : key % 4;
        range = large || size > 500 ? 4000 : 40;
        Bytes name = bytes(key(key));
        int choice = random.nextInt(100);
        boolean ranked = type == ValueType.LIST || type == ValueType.SORTED_SET;
        if (choice < 2) {
            Item source = new CollectionOperation.Member(bytes(key(random.nextInt(KEYS))));
            return new CollectionOperation(
                    CollectionVerb.COPY, type, name, CollectionOperationWriter.REPLACE, 0, 0, List.of(source));
        }
        if (choice < 20 && ranked) {
            return of(CollectionVerb.REMOVE_RANGES, type, name, 0, items(1 + random.nextInt(2), () -> range(size)));
        }
        if (choice < 40 && type == ValueType.LIST) {
            CollectionVerb verb = choice < 30 ? CollectionVerb.INSERT : CollectionVerb.SET;
            List<Item> items = items(verb == CollectionVerb.SET ? 1 : count, this::member);
            return new CollectionOperation(verb, type, name, 0, 0, random.nextInt(size + 2), items);
        }
        if (choice < 20 && type == ValueType.HASH) {
            return of(
                    CollectionVerb.EXPIRE,
                    type,
                    name,
                    0,
                    items(count, () -> new CollectionOperation.Deadline(text(), deadline(now))));
        }
        return choice < 45 && type != ValueType.LIST
                ? of(CollectionVerb.REMOVE, type, name, 0, items(3 * count, this::member))
                : put(type, name, count, now);
    }

    private CollectionOperation put(ValueType type, Bytes name, int count, long now) {
        int options = random.nextInt(3) > 0 ? 0 : 1 << random.nextInt(type == ValueType.HASH ? 6 : 4);
        if (type == ValueType.HASH && random.nextInt(4) == 0) {
            options = CollectionOperationWriter.WITH_DEADLINES;
        }
        boolean timed = options == CollectionOperationWriter.WITH_DEADLINES;
        boolean equalScores = random.nextInt(3) == 0;
        List<Item> items = items(count, () -> switch (type) {
            case HASH -> new CollectionOperation.Field(text(), text(), timed ? deadline(now) : 0);
            case SORTED_SET -> new CollectionOperation.Scored(text(), equalScores ? 1 : score());
            default -> member();
        });
        if (random.nextInt(60) == 0) {
            long deadline = random.nextBoolean() ? 0 : now + 1 + random.nextInt(500);
            return new CollectionOperation(
                    CollectionVerb.PUT,
                    type,
                    name,
                    CollectionOperationWriter.REPLACE | (timed ? options : 0),
                    deadline,
                    0,
                    items);
        }
        return of(
                type == ValueType.LIST && random.nextBoolean() ? CollectionVerb.PUSH_FIRST : CollectionVerb.PUT,
                type,
                name,
                options,
                items);
    }

    private static CollectionOperation of(
            CollectionVerb verb, ValueType type, Bytes name, int options, List<Item> items) {
        return new CollectionOperation(verb, type, name, options, 0, 0, items);
    }

    private static List<Item> items(int count, Supplier<Item> next) {
        List<Item> items = new ArrayList<>();
        while (items.size() < count) {
            items.add(next.get());
        }
        return items;
    }

    private Item range(int size) {
        int count = random.nextInt(6) == 0 ? random.nextInt(size + 2) : random.nextInt(4);
        int place = random.nextInt(3);
        return new CollectionOperation.Range(
                place == 0 ? 0 : place == 1 ? Math.max(0, size - count) : random.nextInt(size + 1), count);
    }

    private long deadline(long now) {
        return random.nextInt(8) == 0 ? 0 : now - 2 + random.nextInt(random.nextBoolean() ? 30 : 1000);
    }

    double score() {
        return switch (random.nextInt(4)) {
            case 0 -> SCORES[random.nextInt(SCORES.length)];
            case 1 -> random.nextInt(200) - 100;
            // These differ only in bits that the keys of pages do not have.
            case 2 -> 1.7e15 + random.nextInt(3000);
            default -> random.nextGaussian();
        };
    }

    private Item member() {
        return new CollectionOperation.Member(text());
    }

    Bytes text() {
        int number = random.nextInt(Math.max(1, range));
        if (style == 0) {
            return bytes(Long.toString(number % 5 == 0 ? -number * 1_000_003L : number));
        }
        if (number < TEXTS.length) {
            return bytes(TEXTS[number]);
        }
        int length = style == 1
                ? 1
                : number % 1000 == 39 ? 70_000 : style == 2 || number % 9 == 0 ? 300 + number % 160 : number % 70;
        return bytes("m".repeat(length) + number);
    }
}
