package io.synap.server.simulation.workload;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Sends writes to a member at the instant at which a fault cuts its links. Confined to simulated threads.
 *
 * <p>Each write is the last one of its key, so the final read shows whether it was lost, repeated, or executed after
 * the end of its member session. A read on another connection follows it at once, and must not see an effect that is
 * never committed.
 */
final class InterruptedWriteWorkload implements Workload {
    private static final int WRITES_PER_FAULT = 6;
    private static final int PREPARATION_MILLIS_MAX = 300;

    private enum Write {
        CREATE,
        OVERWRITE,
        INCREMENT,
        DELETE,
        GET_AND_DELETE,
        PUSH,
        POP
    }

    private final WorkloadContext context;
    private final KeyPool strings;
    private final KeyPool lists;
    private final Deque<Write> nextWrites = new ArrayDeque<>();

    InterruptedWriteWorkload(WorkloadContext context) {
        this.context = context;
        strings = new KeyPool(context, List::of, KeyOperation::get);
        lists = new KeyPool(context, List::of, KeyOperation::range);
    }

    @Override
    public void start() {
        strings.start();
        lists.start();
    }

    /** Opens the connections and creates the keys, which also renews the lease. The result sends the writes. */
    Runnable prepare(int memberIndex, List<String> hashTags, boolean readsAtOnce) throws InterruptedException {
        CountDownLatch prepared = new CountDownLatch(WRITES_PER_FAULT);
        CountDownLatch linksCut = new CountDownLatch(1);
        ClusterClient.Transport[] transports = ClusterClient.Transport.values();
        for (int i = 0; i < WRITES_PER_FAULT; i++) {
            Write write = drawWrite();
            String key = context.pick(hashTags) + "interrupted" + context.nextId();
            KeyPool pool = write == Write.PUSH || write == Write.POP ? lists : strings;
            KeyHistory history = pool.add(List.of(key));
            ClusterClient writer = new ClusterClient(context, "writer")
                    .over(transports[i % transports.length])
                    .pinnedTo(memberIndex)
                    .patient()
                    .numbered(context.oneIn(3))
                    .retries(0);
            context.spawn(writer.name, () -> {
                var _ = pool.execute(writer, history, List.of(setup(write, key)));
                prepared.countDown();
                linksCut.await();
                if (readsAtOnce) {
                    context.spawn(key, () -> read(memberIndex, pool, history));
                }
                var _ = pool.execute(writer, history, List.of(operation(write, key)));
                writer.close();
            });
        }
        var _ = prepared.await(PREPARATION_MILLIS_MAX, TimeUnit.MILLISECONDS);
        return linksCut::countDown;
    }

    private void read(int memberIndex, KeyPool pool, KeyHistory history) throws InterruptedException {
        Thread.sleep(context.random.nextInt(2, 60));
        ClusterClient reader =
                new ClusterClient(context, "reader").pinnedTo(memberIndex).retries(0);
        pool.read(reader, history);
        reader.close();
    }

    /** Draws without replacement, so that few faults cover all kinds. */
    private Write drawWrite() {
        if (nextWrites.isEmpty()) {
            List<Write> all = new ArrayList<>(List.of(Write.values()));
            Collections.shuffle(all, context.random);
            nextWrites.addAll(all);
        }
        return nextWrites.remove();
    }

    private static KeyOperation setup(Write write, String key) {
        return switch (write) {
            case CREATE -> KeyOperation.delete(key);
            case OVERWRITE, INCREMENT, DELETE, GET_AND_DELETE -> KeyOperation.set(key, "1");
            case PUSH, POP -> KeyOperation.push(key, "1");
        };
    }

    private static KeyOperation operation(Write write, String key) {
        return switch (write) {
            case CREATE -> KeyOperation.setIf(key, "2", /* exists= */ false);
            case OVERWRITE -> KeyOperation.set(key, "2");
            case INCREMENT -> KeyOperation.increment(key);
            case DELETE -> KeyOperation.delete(key);
            case GET_AND_DELETE -> KeyOperation.getAndDelete(key);
            case PUSH -> KeyOperation.push(key, "2");
            case POP -> KeyOperation.pop(key);
        };
    }

    @Override
    public void verify() throws InterruptedException {
        strings.verify();
        lists.verify();
    }

    @Override
    public String toString() {
        return "interrupted writes";
    }
}
