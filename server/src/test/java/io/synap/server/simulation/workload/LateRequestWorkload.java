package io.synap.server.simulation.workload;

import static java.util.Objects.requireNonNull;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Checks that the delayed original of a repeated request does not take effect after the reply. Confined to simulated
 * threads.
 *
 * <p>A member repeats idempotent commands, which have no session number. Only its member session fences their
 * originals, or the retry ID if the client sends one. Each client here raises a setting of its own queue with such a
 * command, so a late original lowers the setting again.
 */
final class LateRequestWorkload implements Workload {
    private static final Duration SLOW_WRITE = Duration.ofMillis(50);

    private final WorkloadContext context;
    private final List<Configurer> configurers = new ArrayList<>();

    LateRequestWorkload(WorkloadContext context) {
        this.context = context;
    }

    @Override
    public void start() {
        int members = context.members().size();
        for (int i = 0; i < members; i++) {
            configurers.add(new Configurer(new ClusterClient(context, "configurer")
                    .over(ClusterClient.Transport.WEBSOCKET)
                    .pinnedTo(i)
                    .patient()
                    .numbered(false)
                    .retries(0)));
        }
        configurers.add(new Configurer(new ClusterClient(context, "configurer")
                .overJson()
                .timeout(500)
                .numbered(true)
                .retries(10)));
        for (Configurer configurer : configurers) {
            configurer.startNextQueue();
            context.repeatAtProbes(configurer.writer.name, 12_000, configurer::step);
        }
    }

    @Override
    public void verify() throws InterruptedException {
        for (Configurer configurer : configurers) {
            configurer.verify();
        }
    }

    @Override
    public String toString() {
        return "late requests";
    }

    /** The writes of one queue's {@code max_depth}, whose value is the index of the write. */
    private record Writes(String queue, List<Request> requests) {
        Command next() {
            return Command.of(
                    Command.Retry.WITH_RETRY_ID,
                    "",
                    "queue.create",
                    "'queue':'" + queue + "','max_depth':" + requests.size(),
                    _ -> "OK");
        }

        Command read() {
            return Command.of(
                    Command.Retry.ALWAYS,
                    "",
                    "queue.stats",
                    "'queue':'" + queue + "'",
                    json -> json.path("settings").path("max_depth").asInt());
        }

        void check(Request read) {
            int index = (Integer) requireNonNull(read.value);
            Request visible = requests.get(index);
            List<Request> later = requests.subList(index + 1, requests.size());
            if (visible.failed() || (visible.succeeded() && later.stream().anyMatch(Request::succeeded))) {
                throw new AssertionError("the queue " + queue
                        + " has the setting of a failed or overwritten request:\n  " + visible
                        + later.stream().map(write -> "\n  " + write).collect(Collectors.joining()) + "\n  " + read);
            }
        }
    }

    private final class Configurer {
        final ClusterClient writer;
        final List<Writes> queues = new ArrayList<>();

        Configurer(ClusterClient writer) {
            this.writer = writer;
        }

        void startNextQueue() {
            queues.add(new Writes(context.newName("setting"), new ArrayList<>()));
        }

        /**
         * A slow write may have been repeated. It is overwritten once, and then its queue is left alone, so that the
         * final read sees the original whenever it arrives.
         */
        void step() throws InterruptedException {
            Writes writes = queues.getLast();
            Request write = writer.call(writes.next());
            writes.requests.add(write);
            if (write.attempts > 0 && write.end != Request.NEVER && write.end - write.begin > SLOW_WRITE.toNanos()) {
                writes.requests.add(writer.call(writes.next()));
                startNextQueue();
            }
        }

        void verify() throws InterruptedException {
            for (Writes writes : queues) {
                if (writes.requests.stream().anyMatch(Request::succeeded)) {
                    writes.check(writer.callUntilSuccess(writes.read()));
                }
            }
        }
    }
}
