package io.synap.server.process.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.client.ClientOptions;
import io.synap.client.SynapClient;
import io.synap.client.codec.Codec;
import io.synap.client.error.SynapClientException;
import io.synap.client.queue.Delivery;
import io.synap.client.queue.QueueSettings;
import io.synap.client.room.From;
import io.synap.client.room.ReadOptions;
import io.synap.client.transaction.Condition;
import io.synap.client.transaction.Transaction;
import io.synap.client.transport.Caller;
import io.synap.client.work.Worker;
import io.synap.server.Eventually;
import io.synap.server.process.ClusterProcesses;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A ticket shop on three members. One transaction sells a seat, starts its job and publishes its event. Two buyers want
 * each seat, the queue of the jobs is often full, and the leader is killed twice.
 */
@Tag("nightly")
@Timeout(300)
final class TicketShopClusterTest {
    private static final int SEATS = 600;
    private static final int BUYERS = 50;
    private static final int QUEUE_DEPTH = 20;

    /** Each sale of which its buyer has learnt, as {@code SEAT=BUYER}. */
    private final Queue<String> sales = new ConcurrentLinkedQueue<>();

    private final CountDownLatch queueWasFull = new CountDownLatch(1);
    private final Semaphore finishedJobs = new Semaphore(0);

    /** The second half of the seats waits for this, so that buyers are active at the second kill too. */
    private final CountDownLatch firstRestart = new CountDownLatch(1);

    @Test
    void eachSoldSeatHasExactlyOneJobAndOneEvent(@TempDir Path folder) throws Exception {
        try (ClusterProcesses members = new ClusterProcesses(folder);
                SynapClient client = connect(members)) {
            Caller.await(client.queues()
                    .create("jobs", QueueSettings.none().maxDepth(QUEUE_DEPTH).maxDeliveries(100)));
            Caller.await(client.rooms().create("sales"));
            client.kv().blocking().set("left", String.valueOf(SEATS));

            sellAllSeats(members, client);

            List<String> owners = Caller.await(client.kv().getAll(seats())).entrySet().stream()
                    .map(Object::toString)
                    .toList();
            assertThat(owners).hasSize(SEATS).containsExactlyInAnyOrderElementsOf(sales);
            assertThat(client.kv().blocking().get("left")).contains("0");
            assertThat(Caller.await(client.lists(Codec.text()).range("done", 0, -1)))
                    .containsExactlyInAnyOrderElementsOf(sales);
            assertThat(Caller.await(client.rooms()
                                    .read(
                                            "sales",
                                            ReadOptions.from(From.first()).limit(1000)))
                            .events())
                    .map(event -> event.data().orElseThrow())
                    .containsExactlyInAnyOrderElementsOf(sales);
            assertThat(Caller.await(client.queues().length("jobs"))).isZero();
        }
    }

    private static SynapClient connect(ClusterProcesses members) {
        members.awaitVoters();
        ClientOptions options = new ClientOptions().deadline(Duration.ofMinutes(1));
        for (int member = 0; member < ClusterProcesses.COUNT; member++) {
            options = options.endpoint("127.0.0.1:" + members.get(member).httpPort());
        }
        return SynapClient.connect(options);
    }

    private static List<String> seats() {
        return IntStream.range(0, SEATS).mapToObj(seat -> "seat:" + seat).toList();
    }

    private void sellAllSeats(ClusterProcesses members, SynapClient client) throws Exception {
        ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
        try {
            List<Future<Boolean>> buyers = IntStream.range(0, BUYERS)
                    .mapToObj(buyer -> threads.submit(() -> buySeats(client, buyer)))
                    .toList();
            queueWasFull.await();
            try (Worker _ = client.queues()
                    .worker("jobs")
                    .concurrency(4)
                    .lease(Duration.ofSeconds(3))
                    .handle(job -> finish(client, job))) {
                killLeaderAfter(SEATS / 6, members);
                firstRestart.countDown();
                killLeaderAfter(2 * SEATS / 3, members);
                for (Future<Boolean> buyer : buyers) {
                    assertThat(buyer.get()).isTrue();
                }
                Eventually.until(() -> Caller.await(client.lists(Codec.text()).size("done")) >= SEATS);
            }
        } finally {
            threads.shutdownNow();
        }
    }

    private void killLeaderAfter(int saleCount, ClusterProcesses members) throws Exception {
        int leader = members.awaitLeader();
        Eventually.until(() -> sales.size() >= saleCount);
        members.get(leader).kill();
        assertThat(sales).as("the sales at the kill").hasSizeLessThan(SEATS);
        members.startAgain(leader);
        members.awaitVoters();
    }

    private boolean buySeats(SynapClient client, int buyer) throws InterruptedException {
        List<String> seats = seats();
        for (int seat = buyer / 2; seat < SEATS; seat += BUYERS / 2) {
            if (seat >= SEATS / 2) {
                firstRestart.await();
            }
            while (!isDecided(client, seats.get(seat), "buyer" + buyer)) {
                queueWasFull.countDown();
                var _ = finishedJobs.tryAcquire(1, TimeUnit.SECONDS);
            }
        }
        return true;
    }

    /** Tries to buy a seat. Returns false if the queue is full. */
    private boolean isDecided(SynapClient client, String seat, String buyer) {
        String sale = seat + "=" + buyer;
        Transaction transaction = client.transaction();
        var _ = transaction.kv().decrement("left");
        var _ = transaction.rooms().publish("sales", sale);
        transaction.require(Condition.key(seat).isAbsent());
        var _ = transaction.kv().set(seat, buyer);
        var _ = transaction.queues().publish("jobs", sale);
        try {
            transaction.commitAndWait();
            sales.add(sale);
            return true;
        } catch (SynapClientException e) {
            if (e.failedCondition().isEmpty() && !e.code().equals("QUEUE_FULL")) {
                throw e;
            }
            return e.failedCondition().isPresent();
        }
    }

    private void finish(SynapClient client, Delivery<String> job) {
        Transaction transaction = client.transaction();
        var _ = transaction.lists(Codec.text()).addLast("done", List.of(job.payload()));
        var _ = transaction.queues().ack(job);
        transaction.commitAndWait();
        finishedJobs.release();
    }
}
