package io.synap.bench.soak;

import io.synap.bench.load.BenchRespClient;
import io.synap.client.SynapClient;
import io.synap.client.error.RejectedException;
import io.synap.client.live.Live;
import io.synap.client.queue.BlockingQueues;
import io.synap.client.room.BlockingRooms;
import io.synap.client.room.BlockingSharedGroup;
import io.synap.client.room.From;
import io.synap.client.room.SharedGroupSettings;
import java.io.IOException;
import java.time.Duration;

/**
 * Each step connects, subscribes, creates a queue, a room and a group, and deletes those of the previous step. Names
 * are never reused, so any state leaked per name or connection accumulates. Confined to its runner's thread.
 */
final class ResourceChurnLoad implements SoakLoad {
    private final SoakContext run;
    private final String prefix;
    private long iteration;
    private long removed;

    ResourceChurnLoad(SoakContext run, String prefix) {
        this.run = run;
        this.prefix = prefix;
    }

    @Override
    public void step() throws IOException {
        try (SynapClient client = run.connect(iteration)) {
            BlockingQueues<String> queues = client.queues().blocking();
            BlockingRooms<String> rooms = client.rooms().blocking();
            for (; removed < iteration; removed++) {
                String old = prefix + ":" + removed;
                deleteIfExists(() -> queues.delete(old));
                deleteIfExists(() -> rooms.delete(old));
            }
            String name = prefix + ":" + iteration++;
            String key = name + ":key";
            queues.create(name);
            rooms.getOrCreate(name);
            BlockingSharedGroup<String> group = client.rooms().group(name, name).blocking();
            group.create(From.first(), SharedGroupSettings.unchanged());
            // The server must release these subscriptions, and the leases below, when the connection closes.
            var _ = Live.forEach(client.rooms().follow(name, From.next()), _ -> {});
            var _ = Live.forEach(client.pubsub().subscribe(name, name + ".>"), _ -> {});
            var _ = Live.forEach(client.kv().watch(key), _ -> {});
            queues.publish(name, name);
            rooms.publish(name, name);
            var _ = queues.receive(name);
            var _ = group.receive(name, 1, Duration.ZERO);
            try (BenchRespClient resp = new BenchRespClient(run.node(iteration).port())) {
                resp.text("WATCH", key);
                resp.text("SET", key, name, "PX", "100");
            }
        }
    }

    private static void deleteIfExists(Runnable deletion) {
        try {
            deletion.run();
        } catch (RejectedException e) {
            // NOT_FOUND is expected if a kill interrupted the creation or the response to an earlier delete.
            if (!e.code().endsWith("_NOT_FOUND")) {
                throw e;
            }
        }
    }
}
