package io.synap.server.process.linearizability;

import io.synap.server.Eventually;
import io.synap.server.process.ClusterProcesses;
import io.synap.server.process.SealedRoom;
import io.synap.server.testkit.RespClient;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/** The clients and the history of one round of {@link ClusterLinearizabilityTest}, on keys of their own. Confined to one thread. */
final class ClusterHistoryRound implements AutoCloseable {
    @FunctionalInterface
    private interface Session {
        void run(Random random) throws IOException;
    }

    /** The longest is longer than most pauses, so that a paused leader still answers, and must not show what is old by then. */
    private static final int[] REPLY_MILLIS_MAX = {500, 1_500, 8_000};

    /** How many requests a client sends to a member before it asks another one. */
    private static final int REQUESTS_MEAN = 20;

    private final ClusterProcesses members;
    private final RegisterWorkload registers;
    private final QueueDeliveryWorkload jobs;
    private final RoomOffsetWorkload events;
    private final TtlWorkload countdown;
    private final List<RoomSubscriberWorkload> subscribers = new ArrayList<>();
    private final AtomicInteger memberReads = new AtomicInteger();
    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    private final List<Future<?>> clients = new ArrayList<>();
    private long pauseNanos;
    private volatile boolean over;

    ClusterHistoryRound(ClusterProcesses members, String prefix, TtlWorkload countdown) {
        this.members = members;
        this.registers = new RegisterWorkload(prefix);
        this.jobs = new QueueDeliveryWorkload(prefix);
        this.events = new RoomOffsetWorkload(prefix, true);
        this.countdown = countdown;
    }

    /** @param rate about the most requests per second of all clients */
    void start(Random seeds, int rate) {
        jobs.create(members, members.awaitLeader());
        events.create(members, members.awaitLeader());
        List<Session> sessions = new ArrayList<>();
        // Who only reads is never held up by a write that a leader without the others cannot confirm.
        Stream.<ClusterWorkload.Use>of(
                        registers::use,
                        registers::use,
                        registers::use,
                        registers::use,
                        registers::use,
                        registers::read,
                        registers::read,
                        registers::read,
                        jobs::use,
                        jobs::use,
                        events::use,
                        events::use,
                        countdown::use)
                .forEach(use -> sessions.add(random -> request(use, random)));
        sessions.add(random -> request(this::writeThenRead, random));
        for (int i = 0; i < ClusterProcesses.COUNT; i++) {
            int member = i;
            RoomSubscriberWorkload staying = subscriber();
            sessions.add(_ -> staying.follow(member, () -> over));
            sessions.add(random -> read(member, random.nextInt(RegisterWorkload.KEYS), random));
        }
        RoomSubscriberWorkload moving = subscriber();
        sessions.add(random -> {
            if (random.nextBoolean()) {
                moving.forgetCursor();
            }
            moving.follow(random.nextInt(ClusterProcesses.COUNT), () -> over || random.nextInt(4) == 0);
        });
        pauseNanos =
                Duration.ofSeconds(sessions.size() - ClusterProcesses.COUNT).toNanos() / rate;
        for (Session session : sessions) {
            Random random = new Random(seeds.nextLong());
            clients.add(threads.submit(() -> repeat(session, random)));
        }
    }

    private RoomSubscriberWorkload subscriber() {
        subscribers.add(new RoomSubscriberWorkload(members, events));
        return subscribers.getLast();
    }

    private void repeat(Session session, Random random) {
        while (!over) {
            attempt(session, random);
            pause(random);
        }
    }

    private static void attempt(Session session, Random random) {
        try {
            session.run(random);
        } catch (IOException e) {
            // The history has the unknown outcome, and the client connects again.
        }
    }

    private void pause(Random random) {
        LockSupport.parkNanos(random.nextLong(2 * pauseNanos));
    }

    private static int patience(Random random) {
        return REPLY_MILLIS_MAX[random.nextInt(REPLY_MILLIS_MAX.length)];
    }

    private void request(ClusterWorkload.Use use, Random random) throws IOException {
        try (RespClient client = members.connect(random.nextInt(ClusterProcesses.COUNT), patience(random))) {
            while (!over && use.use(client, random) && random.nextInt(REQUESTS_MEAN) > 0) {
                pause(random);
            }
        }
    }

    /** A follower lags for milliseconds, which independent reads at a low rate would miss. */
    private boolean writeThenRead(RespClient client, Random random) throws IOException {
        int key = random.nextInt(RegisterWorkload.KEYS);
        boolean wrote = registers.write(client, key);
        read(random.nextInt(ClusterProcesses.COUNT), key, random);
        return wrote;
    }

    private void read(int member, int key, Random random) throws IOException {
        registers.readByHttp(members, member, key, patience(random));
        memberReads.incrementAndGet();
    }

    /** Stops the clients of a healthy cluster, and returns the violations. */
    List<String> verify() throws Exception {
        Eventually.until(() -> memberReads.get() > 0 && jobs.size() > 0 && events.size() > 0);
        over = true;
        Random random = new Random(0);
        attempt(_ -> wakeSubscribers(), random);
        for (Future<?> each : clients) {
            each.get();
        }
        for (RoomSubscriberWorkload each : subscribers) {
            Eventually.untilAskingRarely(() -> {
                attempt(_ -> each.follow(random.nextInt(ClusterProcesses.COUNT), each::hasAll), random);
                return each.hasAll() || !events.violations().isEmpty();
            });
        }
        List<String> violations = ClusterWorkload.verify(members, List.of(registers, jobs, events, countdown));
        if (deliveries() == 0) {
            violations.add("no subscriber has received an event");
        }
        return violations;
    }

    private void wakeSubscribers() throws IOException {
        try (RespClient client = members.connect(0, REPLY_MILLIS_MAX[0])) {
            var _ = events.publish(client);
        }
    }

    private int deliveries() {
        return subscribers.stream().mapToInt(RoomSubscriberWorkload::received).sum();
    }

    @Override
    public String toString() {
        return "%d operations on keys (%d HTTP reads at any member), %d on a queue, %d room events, %d deliveries, %d history files"
                .formatted(
                        registers.size(),
                        memberReads.get(),
                        jobs.size(),
                        events.size(),
                        deliveries(),
                        SealedRoom.files(members.data(0)).size());
    }

    @Override
    public void close() {
        over = true;
        threads.shutdownNow();
    }
}
