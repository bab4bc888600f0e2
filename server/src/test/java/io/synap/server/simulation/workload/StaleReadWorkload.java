package io.synap.server.simulation.workload;

import java.time.Duration;
import java.util.List;

/**
 * Checks the leader lease and the read fence. Confined to simulated threads.
 *
 * <p>Each member has a writer that tries again at once when it gets no reply, so a new leader has a write as soon as it
 * serves. The other members then read that key. Each write goes to another key than the previous one, because a former
 * leader holds back the read of a key with an uncommitted write.
 */
final class StaleReadWorkload implements Workload {
    private static final int KEYS_PER_WRITER = 4;
    private static final int TRIES_MAX = 4;
    private static final Duration SLOW_WRITE = Duration.ofMillis(50);

    private final WorkloadContext context;
    private final KeyPool pool;
    private final MemberReaders readers;

    StaleReadWorkload(WorkloadContext context) {
        this.context = context;
        pool = new KeyPool(context, () -> List.of(context.newName("probe")), KeyOperation::get);
        readers = new MemberReaders(context);
    }

    @Override
    public void start() {
        pool.start();
        int members = context.members().size();
        for (int i = 0; i < members; i++) {
            ClusterClient writer = new ClusterClient(context, "writer")
                    .pinnedTo(i)
                    .timeout(context.random.nextInt(200, 700))
                    .retries(0);
            int firstKey = i * KEYS_PER_WRITER;
            context.repeat(writer.name, 200 * members, () -> writeAndRead(writer, firstKey));
        }
    }

    private void writeAndRead(ClusterClient writer, int firstKey) throws InterruptedException {
        long begin = context.timestamp();
        int rotation = context.random.nextInt(KEYS_PER_WRITER);
        for (int i = 0; i < TRIES_MAX; i++) {
            KeyHistory history = pool.get(firstKey + (rotation + i) % KEYS_PER_WRITER);
            Request write = pool.execute(
                    writer, history, List.of(KeyOperation.set(history.keys.getFirst(), "v" + context.nextId())));
            if (write.succeeded()) {
                // A delayed write is likely to be among the first ones of a new leader or shard owner.
                if (i > 0 || write.end - begin > SLOW_WRITE.toNanos() || context.oneIn(3)) {
                    readers.readExceptOn(write.member, reader -> pool.read(reader, history));
                }
                return;
            }
            if (write.attempts == 0) {
                break;
            }
        }
        // The member is down or cut off, so further writes would only use up the request budget.
        Thread.sleep(4000);
    }

    @Override
    public void verify() throws InterruptedException {
        pool.verify();
    }

    @Override
    public String toString() {
        return "stale reads";
    }
}
