package io.synap.bench.memory;

import io.synap.bench.load.BenchRespClient;
import io.synap.bench.load.BenchRespRequest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;

/**
 * Stores the same strings of log-normal sizes on several servers, and keeps their total size constant while the median
 * shifts. Confined to one thread.
 */
final class MixedValues {
    private static final double SIGMA = 1.5;
    private static final byte[] CONTENT = new byte[1 << 20];
    private static final int BATCH_BYTES = 256 << 10;

    private record Key(int number, int valueBytes) {
        String name() {
            return "page:" + number;
        }
    }

    private final List<BenchRespClient> connections;
    private final int databases;
    private final long targetBytes;
    private final Random random = new Random(1);
    private final BenchRespRequest batch = new BenchRespRequest();
    private List<Key> keys = new ArrayList<>();
    private int batchCommands;
    private int nextNumber;
    private long storedBytes;

    MixedValues(List<BenchRespClient> connections, int databases, long targetBytes) {
        this.connections = connections;
        this.databases = databases;
        this.targetBytes = targetBytes;
    }

    int keyCount() {
        return keys.size();
    }

    /** Replaces three quarters of the keys in random order. The others stay scattered over the allocator's pages. */
    void shiftTo(int medianBytes) throws IOException {
        Collections.shuffle(keys, random);
        List<Key> replaced = keys.subList(keys.size() / 4, keys.size());
        keys = new ArrayList<>(keys.subList(0, keys.size() / 4));
        for (Key key : replaced) {
            select(key).command("DEL", key.name());
            storedBytes -= key.valueBytes();
            endCommand();
            addValues(medianBytes);
        }
        addValues(medianBytes);
        send();
    }

    private void addValues(int medianBytes) throws IOException {
        while (storedBytes < targetBytes) {
            double size = medianBytes * Math.exp(SIGMA * random.nextGaussian());
            Key key = new Key(nextNumber++, (int) Math.clamp(size, 1, CONTENT.length));
            select(key).begin(3).argument("SET").argument(key.name()).argument(CONTENT, 0, key.valueBytes());
            keys.add(key);
            storedBytes += key.valueBytes();
            endCommand();
        }
    }

    private BenchRespRequest select(Key key) {
        if (databases > 1) {
            batch.command("SELECT", Integer.toString(key.number() % databases));
            batchCommands++;
        }
        return batch;
    }

    private void endCommand() throws IOException {
        batchCommands++;
        if (batch.length() >= BATCH_BYTES) {
            send();
        }
    }

    private void send() throws IOException {
        for (BenchRespClient connection : connections) {
            connection.send(batch);
        }
        for (BenchRespClient connection : connections) {
            for (int i = 0; i < batchCommands; i++) {
                connection.skipReply();
            }
        }
        batch.clear();
        batchCommands = 0;
    }
}
