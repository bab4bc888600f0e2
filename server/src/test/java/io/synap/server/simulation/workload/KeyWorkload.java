package io.synap.server.simulation.workload;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Locale;

/** Concurrent, partly pipelined operations on a few keys, which must be linearizable. Confined to simulated threads. */
final class KeyWorkload implements Workload {
    /** The data type of the keys. */
    enum Type {
        REGISTER,
        COUNTER,
        LIST,
        PAIR
    }

    private final WorkloadContext context;
    private final Type type;
    private final String name;
    private final KeyPool pool;
    private final int keyCount;
    private final Deque<String> recentValues = new ArrayDeque<>(List.of("0", "1", "2"));

    KeyWorkload(WorkloadContext context, Type type) {
        this.context = context;
        this.type = type;
        name = type.name().toLowerCase(Locale.ROOT);
        keyCount = context.random.nextInt(1, 4);
        pool = new KeyPool(context, this::newKeys, type == Type.LIST ? KeyOperation::range : KeyOperation::get);
    }

    private List<String> newKeys() {
        String key = context.newName(name);
        if (type != Type.PAIR) {
            return List.of(key);
        }
        // A pair in two shards gets CROSS_SLOT while they are in different groups.
        return List.of(key, context.groups == 1 || context.oneIn(3) ? context.newName(name) : key + "b");
    }

    @Override
    public void start() {
        pool.start();
        for (int i = context.random.nextInt(3, 6); i > 0; i--) {
            ClusterClient client = new ClusterClient(context, name);
            if (context.oneIn(2)) {
                client.pinnedTo(context.random.nextInt(60));
            }
            context.repeat(client.name, 800, () -> step(client));
        }
    }

    private void step(ClusterClient client) throws InterruptedException {
        KeyHistory history = pool.get(context.random.nextInt(keyCount));
        List<KeyOperation> pipeline = new ArrayList<>();
        for (int i = context.oneIn(4) ? context.random.nextInt(2, 5) : 1; i > 0; i--) {
            pipeline.add(nextOperation(history.keys.getFirst(), history.keys.getLast()));
        }
        var _ = pool.execute(
                client,
                history,
                pipeline.stream().allMatch(KeyOperation::canBePipelined) ? pipeline : pipeline.subList(0, 1));
    }

    private KeyOperation nextOperation(String key, String secondKey) {
        int choice = context.random.nextInt(10);
        return switch (type) {
            case REGISTER ->
                switch (choice) {
                    case 0 -> KeyOperation.set(key, newValue());
                    case 1, 2 -> KeyOperation.setIf(key, newValue(), /* exists= */ false);
                    case 3 -> KeyOperation.setIf(key, newValue(), /* exists= */ true);
                    case 4 -> KeyOperation.compareAndSet(key, context.pick(List.copyOf(recentValues)), newValue());
                    case 5 -> KeyOperation.delete(key);
                    case 6 -> context.oneIn(2) ? KeyOperation.delete(key) : KeyOperation.getAndDelete(key);
                    case 7 -> KeyOperation.increment(key);
                    default -> KeyOperation.get(key);
                };
            case COUNTER -> choice < 7 ? KeyOperation.increment(key) : KeyOperation.get(key);
            case LIST ->
                switch (choice) {
                    case 0, 1, 2, 3 -> KeyOperation.push(key, "item" + context.nextId());
                    case 4, 5 -> KeyOperation.pop(key);
                    case 6, 7, 8 -> KeyOperation.blockingPop(key, context.random.nextInt(1, 5));
                    default -> KeyOperation.range(key);
                };
            case PAIR ->
                switch (choice) {
                    case 0, 1 -> KeyOperation.setBoth(key, secondKey, newValue());
                    case 2, 3, 4, 5 -> KeyOperation.swapBoth(key, secondKey, newValue(), context.oneIn(2));
                    case 6 -> KeyOperation.get(secondKey);
                    // kv.mget is not atomic across groups, so it needs a common hash tag there.
                    default ->
                        context.groups == 1 || secondKey.equals(key + "b")
                                ? KeyOperation.getBoth(key, secondKey)
                                : KeyOperation.get(key);
                };
        };
    }

    /** Values are so far apart that increments keep them unique. */
    private String newValue() {
        recentValues.removeFirst();
        recentValues.addLast(Long.toString(context.nextId() * 100));
        return recentValues.getLast();
    }

    @Override
    public void verify() throws InterruptedException {
        pool.verify();
    }

    @Override
    public String toString() {
        return name + "s";
    }
}
